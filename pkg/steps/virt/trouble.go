package virt

import (
	"errors"
	"time"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Forever is the grace of trouble that is waited out until the deadline.
const Forever = limit.Never

// Trouble is something wrong that may pass by itself. The zero value is none.
type Trouble struct {
	// Kind tells one trouble from another; its text may change as it lasts.
	Kind string
	// Text says what is wrong and what to do.
	Text string
	// Grace is how long it is tolerated.
	Grace time.Duration
	// Code is the exit code when it lasts.
	Code int
	// Setting is the field that sets Grace. Without one, Grace grows with the step's timeout.
	Setting string
}

// Patience knows since when the same trouble lasts.
type Patience struct {
	// Now is the clock.
	Now func() time.Time
	// Timeout is the step's. Beyond an hour, it lengthens every grace in proportion.
	Timeout time.Duration

	kind  string
	since time.Time
	// timedOut is set once a text of this kind has reported a timeout.
	timedOut bool
}

// Bear returns an error when the trouble has lasted longer than its grace.
// Trouble that went away, or became another, starts its grace anew.
func (p *Patience) Bear(t Trouble) error {
	if t.Kind != p.kind {
		p.kind, p.since, p.timedOut = t.Kind, p.Now(), false
	}
	p.timedOut = p.timedOut || limit.TimedOut(t.Text)
	grace, setting := t.Grace, t.Setting
	if setting == "" {
		grace, setting = limit.ForFault(t.Grace, p.timedOut, p.Timeout), limit.TimeoutSetting
	}
	if t.Kind == "" || p.Now().Sub(p.since) < grace {
		return nil
	}
	code := step.ExitInfra
	if t.Code == step.ExitUser {
		code = step.ExitUser
	}
	return limit.Reached(&step.Error{Code: code, Err: errors.New(t.Text)}, grace, setting)
}
