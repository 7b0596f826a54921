package hosted

import (
	"errors"
	"maps"
	"slices"
	"time"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
)

// graces says when an assessment ends a wait. HyperShift resets the time of some conditions at each attempt,
// so the times are those of the step's own observations.
type graces struct {
	// lasted has, for each condition, the time that it has spent in each of its states that have a limit.
	// Those times add up, so faults that alternate still end the wait.
	lasted map[string]map[string]spent
	// last has those states of the observation at lastAt.
	last   []finding
	lastAt time.Time
}

// spent is the time in one state. timedOut is set if one of its messages has reported a timeout.
type spent struct {
	time     time.Duration
	timedOut bool
}

// expired returns the error of a fault or stage whose grace is over.
func (g *graces) expired(a assessment, now time.Time, timeout time.Duration) error {
	if g.lasted == nil {
		g.lasted = map[string]map[string]spent{}
	}
	for _, f := range g.last {
		if g.lasted[f.condition] == nil {
			g.lasted[f.condition] = map[string]spent{}
		}
		before := g.lasted[f.condition][f.Said]
		g.lasted[f.condition][f.Said] = spent{before.time + now.Sub(g.lastAt), before.timedOut || limit.TimedOut(f.Text)}
	}
	limited := slices.Clone(a.faults)
	if len(limited) == 0 { // a fault explains why a stage does not end
		limited = slices.DeleteFunc(slices.Clone(a.stages), func(f finding) bool { return f.Grace == unlimited })
	}
	g.last, g.lastAt = limited, now
	maps.DeleteFunc(g.lasted, func(condition string, _ map[string]spent) bool {
		return !slices.ContainsFunc(limited, func(f finding) bool { return f.condition == condition })
	})
	for _, f := range limited {
		state := g.lasted[f.condition][f.Said]
		grace := limit.ForFault(f.Grace, state.timedOut || limit.TimedOut(f.Text), timeout)
		if state.time >= grace {
			return limit.Reached(&step.Error{Code: f.Code, Err: errors.New(a.withHints(f))}, grace, limit.TimeoutSetting)
		}
	}
	return nil
}
