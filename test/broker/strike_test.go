package broker_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
)

type (
	wrapper = func(http.RoundTripper) http.RoundTripper
	starter = func(wrapper) *broker.Set
)

// fault is something that befalls controllers while they work. Strike starts
// them, lets it happen and wants that nothing is missing in the end.
type fault interface {
	strike(t *testing.T, start starter, missing func(context.Context) string)
}

// strikeEverywhere plays a scenario without a fault, then with a crash at each
// write, in every way; then with the events of each watched kind hidden from
// each of them on. Without make faults, each write is lost or its answer is, by
// turns, and one event of each kind is enough.
func strikeEverywhere(t *testing.T, watched []string, play func(*testing.T, fault)) {
	none := newCalm(watched)
	play(t, none)
	t.Logf("%d writes", none.calls)
	last, tally := max(none.calls, 1), broker.NewTally(t)
	if broker.Whole() {
		// Include the final cleanup, and one more: a crash may add or join writes.
		last = none.writes.Calls() + 1
	}
	for at := 1; at <= last; at++ {
		ways := broker.Ways(at)
		if !broker.Whole() {
			ways = ways[at%2 : at%2+1]
		}
		for _, crash := range ways {
			t.Run(crash.String(), func(t *testing.T) {
				t.Parallel()
				defer tally.Crash(crash)
				play(t, crashing{crash})
			})
		}
	}
	for k, seen := range none.events {
		events := none.counts[k]
		t.Logf("%s: %d events", seen.Resource, events)
		for from := 1; from <= events; from++ {
			for m, how := range []broker.Blindness{broker.Stale, broker.Missed, broker.Past} {
				// The number of events changes from run to run: the sample must not.
				if !broker.Whole() && (from != min(events, 3) || m != k%3) {
					continue
				}
				t.Run(fmt.Sprintf("%s %s from %d", how, seen.Resource, from), func(t *testing.T) {
					t.Parallel()
					blind := broker.NewBlindfold(seen.Resource, from, how)
					defer tally.Watch(blind)
					play(t, blinding{blind})
				})
			}
		}
	}
}

// struck has sound controllers prepare a scenario, and those that f befalls go through it.
func struck(t *testing.T, f fault, start starter, prepare, begin func(), missing func(context.Context) string) {
	first := start(nil)
	prepare()
	first.Stop()
	begin()
	f.strike(t, start, missing)
}

// calm is no fault: it counts where there could be one.
type calm struct {
	writes *broker.Crash
	events []*broker.Blindfold
	// calls and counts are the writes and events before the final cleanup.
	calls  int
	counts []int
}

func newCalm(watched []string) *calm {
	c := &calm{writes: broker.NewFailure(0, broker.Unsent, false)}
	for _, resource := range watched {
		c.events = append(c.events, broker.NewBlindfold(resource, 0, broker.Stale))
	}
	return c
}

func (c *calm) strike(t *testing.T, start starter, missing func(context.Context) string) {
	meter := &broker.Meter{}
	start(func(next http.RoundTripper) http.RoundTripper {
		for _, e := range c.events {
			next = e.Wrap(next)
		}
		return meter.Wrap(c.writes.Wrap(next))
	})
	eventually(t, "the end", missing)
	atRest(t, meter, restFor)
	c.calls = c.writes.Calls()
	for _, e := range c.events {
		c.counts = append(c.counts, e.Events())
	}
}

type crashing struct{ *broker.Crash }

func (c crashing) strike(t *testing.T, start starter, missing func(context.Context) string) {
	meter := &broker.Meter{}
	doomed := start(func(next http.RoundTripper) http.RoundTripper { return meter.Wrap(c.Wrap(next)) })
	eventually(t, "the end or the crash", func(ctx context.Context) string {
		select {
		case <-c.Dead():
			return ""
		default:
			return missing(ctx)
		}
	})
	if !c.Survive {
		doomed.Stop()
		start(meter.Wrap)
	}
	if call := c.Call(); call != "" {
		t.Logf("crashed at %s", call)
		eventually(t, "recovery from a crash at "+call, missing)
	}
	atRest(t, meter, restFor)
}

// atRest waits until nobody has written for a while.
func atRest(t *testing.T, meter *broker.Meter, pause time.Duration) {
	t.Helper()
	eventually(t, "rest", func(context.Context) string {
		if since, writes := meter.Quiet(); since < pause {
			return "last writes: " + strings.Join(writes, ", ")
		}
		return ""
	})
}

type blinding struct{ *broker.Blindfold }

// aheadFor is how long the other kinds' watches run ahead: until nobody has
// written for this long.
const aheadFor = 400 * time.Millisecond

// restFor is longer than the reconcilers' pause after a conflict: who writes for
// ever has no rest.
const restFor = 1200 * time.Millisecond

func (b blinding) strike(t *testing.T, start starter, missing func(context.Context) string) {
	defer b.Release()
	meter := &broker.Meter{}
	metered := func(wrap wrapper) wrapper {
		return func(next http.RoundTripper) http.RoundTripper { return meter.Wrap(wrap(next)) }
	}
	set := start(metered(b.Wrap))
	eventually(t, "the end or the blindness", func(ctx context.Context) string {
		select {
		case <-b.Begun():
			return ""
		default:
			return missing(ctx)
		}
	})
	if b.How == broker.Past {
		set.Stop()
		start(metered(b.Reborn))
	}
	atRest(t, meter, aheadFor)
	b.Release()
	eventually(t, "the end after the blindness", missing)
}
