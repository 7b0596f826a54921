package plan

import (
	"slices"
	"time"
)

// keptPoll is how often a pool that keeps a guest asks whether the leases of other pools need its hosts.
const keptPoll = 30 * time.Second

// keepOne deletes the failed instances whose guests may no longer be kept. The slot of one that stays is not for spares.
func (p *poolPlanner) keepOne() {
	kept := slices.DeleteFunc(slices.Clone(p.Instances), func(i PoolInstance) bool {
		return !i.Kept || i.Foreign || !i.free()
	})
	slices.SortFunc(kept, func(a, b PoolInstance) int { return compareFailures(a.Failure, b.Failure) })
	for _, i := range kept {
		switch {
		case p.Spec.Provisioning == nil || p.Spec.Provisioning.KeepFailed == nil:
			p.remove(i, "it failed and provisioning.keepFailed was removed")
		case p.lasted(i.Failure.Time.Time, p.Spec.Provisioning.KeepFailed.Duration.Duration):
			p.remove(i, "it failed and provisioning.keepFailed has ended")
		case i.BlocksLease:
			p.remove(i, "it failed and a lease needs its hosts")
		case p.kept != nil:
			p.remove(i, "it failed and the pool already keeps "+p.kept.Name)
		default:
			p.kept = &i
			p.wanted = min(p.wanted, max(int(p.Spec.MaxSize)-1, p.claimed+p.Pending))
			p.lookAgain(keptPoll)
		}
	}
}

// yieldKept deletes the kept instance if the leases need more slots than the pool has without it.
// The slots of unhealthy spares do not count, because those spares may recover and a failed instance cannot.
func (p *poolPlanner) yieldKept(unhealthy int) {
	if p.kept != nil && p.claimed+p.Pending >= p.slots-unhealthy {
		p.remove(*p.kept, "it failed and a lease needs its slot")
	}
}
