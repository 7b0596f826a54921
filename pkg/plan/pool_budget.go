package plan

import (
	"cmp"
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// followBudget deletes the spares and failed instances that must make room, and the waiting instances
// that are no longer wanted. Nothing of those exists, so they get no delay.
func (p *poolPlanner) followBudget() {
	p.plan.Status.SizeInBudget = p.SizeInBudget
	for _, i := range p.Instances {
		switch {
		case i.Foreign || i.deleting() || !i.free():
		case p.Budget.Evictions[i.UID] != "":
			p.remove(i, p.Budget.Evictions[i.UID])
		case i.Failed:
		case p.Budget.Waits[i.UID] != "":
			p.unfunded = append(p.unfunded, i)
		}
	}
	slices.SortFunc(p.unfunded, func(a, b PoolInstance) int { return cmp.Compare(a.Slot, b.Slot) })
	keep, why := len(p.unfunded)-max(p.live-p.suspended-p.wanted, 0), "it is no longer needed"
	if p.Spec.Paused {
		keep, why = 0, "the pool is paused"
	}
	keep = max(keep, 0)
	for _, i := range p.unfunded[keep:] {
		p.remove(i, "it is waiting for the budget and "+why)
	}
	p.unfunded = p.unfunded[:keep]
}

// onlyBudgetLacks reports whether the pool is as large as the budget allows. It can then replace a spare.
func (p *poolPlanner) onlyBudgetLacks() bool {
	return len(p.unfunded) > 0 && len(p.unfunded) == p.provisioning && len(p.plan.Delete) == 0
}

// beyondBudget reports whether the lease at a queue position waits for an instance that the budget has no room for.
func beyondBudget(pool *v1alpha1.ClusterPool, position int) bool {
	s := pool.Status
	reason := conditionReason(pool, v1alpha1.ConditionCapacityAvailable)
	if s.SizeInBudget == nil {
		return reason == v1alpha1.ReasonBudgetTooSmall
	}
	lacksRoom := reason == v1alpha1.ReasonWaitingForBudget || reason == v1alpha1.ReasonBudgetTooSmall
	return lacksRoom && position > int(*s.SizeInBudget-s.LeasedInstances)
}
