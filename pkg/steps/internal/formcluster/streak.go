package formcluster

import (
	"errors"
	"time"

	"k8s.io/utils/clock"

	"opdev.io/guestcluster/pkg/steps/step"
)

// patience is how long a fault that only the hosts' owner can mend must last to end the step.
const patience = 30 * time.Second

// streak measures for how long each try of a poll has failed for one cause.
type streak struct {
	clock clock.PassiveClock
	since time.Time
}

func (p *provisioner) newStreak() *streak { return &streak{clock: p.clock} }

// judge returns the result of a try, as a final error once the cause has outlasted patience.
func (s *streak) judge(err, cause error) error {
	switch {
	case !errors.Is(err, cause):
		s.since = time.Time{}
	case s.since.IsZero():
		s.since = s.clock.Now()
	case s.clock.Since(s.since) >= patience:
		return step.UserError("%w", err)
	}
	return err
}
