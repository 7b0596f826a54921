package plan

import (
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// stuckAfter is how long other work waits for a deletion, a reset or a blocked instance.
const stuckAfter = 30 * time.Minute

// lasted reports whether a state has reached a limit, and requeues the pool for when it does.
func (p *poolPlanner) lasted(since time.Time, limit time.Duration) bool {
	if since.IsZero() {
		return false
	}
	left := limit - p.now.Sub(since)
	p.lookAgain(left)
	return left <= 0
}

// stuckBeforeRun reports whether an instance no longer counts as supply. No timeout ends it, because it has no run.
// Only one is discounted: if its substitute is blocked too, further ones would be.
func (p *poolPlanner) stuckBeforeRun(i PoolInstance) bool {
	stuck := func(i PoolInstance) bool {
		return i.live() && !i.wasReady() && i.Blocked != "" && i.WaitingSince.IsZero() && p.lasted(i.UnstartedSince, stuckAfter)
	}
	return stuck(i) && p.first(stuck) == "instance "+i.Name
}

// stuckDeletion reports whether the pool no longer waits for an instance's slot.
func (p *poolPlanner) stuckDeletion(i PoolInstance) bool {
	return i.deleting() && p.lasted(i.DeletionTime, stuckAfter)
}

// recentDeletion names an instance whose deletion delays the next one, or is empty.
func (p *poolPlanner) recentDeletion() string {
	return p.first(func(i PoolInstance) bool { return i.deleting() && !p.lasted(i.DeletionTime, SurplusDelay) })
}

// first names the pool's own matching instance in the lowest slot, or is empty.
func (p *poolPlanner) first(matches func(PoolInstance) bool) (name string) {
	slot := int32(-1)
	for _, i := range p.Instances {
		if !i.Foreign && matches(i) && (slot < 0 || i.Slot < slot) {
			name, slot = "instance "+i.Name, i.Slot
		}
	}
	return name
}

// lacksHosts reports whether too few usable hosts match the template.
func (p *poolPlanner) lacksHosts() bool { return p.Allowed.Reason == v1alpha1.ReasonWaitingForHosts }

// canCreate is false if the pool knows that no instance of its template can start, as after a typing error.
func (p *poolPlanner) canCreate() bool { return p.Allowed.OK && p.obstacle() == "" }

// obstacle says why no instance could start although the pool may create one, or is empty.
func (p *poolPlanner) obstacle() string {
	switch {
	case p.lacksHosts():
		return "the pool cannot create instances: " + p.Allowed.Message
	case p.InputsUnusable:
		return "the template's pull secret or SSH key is missing or invalid"
	}
	return p.TooLarge
}

// haltedByInputs reports whether an unusable Secret makes a pool withhold all its spares. Usually a new instance
// reports such a Secret, but this pool creates none: it is full, or the withheld spares count toward its size.
// Waiting leases must not be a condition, or one with a selector would leave the pool and return for ever.
func (p *poolPlanner) haltedByInputs() bool {
	full := p.live >= min(p.slots, p.wanted)
	keptSpare := p.first(func(i PoolInstance) bool {
		spare := i.live() && i.free()
		return spare && p.withheld(i) && !p.deleting[i.Name]
	})
	withholdsAll := keptSpare != "" && p.available == 0
	unreported := p.Allowed.OK && p.provisioning == 0
	return p.InputsUnusable && unreported && full && withholdsAll
}

// replacementDelay says why no Ready spare is replaced now; empty if one can be. A pool that
// is short waits for its last replacement: a template that cannot work must not cost the spares that do.
func (p *poolPlanner) replacementDelay() string {
	short := p.live < min(p.wanted, p.slots)
	terminating := p.recentDeletion()
	if terminating == "" && (short || len(p.unfunded) > 0) {
		terminating = p.first(func(i PoolInstance) bool { return i.deleting() && !p.lasted(i.DeletionTime, stuckAfter) })
	}
	switch {
	case !p.Allowed.OK:
		return "the pool cannot create instances: " + p.Allowed.Message
	case p.breakerOpen:
		return "the circuit breaker is open"
	case p.unserved() > 0:
		return "leases are pending"
	case terminating != "":
		return terminating + " is terminating"
	case !short && p.progressing() == 0, p.onlyBudgetLacks():
		return ""
	}
	if unready := p.first(func(i PoolInstance) bool { return !i.deleting() && (i.Failed || !i.wasReady()) }); unready != "" {
		return unready + " is not ready"
	}
	return "the pool has too few instances"
}

// whyKept says why an outdated spare is kept: nothing could take its place. It does not apply beyond spareMaxAge.
func (p *poolPlanner) whyKept(i PoolInstance) string {
	switch {
	case p.obstacle() != "":
		return p.obstacle()
	case i.Irreplaceable:
		return "the hosts that the template selects are in use"
	case p.Budget.Irreplaceable[i.UID] != "":
		return p.Budget.Irreplaceable[i.UID]
	case p.stuckDeletions > 1 && p.slots <= p.wanted: // this spare would probably stay terminating too
		return p.first(p.stuckDeletion) + " and others stay terminating in the slots that replacements need"
	}
	return ""
}
