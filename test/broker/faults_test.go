package broker_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"

	"opdev.io/guestcluster/test/internal/broker"
)

// point is one of the writes or events that have a name, from 1.
type point struct {
	name string
	n    int
}

func pointsOf(counts map[string]int) (all []point) {
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		for n := range counts[name] {
			all = append(all, point{name, n + 1})
		}
	}
	return all
}

// sampleStep is the distance between the faults of the sample. It shares no factor
// with the numbers of ways, so the sample moves through them.
const sampleStep = 31

// inSample says whether to inject a scenario's fault with this number, from 0. make faults injects all.
func inSample(scenario, fault int) bool { return broker.Whole() || (scenario+fault)%sampleStep == 0 }

// forEachScenario plays each scenario without a fault, and passes on what that has counted.
func forEachScenario(t *testing.T, inject func(t *testing.T, n int, s scenario, writes, events []point)) {
	t.Parallel()
	for n, s := range selectedScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			var writes, events map[string]int
			inBubble(t, func(t *testing.T) { writes, events = s.setUp(t).calmly() })
			inject(t, n, s, pointsOf(writes), pointsOf(events))
		})
	}
}

// TestFaultAtEveryWrite lets every write of every scenario fail in every way. All must come to the same end.
// Writes are counted by method and resource, because the order of different controllers' writes varies.
func TestFaultAtEveryWrite(t *testing.T) {
	forEachScenario(t, func(t *testing.T, n int, s scenario, writes, _ []point) {
		tally := broker.NewTally(t)
		for p, write := range writes {
			for w, way := range broker.Ways {
				if !inSample(n, p*len(broker.Ways)+w) {
					continue
				}
				runInMemory(t, fmt.Sprint(write.name, " ", write.n, " ", way), func(t *testing.T) {
					crash := broker.NewFailure(write.n, way.How, way.Survive)
					crash.Only = func(r *http.Request) bool { return broker.WriteOf(r) == write.name }
					defer tally.Crash(crash)
					s.setUp(t).crash(crash)
				})
			}
		}
	})
}

// TestFaultAtEveryEvent hides the events of one kind, from each of them on: held back, never told,
// or untold to a process that starts in the past. The events of the other kinds overtake them.
func TestFaultAtEveryEvent(t *testing.T) {
	ways := []broker.Blindness{broker.Stale, broker.Missed, broker.Past}
	forEachScenario(t, func(t *testing.T, n int, s scenario, _, events []point) {
		tally := broker.NewTally(t)
		for p, event := range events {
			for w, way := range ways {
				if !inSample(n, p*len(ways)+w) {
					continue
				}
				runInMemory(t, fmt.Sprintf("%s %s from %d", way, event.name, event.n), func(t *testing.T) {
					blind := broker.NewBlindfold(event.name, event.n, way)
					defer tally.Watch(blind)
					s.setUp(t).blind(blind)
				})
			}
		}
	})
}

// The first attempt's run is made and deleted while no watch is open, so no event ever tells of it.
func TestRunThatCameAndWentUnseen(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		blind := broker.NewBlindfold("pipelineruns", 1, broker.Missed)
		defer broker.NewTally(t).Watch(blind)
		inPlainWorld(failureAndRetry)[0].setUp(t).blind(blind)
	})
}
