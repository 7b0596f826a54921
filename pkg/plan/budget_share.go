package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// overtakenFor is how long a lease that does not fit lets smaller ones start before it.
const overtakenFor = 5 * time.Minute

// BudgetFacts describes one namespace.
type BudgetFacts struct {
	Budget    Budget
	Instances []*v1alpha1.ClusterInstance
	Pools     []PoolDemand
	// Asking is an instance that waits for nothing but the budget, whatever its status still says.
	Asking types.UID
}

// PoolDemand is a pool with the leases that need an instance of it.
type PoolDemand struct {
	Pool   *v1alpha1.ClusterPool
	Leases []*v1alpha1.ClusterLease
}

// BudgetPlan divides a budget. The zero value restricts nothing.
type BudgetPlan struct {
	// Waits says why an instance may not start now.
	Waits map[types.UID]string
	// Evictions says why a spare must be deleted.
	Evictions map[types.UID]string
	// Irreplaceable says why deleting a spare would not make room for one of its pool's template.
	Irreplaceable map[types.UID]string
	// Full has the status.sizeInBudget of each pool that has no room for a further lease.
	Full map[types.UID]*int32

	queue budgetQueue
}

// budgetQueue is what the requests of a namespace leave to each other.
type budgetQueue struct {
	budget Budget
	firm   amount
	// holding are the requests that later ones must leave room for, in order. short has the pool of each that does not fit.
	holding []budgetRequest
	short   map[string]string
}

// fitsInstead reports whether a lease whose instance does not fit would get room in another pool.
// That pool's sizeInBudget cannot tell: it omits the room that this lease, and those after it, hold back.
func (q budgetQueue) fitsInstead(l *v1alpha1.ClusterLease, pool *v1alpha1.ClusterPool) bool {
	moved := leaseRequest(WaitingLease{Lease: l, Priority: EffectivePriority(l, pool)})
	if q.short[moved.name] != l.PoolName() || l.PoolName() == "" {
		return false
	}
	taken := q.firm
	for _, r := range q.holding {
		if r.name != moved.name && compareRequests(r, moved) < 0 {
			taken = taken.plus(r.size)
		}
	}
	return q.budget.fits(taken, amountOf(pool.Spec.Type, &pool.Spec.Template))
}

// ShareBudget decides which instances start and which spares make room. It is advice from
// a cache: Budget.Confirm keeps the limit.
//
//	leases, by priority and age | start if they fit beside those before them; a standalone instance is a lease of priority 0
//	fits without spares         | delete as many spares as it needs: not Ready, of the pool with the most, newest first
//	does not fit even so        | holds back spares, and after 5 min later leases, unless no release can help it
//	spares                      | start in what all leases leave, first those of the pool with the fewest
//	more used than allowed      | delete spares
func ShareBudget(f BudgetFacts, now time.Time) BudgetPlan {
	if !f.Budget.Exists() {
		return BudgetPlan{}
	}
	s := &budgetSharer{BudgetFacts: f, now: now, plan: BudgetPlan{
		Waits: map[types.UID]string{}, Evictions: map[types.UID]string{}, Irreplaceable: map[types.UID]string{}, Full: map[types.UID]*int32{},
	}}
	s.classify()
	s.evict(s.staying.minus(s.reserved), amount{1, 1, 1}, "the namespace's instances exceed its budget")
	s.serveRequests()
	s.serveSpares()
	s.reportPools()
	return s.plan
}

type budgetSharer struct {
	BudgetFacts
	now  time.Time
	plan BudgetPlan

	pools                 []*poolShare
	requests              []budgetRequest
	spares, waitingSpares []budgetSpare

	// Each of these totals is part of the one before. staying omits what is being deleted,
	// firm also the spares, and permanent also what a release ends.
	used, staying, firm, permanent amount
	// reserved is the part of used that has not started, and may still withdraw.
	reserved amount
	// ahead is what later leases must leave to the requests so far; wanted is what spares must leave.
	ahead, wanted amount
}

// poolShare is a pool's part of the budget.
type poolShare struct {
	PoolDemand
	size amount
	// covered counts the instances that have started or will; short is set if a lease's will not.
	covered int32
	short   bool
	spares  int
}

// budgetRequest is an instance that somebody waits for.
type budgetRequest struct {
	// instance is nil if the pool is about to create it; pool is nil for a standalone instance.
	instance *v1alpha1.ClusterInstance
	pool     *poolShare
	size     amount
	priority int32
	since    time.Time
	name     string
}

type budgetSpare struct {
	instance *v1alpha1.ClusterInstance
	pool     *poolShare
	size     amount
	// rank is the number of the pool's spares that come before it.
	rank int
}

// evict deletes spares while a total that includes them exceeds the budget in a resource that needed has any of.
func (s *budgetSharer) evict(total, needed amount, why string) {
	for _, spare := range s.spares {
		var helps amount
		for n := range helps {
			if needed[n] > 0 {
				helps[n] = spare.size[n]
			}
		}
		if uid := spare.instance.UID; s.plan.Evictions[uid] == "" && !s.Budget.fits(total.minus(helps), helps) {
			s.plan.Evictions[uid] = why
			total, s.staying = total.minus(spare.size), s.staying.minus(spare.size)
			spare.pool.covered--
		}
	}
}

func compareRequests(a, b budgetRequest) int {
	return cmp.Or(cmp.Compare(b.priority, a.priority), a.since.Compare(b.since), strings.Compare(a.name, b.name))
}

func (s *budgetSharer) serveRequests() {
	slices.SortFunc(s.requests, compareRequests)
	queue := &s.plan.queue
	*queue = budgetQueue{budget: s.Budget, firm: s.firm, short: map[string]string{}}
	for _, r := range s.requests {
		wait := s.Budget.shortage(s.firm.plus(s.ahead), r.size, raiseBudget)
		covered, possible := wait == "", s.Budget.fits(s.permanent, r.size)
		if covered {
			wait = s.Budget.shortage(s.used.plus(s.ahead), r.size, "waiting for other instances to be deleted")
		}
		if covered || (possible && s.now.Sub(r.since) >= overtakenFor) {
			s.ahead, queue.holding = s.ahead.plus(r.size), append(queue.holding, r)
		}
		if possible {
			s.wanted = s.wanted.plus(r.size)
		}
		if r.pool != nil && covered {
			r.pool.covered++
		} else if r.pool != nil {
			r.pool.short, queue.short[r.name] = true, r.pool.Pool.Name
		}
		if r.instance == nil || wait == "" {
			continue
		}
		s.plan.Waits[r.instance.UID] = wait
		// Before it reports this wait, an instance may still turn out to be blocked by something else.
		if covered && r.instance.Status.ReadyReason() == v1alpha1.ReasonWaitingForBudget {
			s.evict(s.staying.plus(s.ahead), r.size, "instance "+r.instance.Name+" needs its part of the namespace's budget")
		}
	}
}

func (s *budgetSharer) serveSpares() {
	taken := s.used.plus(s.wanted)
	for _, spare := range s.waitingSpares {
		if wait := s.Budget.shortage(taken, spare.size, raiseBudget); wait != "" {
			s.plan.Waits[spare.instance.UID] = wait
		} else {
			taken = taken.plus(spare.size)
		}
	}
	for _, spare := range s.spares {
		if problem := s.Budget.shortage(s.staying.plus(s.wanted).minus(spare.size), spare.pool.size, raiseBudget); problem != "" {
			s.plan.Irreplaceable[spare.instance.UID] = problem
		}
	}
}

func (s *budgetSharer) reportPools() {
	for _, p := range s.pools {
		if p.short || !s.Budget.fits(s.firm.plus(s.ahead), p.size) {
			s.plan.Full[p.Pool.UID] = &p.covered
		}
	}
}
