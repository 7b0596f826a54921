package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// refusalDelay is how long a lease stays with a pool whose request was refused. The pool reports
// that only while it has demand, so the lease would otherwise alternate between two such pools.
const refusalDelay = 15 * time.Second

// budgetPause is how often leases that wait for a budget are placed again. A changed quota need not change any pool or instance.
const budgetPause = time.Minute

// PoolOffer is what one pool has for further leases.
type PoolOffer struct {
	Pool *v1alpha1.ClusterPool
	// Hash is the pool's TemplateHash.
	Hash string
	// Instances occupy the pool's slots. Spares are those that can be bound now.
	Instances, Spares []*v1alpha1.ClusterInstance
	// Named are the waiting leases that name the pool and may use it.
	Named []*v1alpha1.ClusterLease
	// Held counts the leases of each namespace that have an instance of the pool.
	Held map[string]int
}

// PlacementFacts describe one namespace of pools.
type PlacementFacts struct {
	// Offers has each pool that is not being deleted.
	Offers []PoolOffer
	// Leases have a poolSelector for this namespace, and no instance.
	Leases []*v1alpha1.ClusterLease
	// NamespaceLabels has the labels of each lease's namespace.
	NamespaceLabels map[string]map[string]string
	// AccessMissing has that message for each of those namespaces in which the controller cannot write Secrets.
	AccessMissing map[string]string
	// Budget is the plan of the namespace's budget.
	Budget BudgetPlan
}

// Placement is the pool that a lease with a poolSelector is to wait for.
type Placement struct {
	Lease *v1alpha1.ClusterLease
	// Pool is nil if no pool can serve the lease.
	Pool *v1alpha1.ClusterPool
	// Spare is set if the pool has a spare for the lease, which then need not be told to wait.
	Spare bool
	// Wait is what to tell the lease. It is empty if the lease gets a spare or stays with its pool.
	Wait Wait
}

// prospect is what a lease can expect from a pool. Lower is better.
type prospect int

const (
	hasSpare prospect = iota
	hasComing
	hasRoom
	mayWork
	isFull
	isStopped
	isTooLate
)

// PlaceLeases gives each lease the matching pool with the best prospect, the oldest lease first.
// A lease keeps its pool while that has room for it, unless another has a spare, and otherwise until another is better.
// lookAgain is when time alone changes the result; zero means never.
//
//	hasSpare  | a spare is left after the leases that wait for the pool
//	hasComing | likewise, an instance that is being provisioned
//	hasRoom   | the pool would create an instance
//	mayWork   | so would this one, but an instance is blocked, or its open breaker allows one attempt
//	isFull    | by maxSize, budget, hosts or maxPerNamespace
//	isStopped | paused, not allowed to provision, or failing
//	isTooLate | the pool's maxPending has passed, which ends the lease
//
// Among equals, pools without a recent failure go first. Full pools are then ordered by
// the length of their queues, and all by name, so that one pool fills before the next.
func PlaceLeases(f PlacementFacts, now time.Time) (placements []Placement, lookAgain time.Duration) {
	p := &placer{PlacementFacts: f, now: now, matches: map[string][]*poolQueue{}}
	for _, offer := range f.Offers {
		p.pools = append(p.pools, newPoolQueue(offer))
	}
	slices.SortFunc(p.pools, func(a, b *poolQueue) int { return strings.Compare(a.Pool.Name, b.Pool.Name) })

	var choices []choice
	for _, l := range f.Leases {
		if selectorProblem(l) != "" || WaitedTooLong(l, nil, now) {
			continue // the lease controller ends it
		}
		c := choice{lease: l, pools: p.matching(l)}
		if message := f.AccessMissing[l.Namespace]; message != "" && len(c.pools) > 0 {
			placements = append(placements, Placement{Lease: l, Wait: Wait{Reason: v1alpha1.ReasonAccessMissing, Message: message}})
			continue
		}
		if n := slices.IndexFunc(c.pools, func(q *poolQueue) bool { return q.Pool.Name == l.PoolName() }); n >= 0 {
			if c.current = c.pools[n]; WaitedTooLong(l, c.current.Pool.Spec.Lease, now) {
				continue
			}
			c.current.add(l)
		}
		choices = append(choices, c)
	}
	// By age, because a priority means something only within the limit of one pool.
	slices.SortFunc(choices, func(a, b choice) int {
		return compareLeases(WaitingLease{Lease: a.lease}, WaitingLease{Lease: b.lease})
	})
	for _, c := range choices {
		placements = append(placements, p.place(c))
	}
	if len(f.Budget.queue.short) > 0 {
		p.lookAt(now.Add(budgetPause))
	}
	return placements, p.lookAgain
}

type placer struct {
	PlacementFacts
	now       time.Time
	pools     []*poolQueue
	matches   map[string][]*poolQueue
	lookAgain time.Duration
}

// choice is a lease with the pools that it matches and may use. current is the one that it waits for, or nil.
type choice struct {
	lease   *v1alpha1.ClusterLease
	pools   []*poolQueue
	current *poolQueue
}

func (p *placer) allowed(l *v1alpha1.ClusterLease) []*poolQueue {
	return slices.DeleteFunc(slices.Clone(p.pools), func(q *poolQueue) bool {
		return !NamespaceAllowed(q.Pool, l.Namespace, p.NamespaceLabels[l.Namespace]).OK
	})
}

func (p *placer) matching(l *v1alpha1.ClusterLease) []*poolQueue {
	key := l.Namespace + " " + poolselector.String(l.Spec.PoolSelector)
	pools, known := p.matches[key]
	if !known {
		selector, _ := poolselector.Compile(l.Spec.PoolSelector) // selectorProblem has seen it
		pools = slices.DeleteFunc(p.allowed(l), func(q *poolQueue) bool { return !selector.Matches(q.labels) })
		p.matches[key] = pools
	}
	return pools
}

func (p *placer) place(c choice) Placement {
	l := c.lease
	if len(c.pools) == 0 {
		return Placement{Lease: l, Wait: Wait{Reason: v1alpha1.ReasonNoMatchingPool, Message: noMatch(l, p.allowed(l))}}
	}
	best, expected := p.best(c)
	if best != c.current {
		if c.current != nil {
			c.current.remove(l)
		}
		best.add(l)
	}
	placement := Placement{Lease: l, Pool: best.Pool, Spare: expected == hasSpare}
	if best != c.current && !placement.Spare {
		ahead, over := best.ahead(l, true)
		if placement.Wait = WaitFor(best.Pool, ahead+1, len(best.queue)); over {
			placement.Wait = WaitForNamespace(best.Pool, WaitingLease{Lease: l})
		}
	}
	return placement
}

func (p *placer) best(c choice) (best *poolQueue, expected prospect) {
	present := isTooLate + 1
	if c.current != nil {
		if present = p.prospect(c.current, c.lease, true); present == hasSpare {
			return c.current, present
		}
	}
	for _, q := range c.pools {
		if q == c.current {
			continue
		}
		offered := p.prospect(q, c.lease, false)
		if offered == hasSpare {
			return q, offered
		}
		if best == nil || offered < expected || (offered == expected && q.before(best, offered)) {
			best, expected = q, offered
		}
	}
	if best == nil || present <= hasRoom || present <= expected {
		return c.current, present
	}
	return best, expected
}

// prospect judges a lease at its place in the queue if it is a member, and else at the end:
// what a younger lease has caused is no reason to cause nothing.
func (p *placer) prospect(q *poolQueue, l *v1alpha1.ClusterLease, member bool) prospect {
	pool := q.Pool
	if WaitedTooLong(l, pool.Spec.Lease, p.now) {
		return isTooLate
	}
	ahead, over := q.ahead(l, member)
	spares := q.sparesFor(l)
	if !over && ahead < spares {
		return hasSpare
	}
	capacity := q.capacity
	if !member && pool.Status.SizeInBudget != nil && p.Budget.queue.fitsInstead(l, pool) {
		// The pool's later leases may be waiting for the room that this one holds back.
		ahead, over = q.ahead(l, true)
		capacity = q.slots
	}
	health, doubtful := conditionReason(pool, v1alpha1.ConditionProvisioningHealthy), conditionFalse(pool, v1alpha1.ConditionProvisioningHealthy)
	switch {
	case pool.Spec.Paused:
		return isStopped
	case conditionFalse(pool, v1alpha1.ConditionProvisioningAllowed) && !(member && p.justRefused(pool)):
		return isStopped
	case health == v1alpha1.ReasonWaitingForHosts, pool.Status.NextAttemptTime != nil && p.lookAt(pool.Status.NextAttemptTime.Time):
		return isStopped
	case over, ahead >= capacity, health == v1alpha1.ReasonBreakerOpen && ahead > spares:
		return isFull
	case doubtful:
		return mayWork
	case ahead < spares+q.coming:
		return hasComing
	}
	return hasRoom
}

func (p *placer) justRefused(pool *v1alpha1.ClusterPool) bool {
	c := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningAllowed)
	return c.Reason == string(v1alpha1.ReasonRequestRefused) && c.LastTransitionTime.Sub(p.now) < refusalDelay && p.lookAt(c.LastTransitionTime.Add(refusalDelay))
}

// lookAt reports whether a time is yet to come, and notes it.
func (p *placer) lookAt(t time.Time) bool {
	left := t.Sub(p.now)
	if left > 0 && (p.lookAgain == 0 || left < p.lookAgain) {
		p.lookAgain = left
	}
	return left > 0
}

// poolQueue is an offer and the leases that are placed with it so far, in the order of service.
type poolQueue struct {
	PoolOffer
	labels labels.Set
	queue  []WaitingLease
	// coming counts the instances that are being provisioned. capacity is how many leases the pool can serve without a release,
	// and slots how many it could without a budget.
	coming, capacity, slots int
}

func newPoolQueue(offer PoolOffer) *poolQueue {
	pool := offer.Pool
	q := &poolQueue{PoolOffer: offer, labels: PoolLabels(pool)}
	for _, l := range offer.Named {
		q.queue = append(q.queue, q.waiting(l))
	}
	slices.SortFunc(q.queue, compareLeases)

	lacksHosts := conditionReason(pool, v1alpha1.ConditionCapacityAvailable) == v1alpha1.ReasonWaitingForHosts
	room, leased := int(pool.Spec.MaxSize), 0
	for _, i := range offer.Instances {
		switch reason := i.Status.ReadyReason(); {
		case i.Spec.PoolRef == nil || i.Spec.PoolRef.UID != pool.UID, i.DeletionTimestamp != nil:
		case i.Spec.ClaimRef != nil:
			leased++
		case i.IsFailed(), reason == v1alpha1.ReasonWaitingForBudget:
			continue // the pool frees the slot, or a lease's demand gets the budget
		case i.Status.ReadyTime == nil && !(lacksHosts && reason == v1alpha1.ReasonWaitingForHosts):
			q.coming++
		}
		room--
	}
	if lacksHosts {
		room = 0
	}
	q.slots = len(offer.Spares) + q.coming + max(room, 0)
	q.capacity = q.slots
	if size := pool.Status.SizeInBudget; size != nil {
		q.capacity = min(q.capacity, max(int(*size)-leased, len(offer.Spares)))
	}
	return q
}

func (q *poolQueue) waiting(l *v1alpha1.ClusterLease) WaitingLease {
	return WaitingLease{Lease: l, Priority: EffectivePriority(l, q.Pool)}
}

func (q *poolQueue) index(l *v1alpha1.ClusterLease) int {
	n, _ := slices.BinarySearchFunc(q.queue, q.waiting(l), compareLeases)
	return n
}

func (q *poolQueue) add(l *v1alpha1.ClusterLease) {
	q.queue = slices.Insert(q.queue, q.index(l), q.waiting(l))
}

func (q *poolQueue) remove(l *v1alpha1.ClusterLease) {
	n := q.index(l)
	q.queue = slices.Delete(q.queue, n, n+1)
}

// ahead counts the leases that the pool serves before l, and reports whether l is over its namespace's limit.
func (q *poolQueue) ahead(l *v1alpha1.ClusterLease, member bool) (n int, over bool) {
	before := q.queue
	if member {
		before = q.queue[:q.index(l)]
	}
	if q.Pool.Spec.Lease == nil || q.Pool.Spec.Lease.MaxPerNamespace == 0 {
		return len(before), false
	}
	limit, taken := int(q.Pool.Spec.Lease.MaxPerNamespace), map[string]int{}
	for _, w := range before {
		if namespace := w.Lease.Namespace; q.Held[namespace]+taken[namespace] < limit {
			taken[namespace]++
			n++
		}
	}
	return n, q.Held[l.Namespace]+taken[l.Namespace] >= limit
}

func (q *poolQueue) sparesFor(l *v1alpha1.ClusterLease) (n int) {
	for _, i := range q.Spares {
		if Accepts(l, i, q.Hash) {
			n++
		}
	}
	return n
}

// before orders two pools of the same prospect.
func (q *poolQueue) before(other *poolQueue, both prospect) bool {
	order := compareBool(q.Pool.Status.ConsecutiveFailures > 0, other.Pool.Status.ConsecutiveFailures > 0)
	if both >= isFull {
		order = cmp.Or(order, compareBool(q.Pool.Spec.Paused, other.Pool.Spec.Paused), cmp.Compare(len(q.queue), len(other.queue)))
	}
	return order < 0
}

// noMatch depends only on the allowed pools, so it is the same whether or not there are others.
func noMatch(l *v1alpha1.ClusterLease, allowed []*poolQueue) string {
	selector := poolselector.String(l.Spec.PoolSelector)
	text := fmt.Sprintf("selector %s matches no ClusterPool in namespace %s that namespace %s may use", v1alpha1.Truncate(selector, 200), l.PoolNamespace(), l.Namespace)
	if len(allowed) == 0 {
		return text + "; it may use none there: check the pools' namespace, or ask their owner to select yours in spec.allowedNamespaces"
	}
	separator := "; it may use "
	for n, q := range allowed {
		shown := maps.Clone(q.labels)
		maps.DeleteFunc(shown, func(key, _ string) bool {
			return strings.HasPrefix(key, guestcluster.GroupName+"/") && !strings.Contains(selector, key)
		})
		entry := fmt.Sprintf("%s (%s)", q.Pool.Name, v1alpha1.Truncate(cmp.Or(shown.String(), "no labels"), 200))
		if len(text)+len(entry) > maxWaitMessage-32 {
			return text + fmt.Sprintf(" and %d more", len(allowed)-n)
		}
		text, separator = text+separator+entry, ", "
	}
	return text
}
