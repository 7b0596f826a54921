package faults_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
)

// briefly is how long nobody may write after each of many short plays.
const briefly = time.Second

// sampled reports whether the sample includes a point: for each scenario one of
// the first five calls and one later call. Calls and ways rotate over the scenarios.
func sampled(scenario, calls, at, way, ways int) bool {
	early := min(1+scenario%5, max(calls/2, 1)) // the last calls vary between runs
	return at == early && way == scenario%ways || at == 6+scenario && way == (scenario+ways/2)%ways
}

// TestEveryCallFails lets every mutating call of every scenario fail in every
// way, with and without a restart after it. All must come to the same end.
// Public reports: R30, R80, R93, T28, T31, T35, T42.
func TestEveryCallFails(t *testing.T) {
	t.Parallel()
	for n, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			calls := s.play(t, broker.NewFailure(0, broker.Unsent, false))
			t.Logf("%d calls", calls)
			tally := broker.NewTally(t)
			// A failure may add or join writes: look beyond the count.
			for at := 1; at <= calls+1; at++ {
				ways := broker.Ways(at)
				for way, failure := range ways {
					if !broker.Whole() && !sampled(n, calls, at, way, len(ways)) {
						continue
					}
					t.Run(fmt.Sprint(failure), func(t *testing.T) {
						t.Parallel()
						defer tally.Crash(failure)
						s.play(t, failure)
					})
				}
			}
		})
	}
}

// TestEveryWriteOfABindFails selects the four writes by content: their call
// numbers vary, because the pool's status is written concurrently. The sample
// has a conflict and a 500 for each; test/broker samples lost requests.
func TestEveryWriteOfABindFails(t *testing.T) {
	t.Parallel()
	bind := scenarios[slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == "bind" })]
	for name, matches := range map[string]func(*http.Request) bool{
		"instanceRef": writeOf("/clusterleases/", `"instanceRef":`),
		"claimRef":    writeOf("/clusterinstances/", `"claimRef":`),
		"Secret":      writeOf("/secrets", job+"-access"),
		"Bound":       writeOf("/clusterleases/", `"phase":"Bound"`),
	} {
		for _, failure := range broker.Ways(1) {
			if !broker.Whole() && !failure.Survive {
				continue
			}
			failure.Only = matches
			t.Run(fmt.Sprint(name, " ", failure), func(t *testing.T) {
				t.Parallel()
				defer broker.NewTally(t).Crash(failure)
				bind.play(t, failure)
			})
		}
	}
}

// writeOf matches requests by a part of their path and a part of their body.
func writeOf(path, content string) func(*http.Request) bool {
	return func(r *http.Request) bool {
		if r.Body == nil || !strings.Contains(r.URL.Path, path) {
			return false
		}
		body, err := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		return err == nil && bytes.Contains(body, []byte(content))
	}
}

// play returns how many mutating calls there were.
func (s scenario) play(t *testing.T, failure *broker.Crash) int {
	w := newWorld(t)
	first := w.start()
	s.prepare(w)
	first.Stop()
	s.begin(w)
	faulty := w.start(failure.Wrap)
	end := func(ctx context.Context) string {
		if lacks := s.missing(ctx, w); lacks != "" {
			return lacks
		}
		return w.settled(ctx)
	}
	w.eventually("the end or the failure", func(ctx context.Context) string {
		select {
		case <-failure.Dead():
			return ""
		default:
			return end(ctx)
		}
	})
	if call := failure.Call(); call != "" {
		t.Logf("%s: %s", failure, call)
	}
	if !failure.Survive {
		faulty.Stop()
		w.start()
	}
	w.eventually("the end after "+failure.Call(), end)
	calls := failure.Calls()
	w.end(briefly)
	return calls
}
