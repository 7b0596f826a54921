package timeline

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"syscall"
	"time"

	"opdev.io/guestcluster/test/internal/rounds"
)

// Span is one measurement.
type Span struct{ Start, End time.Time }

// Measure times an action.
func Measure(action func() error) (Span, error) {
	syscall.Sync() // earlier writes must not slow this action
	start := time.Now()
	err := action()
	return Span{start, time.Now()}, err
}

// Seconds returns the length of the span.
func (s Span) Seconds() float64 { return s.End.Sub(s.Start).Seconds() }

// Phase begins when the one before it ends.
type Phase struct {
	Name string
	// Until matches the text of events. The last of those in a span ends the phase; if it is empty, the span's end does.
	Until string
}

func (t *Timeline) within(s Span) []event {
	t.mu.Lock()
	defer t.mu.Unlock()
	events := slices.DeleteFunc(slices.Clone(t.events), func(e event) bool { return e.at.Before(s.Start) || e.at.After(s.End) })
	slices.SortStableFunc(events, func(a, b event) int { return a.at.Compare(b.at) })
	return events
}

// PrintEvents prints the events of a span, with the seconds since its start.
func (t *Timeline) PrintEvents(w io.Writer, s Span) {
	for _, e := range t.within(s) {
		fmt.Fprintf(w, "  %5.2f %s\n", e.at.Sub(s.Start).Seconds(), e.text)
	}
}

// PrintProfile prints the median and the range of each phase. If a phase's end was not recorded, the next one has its time.
func (t *Timeline) PrintProfile(w io.Writer, title string, phases []Phase, spans []Span) {
	samples, missing := make([]rounds.Sample, len(phases)), make([]int, len(phases))
	for _, span := range spans {
		events, begin := t.within(span), span.Start
		for i, phase := range phases {
			end, found := span.End, true
			if phase.Until != "" {
				end, found = lastMatch(events, phase.Until)
			}
			if !found {
				missing[i]++
			}
			length := max(0, end.Sub(begin))
			samples[i], begin = append(samples[i], length.Seconds()), begin.Add(length)
		}
	}
	fmt.Fprintln(w, "profile of", title)
	for i, phase := range phases {
		note := ""
		if missing[i] > 0 {
			note = fmt.Sprintf("; its end is missing in %d of %d rounds", missing[i], len(spans))
		}
		fmt.Fprintf(w, "  %-40s %s%s\n", phase.Name, samples[i].Summary(2, "s"), note)
	}
}

func lastMatch(events []event, pattern string) (time.Time, bool) {
	expression := regexp.MustCompile(pattern)
	for _, e := range slices.Backward(events) {
		if expression.MatchString(e.text) {
			return e.at, true
		}
	}
	return time.Time{}, false
}
