package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// classify adds each instance to the totals, the requests or the spares.
func (s *budgetSharer) classify() {
	owned, occupied := map[types.UID][]*v1alpha1.ClusterInstance{}, map[string]bool{}
	for _, p := range s.Pools {
		owned[p.Pool.UID] = nil
	}
	for _, i := range s.Instances {
		var pool types.UID
		if !i.Standalone() {
			pool = i.Spec.PoolRef.UID
		}
		_, known := owned[pool]
		since := endingSince(i)
		leaving := !since.IsZero() && s.now.Sub(since) < stuckAfter
		occupied[i.Name] = !leaving
		switch {
		case leaving:
			s.count(i, &s.used)
		case since.IsZero() && known:
			owned[pool] = append(owned[pool], i)
		case since.IsZero() && s.queued(i):
			s.requests = append(s.requests, budgetRequest{instance: i, size: instanceAmount(i), since: i.CreationTimestamp.Time, name: i.Name})
		default:
			s.count(i, &s.used, &s.staying, &s.firm, &s.permanent)
		}
	}
	for _, p := range s.Pools {
		s.classifyPool(&poolShare{PoolDemand: p, size: amountOf(p.Pool.Spec.Type, &p.Pool.Spec.Template)}, owned[p.Pool.UID], occupied)
	}
	slices.SortFunc(s.spares, func(a, b budgetSpare) int {
		return cmp.Or(compareBool(a.instance.IsReady(), b.instance.IsReady()), compareSpareRanks(b, a))
	})
	slices.SortFunc(s.waitingSpares, compareSpareRanks)
}

// classifyPool pairs a pool's leases with the instances that they accept, the most advanced first. Those that are left are spares.
func (s *budgetSharer) classifyPool(p *poolShare, instances []*v1alpha1.ClusterInstance, occupied map[string]bool) {
	s.pools = append(s.pools, p)
	var leases []WaitingLease
	named := map[types.UID]bool{}
	for _, l := range p.Leases {
		if ref := l.Status.InstanceRef; ref != nil {
			named[ref.UID] = true
		} else {
			leases = append(leases, WaitingLease{Lease: l, Priority: EffectivePriority(l, p.Pool)})
		}
	}
	slices.SortFunc(leases, compareLeases)
	slices.SortFunc(instances, func(a, b *v1alpha1.ClusterInstance) int {
		return cmp.Or(compareBool(b.IsReady(), a.IsReady()), compareBool(usesBudget(b), usesBudget(a)), compareBool(s.queued(b), s.queued(a)), compareAges(a, b))
	})
	hash, _ := TemplateHash(p.Pool) // the pool's reconcile reports an error
	for _, i := range instances {
		if usesBudget(i) {
			p.covered++
		}
		taker := slices.IndexFunc(leases, func(l WaitingLease) bool { return Accepts(l.Lease, i, hash) })
		unreachable := i.Status.ReadyTime != nil && !i.IsReady()
		switch {
		case i.Spec.ClaimRef != nil || named[i.UID]:
			s.count(i, &s.used, &s.staying, &s.firm)
		case taker >= 0 && !unreachable:
			if s.queued(i) {
				s.request(p, leases[taker], i, instanceAmount(i))
			}
			s.count(i, &s.used, &s.staying, &s.firm)
			leases = slices.Delete(leases, taker, taker+1)
		default:
			s.addSpare(p, i)
		}
	}
	// Without these, a spare would take the room that a release frees before the pool has reused the slot.
	for _, l := range leases[:min(len(leases), imminent(p.Pool, instances, occupied))] {
		s.request(p, l, nil, p.size)
	}
}

func (s *budgetSharer) request(p *poolShare, l WaitingLease, i *v1alpha1.ClusterInstance, size amount) {
	r := leaseRequest(l)
	r.instance, r.pool, r.size = i, p, size
	s.requests = append(s.requests, r)
}

// leaseRequest has only what orders a request.
func leaseRequest(l WaitingLease) budgetRequest {
	return budgetRequest{priority: l.Priority, since: l.Lease.CreationTimestamp.Time, name: l.Lease.Namespace + "/" + l.Lease.Name}
}

func (s *budgetSharer) addSpare(p *poolShare, i *v1alpha1.ClusterInstance) {
	spare := budgetSpare{instance: i, pool: p, size: instanceAmount(i), rank: p.spares}
	p.spares++
	switch {
	case s.queued(i):
		s.waitingSpares = append(s.waitingSpares, spare)
	case p.Pool.Spec.Paused:
		s.count(i, &s.used, &s.staying, &s.firm, &s.permanent)
	case usesBudget(i):
		s.count(i, &s.used, &s.staying)
		s.spares = append(s.spares, spare)
	}
}

// count adds an instance to some totals, if it uses the budget.
func (s *budgetSharer) count(i *v1alpha1.ClusterInstance, totals ...*amount) {
	if !usesBudget(i) {
		return
	}
	if !hasStarted(i) {
		totals = append(totals, &s.reserved)
	}
	size := instanceAmount(i)
	for _, total := range totals {
		*total = total.plus(size)
	}
}

// queued reports whether only the budget keeps an instance from starting, as far as is known.
func (s *budgetSharer) queued(i *v1alpha1.ClusterInstance) bool {
	fresh := len(i.Status.Conditions) == 0 && s.now.Sub(i.CreationTimestamp.Time) < statusGrace
	return !usesBudget(i) && (fresh || i.UID == s.Asking || i.Status.ReadyReason() == v1alpha1.ReasonWaitingForBudget)
}

// imminent is how many instances a pool can create, now or when its failed and terminating ones are gone.
func imminent(pool *v1alpha1.ClusterPool, live []*v1alpha1.ClusterInstance, occupied map[string]bool) int {
	if pool.Spec.Paused || pool.DeletionTimestamp != nil || conditionFalse(pool, v1alpha1.ConditionProvisioningAllowed) ||
		conditionReason(pool, v1alpha1.ConditionProvisioningHealthy) == v1alpha1.ReasonBreakerOpen {
		return 0
	}
	room, slots := int(max(pool.Spec.MaxConcurrent, 1)), 0
	for _, i := range live {
		if i.Status.ReadyTime == nil {
			room--
		}
	}
	for slot := int32(0); slot < pool.Spec.MaxSize && slots < room; slot++ {
		if !occupied[v1alpha1.InstanceName(pool.Name, slot)] {
			slots++
		}
	}
	return max(min(slots, int(pool.Spec.MaxSize)-len(live)), 0)
}

// endingSince is when the deletion of an instance's cluster began; zero if it has not.
func endingSince(i *v1alpha1.ClusterInstance) time.Time {
	switch {
	case i.IsFailed():
		return i.Status.Failure.Time.Time
	case i.DeletionTimestamp != nil:
		return i.DeletionTimestamp.Time
	}
	return time.Time{}
}

func compareSpareRanks(a, b budgetSpare) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), compareAges(a.instance, b.instance))
}

func compareAges(a, b *v1alpha1.ClusterInstance) int {
	return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
}
