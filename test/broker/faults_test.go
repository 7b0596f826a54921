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

// inject plays a scenario with each fault, which is one of the ways at one of the points.
// Unless make faults asks for all, it takes a sample that has at least one.
func inject[W any](t *testing.T, scenario int, points []point, ways []W, name string, play func(*testing.T, point, W) (fired bool)) {
	step := min(sampleStep, len(points)*len(ways))
	for p, at := range points {
		for w, way := range ways {
			if !broker.Whole() && (scenario+p*len(ways)+w)%step != 0 {
				continue
			}
			t.Run(fmt.Sprintf(name, at.name, at.n, way), func(t *testing.T) {
				t.Parallel()
				// The counts vary a little between plays. The sample then takes an earlier point.
				for at, done := at, false; !done && at.n > 0; at.n-- {
					inBubble(t, func(t *testing.T) { done = play(t, at, way) || broker.Whole() })
				}
			})
		}
	}
}

// forEachScenario plays each scenario without a fault, and passes on what that has counted.
func forEachScenario(t *testing.T, test func(t *testing.T, n int, s scenario, writes, events []point)) {
	t.Parallel()
	for n, s := range selectedScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			var writes, events map[string]int
			inBubble(t, func(t *testing.T) { writes, events = s.setUp(t).calmly() })
			test(t, n, s, pointsOf(writes), pointsOf(events))
		})
	}
}

// TestFaultAtEveryWrite lets every write of every scenario fail in every way. All must come to the same end.
// Writes are counted by method and resource, because the order of different controllers' writes varies.
func TestFaultAtEveryWrite(t *testing.T) {
	forEachScenario(t, func(t *testing.T, n int, s scenario, writes, _ []point) {
		tally := broker.NewTally(t)
		inject(t, n, writes, broker.Ways, "%s %d %s", func(t *testing.T, write point, way broker.Way) bool {
			crash := broker.NewFailure(write.n, way.How, way.Survive)
			crash.Only = func(r *http.Request) bool { return broker.WriteOf(r) == write.name }
			s.setUp(t).crash(crash)
			return tally.Crash(crash)
		})
	})
}

// TestFaultAtEveryEvent hides the events of one kind, from each of them on: held back, never told,
// or untold to a process that starts in the past. The events of the other kinds overtake them.
func TestFaultAtEveryEvent(t *testing.T) {
	ways := []broker.Blindness{broker.Stale, broker.Missed, broker.Past}
	forEachScenario(t, func(t *testing.T, n int, s scenario, _, events []point) {
		tally := broker.NewTally(t)
		inject(t, n, events, ways, "%[3]s %[1]s from %[2]d", func(t *testing.T, event point, way broker.Blindness) bool {
			blind := broker.NewBlindfold(event.name, event.n, way)
			s.setUp(t).blind(blind)
			return tally.Watch(blind)
		})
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
