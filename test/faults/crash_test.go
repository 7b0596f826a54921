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

// point is a call, from 1, and an index into broker.Ways.
type point struct{ at, way int }

// sample selects one of a scenario's first five calls, and any one of its calls.
// Calls and ways rotate over the scenarios.
func sample(scenario, calls int) []point {
	ways := len(broker.Ways(1))
	return []point{
		{min(1+scenario%5, max(calls/2, 1)), scenario % ways},
		{1 + (5+scenario)%max(calls, 1), (scenario + ways/2) % ways},
	}
}

func TestSampleHasTwoFaultsWithinTheScenario(t *testing.T) {
	for scenario := range 2 * len(scenarios) {
		for calls := 1; calls <= 60; calls++ {
			points := sample(scenario, calls)
			if points[0] == points[1] || slices.ContainsFunc(points, func(p point) bool { return p.at < 1 || p.at > calls }) {
				t.Fatalf("scenario %d with %d calls has the sample %v", scenario, calls, points)
			}
		}
	}
}

// TestEveryCallFails lets every mutating call of every scenario fail in every
// way, with and without a restart after it. All must come to the same end.
// Public reports: R30, R80, R93, T28, T31, T35, T42.
func TestEveryCallFails(t *testing.T) {
	t.Parallel()
	for n, s := range selectedScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			calls := s.play(t, broker.NewFailure(0, broker.Unsent, false))
			t.Logf("%d calls", calls)
			tally := broker.NewTally(t)
			if !broker.Whole() {
				for _, p := range sample(n, calls) {
					t.Run(fmt.Sprint(broker.Ways(p.at)[p.way]), func(t *testing.T) {
						t.Parallel()
						tally.Crash(s.playUntilFired(t, p))
					})
				}
				return
			}
			// A failure may add or join writes: look beyond the count.
			for at := 1; at <= calls+1; at++ {
				for _, failure := range broker.Ways(at) {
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

// playUntilFired moves to an earlier call if a play ends before p: the number of calls varies.
func (s scenario) playUntilFired(t *testing.T, p point) *broker.Crash {
	for p.at > 0 {
		failure := broker.Ways(p.at)[p.way]
		calls := s.play(t, failure)
		if failure.Call() != "" {
			return failure
		}
		p.at = min(p.at-1, calls)
	}
	t.Fatal("no fault fired: the scenario has no call")
	return nil
}

// write is a call of a scenario that is selected by its content.
type write struct {
	name     string
	scenario scenario
	matches  func(*http.Request) bool
}

// failEach fails the given occurrence of each write in every way. The sample has one way for each.
func failEach(t *testing.T, occurrence int, writes []write) {
	for n, write := range writes {
		ways := broker.Ways(occurrence)
		for way, failure := range ways {
			if !broker.Whole() && way != n%len(ways) {
				continue
			}
			failure.Only = write.matches
			t.Run(fmt.Sprint(write.name, " ", failure), func(t *testing.T) {
				t.Parallel()
				defer broker.NewTally(t).Crash(failure)
				write.scenario.play(t, failure)
			})
		}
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
	w := s.setUp(t)
	faulty := w.start(failure.Wrap)
	end := s.lacksEnd(w)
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
