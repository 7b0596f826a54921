package plan

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// BudgetPlan divides a budget. The zero value restricts nothing.
type BudgetPlan struct {
	// Waits says why an instance may not start now.
	Waits map[types.UID]string
	// Evictions says why a spare or a failed instance must be deleted.
	Evictions map[types.UID]string
	// Irreplaceable says why deleting a spare would not make room for one of its pool's template.
	Irreplaceable map[types.UID]string
	// Full has the status.sizeInBudget of each pool that has no room for a further lease.
	Full map[types.UID]*int32
}

// rankedSpare is an instance that no lease awaits.
type rankedSpare struct {
	*unclaimed
	// rank is the number of its pool's spares that come before it.
	rank int
}

func compareSpareRanks(a, b rankedSpare) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), compareAges(a.ClusterInstance, b.ClusterInstance))
}

// shareRest deletes and starts spares after all leases are decided, and completes the plan of the budget.
func (s *scheduler) shareRest() {
	s.plan.Budget = BudgetPlan{
		Waits: s.room.waits, Evictions: map[types.UID]string{}, Irreplaceable: map[types.UID]string{}, Full: map[types.UID]*int32{},
	}
	started, waiting := s.spares()
	s.evict(started)
	r := s.room
	taken := r.used.plus(r.wanted)
	for _, spare := range waiting {
		wait := s.Budget.shortage(taken, instanceAmount(spare.ClusterInstance), raiseBudget)
		if wait != "" {
			s.plan.Budget.Waits[spare.UID] = wait
		} else {
			taken = taken.plus(instanceAmount(spare.ClusterInstance))
		}
	}
	for _, spare := range started {
		without := r.staying.plus(r.wanted).minus(usedBy(spare.ClusterInstance))
		problem := s.Budget.shortage(without, spare.pool.size, raiseBudget)
		if problem != "" {
			s.plan.Budget.Irreplaceable[spare.UID] = problem
		}
	}
	for _, q := range s.pools {
		further := request{size: q.size, provisioning: q.provisioning, term: termOf(&v1alpha1.ClusterLease{}, q.Pool)}
		if len(q.shortages) > 0 || r.shortage(further) != "" {
			s.plan.Budget.Full[q.Pool.UID] = new(int32(q.covered))
		}
	}
}

// spares returns those that have started, in the order of eviction: failed, not Ready, of the pool with the most, newest.
// A kept guest is the last.
// Those that wait are in the order of their starts: first those of the pool with the fewest.
func (s *scheduler) spares() (started, waiting []rankedSpare) {
	for _, q := range slices.Concat(s.pools, s.standalone) {
		own := slices.DeleteFunc(slices.Concat(q.supply, q.unusable), func(u *unclaimed) bool { return u.booked > 0 || !usesBudget(u.ClusterInstance) })
		slices.SortFunc(own, compareAdvance)
		rank := 0
		for _, u := range own {
			started = append(started, rankedSpare{u, rank})
			if !u.IsFailed() {
				rank++
			}
		}
		for n, i := range q.queued {
			if n < len(q.shortages) {
				s.plan.Budget.Waits[i.UID] = q.shortages[n]
				continue
			}
			waiting = append(waiting, rankedSpare{&unclaimed{ClusterInstance: i}, rank})
			rank++
		}
	}
	slices.SortFunc(started, func(a, b rankedSpare) int {
		return cmp.Or(compareBool(a.IsKept(), b.IsKept()), compareBool(b.IsFailed(), a.IsFailed()),
			compareBool(a.IsReady(), b.IsReady()), compareSpareRanks(b, a))
	})
	slices.SortFunc(waiting, compareSpareRanks)
	return started, waiting
}

// evict takes spares until they free what leases or a lowered budget need, and then keeps each one that the others make unnecessary.
func (s *scheduler) evict(spares []rankedSpare) {
	r := s.room
	needed, why := r.lacking, "instance "+r.needy+" needs its part of the namespace's budget"
	excess := s.Budget.excess(r.staying.minus(r.unconfirmed), amount{1, 1, 1})
	if excess != (amount{}) {
		needed, why = needed.atLeast(excess), "the namespace's instances exceed its budget"
	}
	var freed amount
	var chosen []rankedSpare
	for _, spare := range spares {
		size := usedBy(spare.ClusterInstance)
		if size.helps(freed, needed) {
			freed, chosen = freed.plus(size), append(chosen, spare)
		}
	}
	for _, spare := range slices.Backward(chosen) {
		size := usedBy(spare.ClusterInstance)
		if !size.helps(freed.minus(size), needed) {
			freed = freed.minus(size)
			continue
		}
		s.plan.Budget.Evictions[spare.UID] = why
		r.staying = r.staying.minus(size)
		if !spare.IsFailed() {
			spare.pool.covered--
		}
	}
}
