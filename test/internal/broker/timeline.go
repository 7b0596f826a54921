package broker

import (
	"slices"
	"time"
)

// span is a time during which something was true. Its end is zero while it lasts.
type span struct{ begin, end time.Time }

// timeline has the spans of one fact. They may overlap.
type timeline []span

// with returns the timeline after the fact was seen to be true or false.
func (l timeline) with(holds bool, now time.Time) timeline {
	open := len(l) > 0 && l[len(l)-1].end.IsZero()
	switch {
	case holds && !open:
		return append(l, span{begin: now})
	case open && !holds:
		l[len(l)-1].end = now
	}
	return l
}

// within reports whether the fact was true at any moment of a period that ends at some time.
func (l timeline) within(period time.Duration, end time.Time) bool {
	return slices.ContainsFunc(l, func(s span) bool {
		endedBefore := !s.end.IsZero() && s.end.Before(end.Add(-period))
		return !endedBefore && !s.begin.After(end)
	})
}

// throughout reports whether the fact was true from the start of a period to its end, except for gaps up to a length.
func (l timeline) throughout(period, gap time.Duration, end time.Time) bool {
	for back := time.Duration(0); back <= period; back += time.Second {
		if !l.within(gap, end.Add(-back)) {
			return false
		}
	}
	return true
}
