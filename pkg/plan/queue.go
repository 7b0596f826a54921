package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// budgetPause is how often a queue that waits for a budget is decided again. Estimates and turns change with time alone.
const budgetPause = time.Minute

// QueueFacts describe one namespace of pools.
type QueueFacts struct {
	// Offers has each pool that is not being deleted.
	Offers []PoolOffer
	// Selecting are the waiting leases that have a poolSelector for this namespace. WithInstance are the leases that
	// have an instance here.
	Selecting, WithInstance []*v1alpha1.ClusterLease
	// NamespaceLabels has the labels of each selecting lease's namespace.
	NamespaceLabels map[string]map[string]string
	// AccessMissing has that message for each of those namespaces in which the controller cannot write Secrets.
	AccessMissing map[string]string

	Budget Budget
	// Instances are all of the namespace. They may be omitted if there is no budget.
	Instances []*v1alpha1.ClusterInstance
	// Asking is an instance that waits for nothing but the budget, whatever its status still says.
	Asking types.UID
}

// QueuePlan is the decision for one namespace of pools. The zero value knows no lease.
type QueuePlan struct {
	// Placements has the waiting leases, in the order of the queue.
	Placements []Placement
	Budget     BudgetPlan
	// LookAgain is when time alone changes the plan; zero means never.
	LookAgain time.Duration

	// outcomes has each waiting lease, if there is a budget.
	outcomes map[types.UID]leaseOutcome
}

// Queue orders the leases of a namespace, chooses their pools and shares its budget. It is advice
// from a cache: Budget.Confirm keeps the limit.
//
// It takes the leases in the order of compareLeases, and gives each the best option that those before it have left:
//
//	an instance exists | the lease gets it
//	it fits            | an instance starts, unless that would delay a reservation; spares make room
//	it does not fit    | room is reserved for its estimated start, after the runs that it waits for have passed
//	no slot is free    | it waits, and reserves nothing
//
// Spares start in the room that all leases leave.
func Queue(f QueueFacts, now time.Time) QueuePlan {
	s := &scheduler{QueueFacts: f, now: now, room: newRoom(f.Budget, now), matches: map[string][]*poolQueue{}}
	s.plan.outcomes = map[types.UID]leaseOutcome{}
	s.observe()
	for n := 0; n < len(s.order); n++ { // decide may insert later entries
		if !s.order[n].decided {
			s.decide(s.order[n])
		}
	}
	if f.Budget.Exists() {
		s.shareRest()
	}
	return s.plan
}

type scheduler struct {
	QueueFacts
	now  time.Time
	plan QueuePlan
	room *room

	// pools are ordered by name. standalone has one for each standalone instance that waits.
	pools, standalone []*poolQueue
	matches           map[string][]*poolQueue
	order             []*entry
	// byRun has the leases of each run that have an instance.
	byRun map[runID][]*v1alpha1.ClusterLease
	// ofRuns are the entries whose run has a cluster, if there is a budget.
	ofRuns []*entry
}

// entry is a lease at its place in the queue.
type entry struct {
	WaitingLease
	// pools may serve it. current is the one that it waits for, or nil.
	pools   []*poolQueue
	current *poolQueue
	// runEnds is when the first cluster of its run expires.
	runEnds time.Duration
	// passing is set if it is decided before its place.
	decided, passing, served bool
}

func compareEntries(a, b *entry) int { return compareLeases(a.WaitingLease, b.WaitingLease) }

// observe builds the pools, the room and the order.
func (s *scheduler) observe() {
	byInstance := map[types.UID]*v1alpha1.ClusterLease{}
	s.byRun = map[runID][]*v1alpha1.ClusterLease{}
	for _, l := range s.WithInstance {
		byInstance[l.Status.InstanceRef.UID] = l
		s.byRun[runOf(l)] = append(s.byRun[runOf(l)], l)
	}
	pooled := map[types.UID]bool{}
	for _, offer := range s.Offers {
		q := s.newPoolQueue(offer, byInstance)
		s.pools = append(s.pools, q)
		for _, i := range offer.Instances {
			pooled[i.UID] = pooled[i.UID] || belongsTo(i, q.Pool)
		}
		for _, l := range offer.Named {
			s.enter(l, []*poolQueue{q}, q)
		}
	}
	slices.SortFunc(s.pools, func(a, b *poolQueue) int { return strings.Compare(a.Pool.Name, b.Pool.Name) })
	for _, i := range s.Instances {
		if !pooled[i.UID] {
			s.observeUnpooled(i, byInstance[i.UID])
		}
	}
	for _, l := range slices.SortedFunc(slices.Values(s.Selecting), compareLeaseAges) {
		s.enterSelecting(l)
	}
	slices.SortFunc(s.order, compareEntries)
	for _, e := range s.order {
		end, hasCluster := s.room.runEnds[runOf(e.Lease)]
		if hasCluster {
			e.runEnds = end
			s.ofRuns = append(s.ofRuns, e)
		}
	}
	for _, q := range s.pools {
		s.bookSupply(q)
	}
}

// observeUnpooled counts an instance of no offer. One that waits ranks as a lease of priority 0 for a pool of its own.
func (s *scheduler) observeUnpooled(i *v1alpha1.ClusterInstance, l *v1alpha1.ClusterLease) {
	switch {
	case isLeaving(i, s.now):
		s.room.countLeaving(i)
	case isLeased(i, l):
		s.room.countLeased(i, l, nil)
	case isLive(i) && s.queued(i):
		q := &poolQueue{PoolOffer: PoolOffer{Pool: &v1alpha1.ClusterPool{}}, size: instanceAmount(i), open: 1, queued: []*v1alpha1.ClusterInstance{i}}
		s.standalone = append(s.standalone, q)
		s.enter(&v1alpha1.ClusterLease{Name: i.Name, CreationTimestamp: i.CreationTimestamp}, []*poolQueue{q}, q)
	default:
		s.room.countPermanent(i)
	}
}

// isStandalone recognizes the lease that stands for a standalone instance.
func isStandalone(l *v1alpha1.ClusterLease) bool { return l.Namespace == "" }

// enter ranks a lease by the highest priority that one of its pools grants.
func (s *scheduler) enter(l *v1alpha1.ClusterLease, pools []*poolQueue, current *poolQueue) {
	e := &entry{WaitingLease: WaitingLease{Lease: l}.InRun(s.byRun[runOf(l)]), pools: pools, current: current}
	for _, q := range pools {
		e.Priority = max(e.Priority, EffectivePriority(l, q.Pool))
		if e.Priority == l.Spec.Priority {
			break
		}
	}
	if current != nil {
		member := e.WaitingLease
		member.Priority = EffectivePriority(l, current.Pool)
		current.members = append(current.members, member)
	}
	s.order = append(s.order, e)
}

func (s *scheduler) enterSelecting(l *v1alpha1.ClusterLease) {
	pools, valid := s.matching(l)
	if !valid || WaitedTooLong(l, nil, s.now) {
		return // the lease controller ends it
	}
	refuse := func(reason v1alpha1.Reason, message string) {
		s.plan.Placements = append(s.plan.Placements, Placement{Lease: l, Wait: Wait{Reason: reason, Message: message}})
	}
	n := slices.IndexFunc(pools, func(q *poolQueue) bool { return q.Pool.Name == l.PoolName() })
	switch {
	case len(pools) == 0:
		refuse(v1alpha1.ReasonNoMatchingPool, noMatch(l, s.allowed(l)))
	case s.AccessMissing[l.Namespace] != "":
		refuse(v1alpha1.ReasonAccessMissing, s.AccessMissing[l.Namespace])
	case n < 0:
		s.enter(l, pools, nil)
	case !WaitedTooLong(l, pools[n].Pool.Spec.Lease, s.now):
		s.enter(l, pools, pools[n])
	}
}

func (s *scheduler) allowed(l *v1alpha1.ClusterLease) []*poolQueue {
	return slices.DeleteFunc(slices.Clone(s.pools), func(q *poolQueue) bool {
		return !NamespaceAllowed(q.Pool, l.Namespace, s.NamespaceLabels[l.Namespace]).OK
	})
}

// matching compiles each distinct selector only once, because that is the costliest part of a lease's entry.
func (s *scheduler) matching(l *v1alpha1.ClusterLease) (pools []*poolQueue, valid bool) {
	key := fmt.Sprintf("%s %q", l.Namespace, *l.Spec.PoolSelector)
	pools, known := s.matches[key]
	if !known {
		selector, err := poolselector.Compile(l.Spec.PoolSelector)
		if err != nil {
			return nil, false
		}
		pools = slices.DeleteFunc(s.allowed(l), func(q *poolQueue) bool { return !selector.Matches(q.labels) })
		s.matches[key] = pools
	}
	return pools, true
}

func (s *scheduler) decide(e *entry) {
	o := s.best(e)
	priority := EffectivePriority(e.Lease, o.pool.Pool)
	if priority < e.Priority && !e.passing {
		s.postpone(e, priority)
		return
	}
	e.decided = true
	if o.shortage != "" && s.letRunsPass(o) {
		o = s.best(e)
	}
	s.apply(e, o)
}

// postpone moves a lease to the place that it has in a pool which grants it less priority.
func (s *scheduler) postpone(e *entry, priority int32) {
	n := slices.Index(s.order, e)
	s.order[n], e.Priority = &entry{decided: true}, priority
	after, _ := slices.BinarySearchFunc(s.order[n+1:], e, compareEntries)
	s.order = slices.Insert(s.order, n+1+after, e)
}

// letRunsPass decides the next leases of the runs whose clusters a lease waits for, although it is ahead of them.
// Its reservation would otherwise keep those runs from ending. It reports whether there were any.
func (s *scheduler) letRunsPass(o option) (passed bool) {
	if len(s.ofRuns) == 0 || !s.room.canReserve(o.request) {
		return false
	}
	start, _ := s.room.estimate(o.request)
	awaited := func(e *entry) bool { return e.runEnds <= start }
	pass := func() {
		for _, e := range s.ofRuns {
			if awaited(e) && !e.decided {
				e.passing, passed = true, true
				s.decide(e)
			}
		}
	}
	pass()
	// A run that cannot go on may itself be waiting for any other.
	if slices.ContainsFunc(s.ofRuns, func(e *entry) bool { return awaited(e) && !e.served }) {
		start = unawaited
		pass()
	}
	return passed
}

// apply takes what an option uses from its pool and from the room.
func (s *scheduler) apply(e *entry, o option) {
	l, q := e.Lease, o.pool
	result := leaseOutcome{standing: unserved}
	switch {
	case o.instance != nil:
		s.takeInstance(q, o)
		result.standing = servedSoon
		if o.prospect == hasSpare {
			result.standing = servedNow
		}
	case o.shortage != "":
		result.shortage, result.ahead = o.shortage, s.room.reserve(o.request)
		q.shortages = append(q.shortages, o.shortage)
		s.lookAt(s.now.Add(budgetPause))
	case o.starts:
		s.startInstance(q, o)
		result.standing = servedSoon
	}
	e.served = result.standing != unserved
	if e.current != nil {
		e.current.decided++
	}
	if !o.overLimit {
		q.count(l)
	}
	if isStandalone(l) {
		return
	}
	if s.Budget.Exists() {
		s.plan.outcomes[l.UID] = result
	}
	placement := Placement{Lease: l, Pool: q.Pool, Spare: o.prospect == hasSpare}
	if q != e.current && !placement.Spare {
		placement.Wait = s.plan.WaitFor(q.Pool, l, q.placed, q.length())
		if o.overLimit {
			placement.Wait = WaitForNamespace(q.Pool, e.WaitingLease)
		}
	}
	s.plan.Placements = append(s.plan.Placements, placement)
}

// lookAt reports whether a time is yet to come, and notes it.
func (s *scheduler) lookAt(t time.Time) bool {
	left := t.Sub(s.now)
	if left > 0 {
		s.plan.LookAgain = min(left, cmp.Or(s.plan.LookAgain, left))
	}
	return left > 0
}
