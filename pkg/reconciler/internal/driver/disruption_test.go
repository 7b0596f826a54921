package driver

import (
	"math/rand/v2"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/plan"
)

// However runs are disrupted, they are repeated until the timeout and no longer, and never faster than the backoff.
func TestRandomDisruptionsEndAtTheTimeout(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
		facts := plan.RunFacts{StartedAt: now, Timeout: time.Duration(1+random.IntN(120)) * time.Minute}
		job, last := Job{SharedTimeout: true, Decide: plan.Run}, disruption{at: now}
		for {
			next := afterDisruption(job, facts, last, now)
			if (next.Step == plan.RunFail) != (now.Sub(facts.StartedAt) >= facts.Timeout) {
				t.Fatalf("seed %d: %+v after %s of %s", seed, next, now.Sub(facts.StartedAt), facts.Timeout)
			}
			if next.Step == plan.RunFail {
				break
			}
			if next.Step == plan.RunRetry {
				next.After = time.Duration(random.IntN(3)) * time.Minute
				last = disruption{at: now.Add(next.After), earlier: last.earlier + 1}
			}
			now = now.Add(next.After)
		}
		if last.earlier == 0 || last.earlier > 4+int32(facts.Timeout/maxDisruptionBackoff) {
			t.Errorf("seed %d: %d repeats in %s", seed, last.earlier, facts.Timeout)
		}
	}
}
