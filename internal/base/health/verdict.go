package health

import (
	"cmp"
	"errors"
	"time"
)

const (
	// Patience is how long a cluster must fail its probes before it is destroyed.
	Patience = 10 * time.Minute
	// fresh is the age up to which a probe can justify that.
	fresh = 5 * time.Second
	// maxGap is the longest time between two probes of one Streak. It allows for an interval and a probe's timeout.
	maxGap = 3 * time.Minute
)

// ErrNotProbed marks a result that says nothing about the cluster, because the probe could not be sent.
var ErrNotProbed = errors.New("the probe did not run")

// Streak is an unbroken series of failed probes. It is not stored, because a time
// in which no controller has probed the cluster is no evidence against it.
type Streak struct {
	first, last time.Time
	// lastOutage is the last of the probes that failed during an outage of the pool.
	lastOutage time.Time
}

// Count is a number of clusters that have been Ready, and how many of them are unhealthy now.
type Count struct{ All, Failing int }

// Facts describe a cluster that has failed its latest probe.
type Facts struct {
	// Probed is the end of that probe.
	Probed time.Time
	// Answers is set if the cluster is degraded, and not unreachable.
	Answers bool
	// Protected is set if the cluster may be withheld, but not destroyed.
	Protected bool
	// Suspended is set if its status says that its replacement is suspended.
	Suspended bool
	// Spares and Leased count its pool, with the cluster itself. Both are zero if no outage can excuse it.
	Spares, Leased Count
	// RoomNeeded is set if a lease waits while the pool's new instances fail or cannot start.
	RoomNeeded bool
}

// Verdict says what happens to an unhealthy cluster. No verdict lets it be leased.
type Verdict int

const (
	// Withhold keeps the cluster for now.
	Withhold Verdict = iota
	// Suspend keeps it without a limit, because the cause is probably outside of it.
	Suspend
	// Yield destroys it in spite of that, because a lease needs its room. The caller lets one spare yield at a time.
	Yield
	// Replace destroys it.
	Replace
)

// Judge decides about a cluster of any type, and returns its Streak with the latest probe.
func Judge(f Facts, s Streak, now time.Time) (Verdict, Streak) {
	if f.Probed.Sub(s.last).Abs() > maxGap {
		s = Streak{first: now} // A provider can report a fault that began after the probe.
	}
	outage := f.outage(f.Suspended || (!s.last.IsZero() && s.lastOutage.Equal(s.last)))
	s.last = f.Probed
	if outage {
		s.lastOutage = f.Probed
	}
	lasted := f.Probed.Sub(s.first) >= Patience
	mayDestroy := lasted && !f.Protected && now.Sub(f.Probed) <= fresh
	inTheWay := outage && f.Answers && f.RoomNeeded
	switch {
	case mayDestroy && inTheWay:
		return Yield, s
	case mayDestroy && f.Probed.Sub(cmp.Or(s.lastOutage, s.first)) >= Patience:
		return Replace, s
	case outage && (lasted || f.Suspended):
		return Suspend, s
	}
	return Withhold, s
}

// outage reports whether over half of the pool is unhealthy. An outage needs two clusters to begin, but an ongoing
// one does not end because the others are deleted. Only healthy clusters end it.
func (f Facts) outage(ongoing bool) bool {
	most := func(c Count) bool { return (c.All > 1 || ongoing) && 2*c.Failing > c.All }
	pool := Count{f.Spares.All + f.Leased.All, f.Spares.Failing + f.Leased.Failing}
	switch {
	case f.Answers: // Leased clusters are not inspected, so they may be degraded too.
		return most(f.Spares)
	case pool.Failing == pool.All:
		return most(pool)
	}
	// A lessee may have broken its own cluster, but one that answers shows that the network works.
	return most(Count{pool.All - f.Leased.Failing, f.Spares.Failing})
}
