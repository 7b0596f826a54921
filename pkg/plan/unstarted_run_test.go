package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestUnstartedPolicies(t *testing.T) {
	random, now := rand.New(rand.NewPCG(33, 1)), time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	ages := []time.Duration{0, unstartedBackoff - time.Second, unstartedBackoff, StartLimit, 59 * time.Minute, 3 * time.Hour}
	seen := map[RunStep]bool{}
	for range 5000 {
		age := ages[random.IntN(len(ages))]
		f := RunFacts{
			Name: "run", State: RunState(random.IntN(int(RunInterrupted) + 1)), Attempt: random.Int32N(maxAttempts), Cause: []string{"", "no quota"}[random.IntN(2)],
			CreatedAt: now.Add(-age), StartedAt: now.Add(-age), Timeout: time.Hour,
		}
		f.Unstarted = random.IntN(2) == 0 && f.State != RunSucceeded && f.State != RunMissing && f.State != RunInterrupted
		f.Refused = f.Unstarted && f.State == RunFailed && random.IntN(2) == 0
		plain := []func(RunFacts, time.Time) RunPlan{Run, SingleRun}[random.IntN(2)](f, now)
		policy := UnstartedPolicy(random.IntN(int(RepeatUnstarted) + 1))
		got := policy.Apply(f, plain, now)
		seen[got.Step] = true
		for rule, met := range map[string]bool{
			"a started run keeps its outcome":           f.Unstarted || got.Step == plain.Step,
			"a failing policy keeps every outcome":      policy != FailUnstarted || got.Step == plain.Step,
			"an end keeps its reason":                   got.Step != RunFail || got == plain,
			"a repeated run counts as no attempt":       policy != RepeatUnstarted || !f.Unstarted || got.Step == RunWait || got.Step == RunRepeat,
			"a run that is still unstarted is replaced": policy != RepeatUnstarted || !f.Unstarted || age < StartLimit || got.Step == RunRepeat,
			"replacements have a backoff":               got.Step == plain.Step || got.Step == RunWait || age >= unstartedBackoff,
			"retries end with the timeout":              policy != RetryUnstarted || age < f.Timeout || got.Step == plain.Step,
			"only a refused run is retried till then":   policy != RetryUnstarted || plain.Step != RunFail || age >= f.Timeout || (got.Step != RunFail) == f.Refused,
			"a wait names its cause": f.Cause == "" || (got.Step != RunWait && got.Step != RunRepeat) ||
				(got.Reason == v1alpha1.ReasonRunBlocked && strings.Contains(got.Message, f.Cause)),
		} {
			if !met {
				t.Fatalf("%s: policy %d turns %+v into %+v for %+v", rule, policy, plain, got, f)
			}
		}
	}
	if len(seen) != int(RunRepeat)+1 {
		t.Errorf("only these steps were planned: %v", seen)
	}
}

func TestTerminatingRunIsNoFailure(t *testing.T) {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	for deleted, want := range map[time.Duration]v1alpha1.Reason{time.Second: v1alpha1.ReasonRunQueued, time.Hour: v1alpha1.ReasonRunBlocked} {
		f := RunFacts{Name: "run", State: RunFailed, DeletedAt: now.Add(-deleted)}
		if got := RepeatUnstarted.Apply(f, SingleRun(f, now), now); got.Step != RunRepeat || got.Reason != want {
			t.Errorf("after %s: %+v, want the reason %s", deleted, got, want)
		}
	}
}
