package plan

import (
	"cmp"
	"slices"
	"time"

	"opdev.io/guestcluster/internal/base/backoff"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// breakerBase and breakerMax bound the growing pause of an open breaker.
const (
	breakerBase = 30 * time.Second
	breakerMax  = 10 * time.Minute
)

// oneDisruption is the time within which disrupted instances count as one, because a drain takes several at once.
const oneDisruption = time.Minute

// breaker counts failures in the order of their times, and successes that end
// a row of them. A failure is counted once: its UID is remembered while the
// object exists, for several fail in one second and are seen one after the other.
// A changed template ends the row, and what was made from an older one adds nothing.
func (p *poolPlanner) breaker() {
	s := &p.plan.Status
	s.LastFailure = p.notLaterThanNow(s.LastFailure)
	last, newestReady := time.Time{}, time.Time{}
	if s.LastFailure != nil {
		last = s.LastFailure.Time.Time
	}
	for _, i := range p.Instances {
		if ahead := i.ReadyTime.Sub(p.now); ahead > 0 {
			p.lookAgain(ahead) // by another clock
		} else if !i.Foreign && i.ReadyTime.After(newestReady) {
			newestReady = i.ReadyTime
		}
	}
	if newestReady.After(last) || p.templateChanged() {
		s.ConsecutiveFailures = 0
	}
	for _, i := range p.failures() {
		s.CountedFailures = append(s.CountedFailures, i.UID)
		if slices.Contains(p.Status.CountedFailures, i.UID) {
			continue
		}
		// A template can cause its own evictions, so they count from the second occasion in a row.
		again := i.Failure.Disrupted && last.After(newestReady) && s.LastFailure.Disrupted
		if again && i.Failure.Time.Sub(last) < oneDisruption {
			continue
		}
		counts := again || !i.Failure.Disrupted
		if counts && i.Failure.Time.Time.After(newestReady) && !i.Stale {
			s.ConsecutiveFailures++
		}
		if s.LastFailure == nil || compareFailures(i.Failure, s.LastFailure) > 0 {
			s.LastFailure = p.notLaterThanNow(i.Failure)
			last = s.LastFailure.Time.Time
		}
	}
	if s.ConsecutiveFailures == 0 { // otherwise the backoff counts from the last failure
		p.recordFailedSpare()
	}
	limit := int32(3)
	if p.Spec.Provisioning != nil && p.Spec.Provisioning.RetryLimit > 0 {
		limit = p.Spec.Provisioning.RetryLimit
	}
	if s.ConsecutiveFailures < limit {
		return
	}
	p.breakerOpen = true
	next := last.Add(backoff.Doubled(breakerBase, breakerMax, s.ConsecutiveFailures-limit))
	s.NextAttemptTime = ptrTime(next)
	p.lookAgain(next.Sub(p.now))
}

// recordFailedSpare keeps the cause for which a spare was replaced, which would be deleted with its instance.
func (p *poolPlanner) recordFailedSpare() {
	s := &p.plan.Status
	for _, i := range p.Instances {
		spare := i.wasReady() && !i.Claimed && !i.Foreign
		ownFault := spare && i.Failure != nil && !i.Failure.Disrupted
		if !ownFault || i.Failure.Time.After(p.now) {
			continue
		}
		if s.LastFailure == nil || compareFailures(i.Failure, s.LastFailure) > 0 {
			s.LastFailure = i.Failure
		}
	}
}

// notLaterThanNow mends the time that a wrong clock gave a failure: else no
// success would come after it, and no attempt before it.
func (p *poolPlanner) notLaterThanNow(f *v1alpha1.FailureStatus) *v1alpha1.FailureStatus {
	if f == nil || !f.Time.After(p.now) {
		return f
	}
	mended := *f
	mended.Time = *ptrTime(p.now)
	return &mended
}

// templateChanged says that what failed last was made from another template,
// and that nothing has failed since with this one.
func (p *poolPlanner) templateChanged() bool {
	last := p.Status.LastFailure
	changed := false
	for _, i := range p.Instances {
		if !i.neverWorked() {
			continue
		}
		if !i.Stale {
			return false
		}
		changed = changed || last != nil && i.UID == last.InstanceUID
	}
	return changed
}

// failures are in order of time; several in one second are told apart by UID.
func (p *poolPlanner) failures() []PoolInstance {
	var found []PoolInstance
	for _, i := range p.Instances {
		if i.neverWorked() {
			found = append(found, i)
		}
	}
	slices.SortFunc(found, func(a, b PoolInstance) int { return compareFailures(a.Failure, b.Failure) })
	return found
}

func compareFailures(a, b *v1alpha1.FailureStatus) int {
	if c := a.Time.Time.Compare(b.Time.Time); c != 0 {
		return c
	}
	return cmp.Compare(a.InstanceUID, b.InstanceUID)
}
