package faults_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
)

// watched are the kinds whose events the controllers need.
var watched = []string{"clusterpools", "clusterinstances", "clusterleases", "pipelineruns", "hosts", "hostinventories", "sshclusters", "sshmachines"}

// blindFor is how long the other controllers' watches run ahead: until nobody
// has written for this long.
const blindFor = 400 * time.Millisecond

// picked reports whether the sample includes a point. Of the kinds that have
// events in a scenario it takes two: one at its first event, which always
// occurs, and one at a later event. Kinds and ways rotate over the scenarios.
func picked(scenario, kind, kinds, events, from, how int) bool {
	switch (scenario + kind) % kinds {
	case 0:
		return from == 1 && how == scenario/2%3
	case 1:
		return from == min(events, 2+scenario%3) && how == (scenario/2+1)%3
	}
	return false
}

// TestEveryEventIsLate hides the events of one kind, from each of them on: held
// back, never told, or untold to a process that starts in the past. The other
// kinds' events overtake them.
// Public reports: R15, R16.
func TestEveryEventIsLate(t *testing.T) {
	t.Parallel()
	for n, s := range selectedScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			counts, tally := s.countEvents(t), broker.NewTally(t)
			for k, resource := range slices.Sorted(maps.Keys(counts)) {
				events := counts[resource]
				t.Logf("%s: %d events", resource, events)
				for from := 1; from <= events; from++ {
					for m, how := range []broker.Blindness{broker.Stale, broker.Missed, broker.Past} {
						if !broker.Whole() && !picked(n, k, len(counts), events, from, m) {
							continue
						}
						t.Run(fmt.Sprintf("%s %s from %d", how, resource, from), func(t *testing.T) {
							t.Parallel()
							blind := broker.NewBlindfold(resource, from, how)
							defer tally.Watch(blind)
							s.hide(t, blind)
						})
					}
				}
			}
		})
	}
}

// TestRunThatCameAndWentUnseen: the first attempt's run is made and deleted
// while no watch is open, so that no event ever tells of it.
func TestRunThatCameAndWentUnseen(t *testing.T) {
	t.Parallel()
	n := slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == "failure and retry" })
	blind := broker.NewBlindfold("pipelineruns", 1, broker.Missed)
	defer broker.NewTally(t).Watch(blind)
	scenarios[n].hide(t, blind)
}

// countEvents runs a scenario without a fault and counts the events of each
// watched kind that has any. Those of the final cleanup cannot be hidden.
func (s scenario) countEvents(t *testing.T) map[string]int {
	w := s.setUp(t)
	var counters []*broker.Blindfold
	var wraps []wrapper
	for _, resource := range watched {
		counter := broker.NewBlindfold(resource, 0, broker.Stale)
		counters, wraps = append(counters, counter), append(wraps, counter.Wrap)
	}
	w.start(wraps...)
	w.eventually("the end", s.lacksEnd(w))
	w.idle(blindFor)
	counts := map[string]int{}
	for _, counter := range counters {
		if n := counter.Events(); n > 0 {
			counts[counter.Resource] = n
		}
	}
	w.end(briefly)
	if len(counts) == 0 {
		t.Fatal("the scenario has no events")
	}
	return counts
}

// hide plays a scenario with a blindfold.
func (s scenario) hide(t *testing.T, blind *broker.Blindfold) {
	w := s.setUp(t)
	defer blind.Release()
	set := w.start(blind.Wrap)
	end := s.lacksEnd(w)
	w.eventually("the end or the blindness", func(ctx context.Context) string {
		select {
		case <-blind.Begun():
			return ""
		default:
			return end(ctx)
		}
	})
	if blind.How == broker.Past {
		set.Stop()
		w.start(blind.Reborn)
	}
	w.idle(blindFor)
	blind.Release()
	w.eventually("the end after the blindness", end)
	w.end(briefly)
}
