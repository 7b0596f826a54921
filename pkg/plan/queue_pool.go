package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// usualProvisioning is the estimate for a pool in which no instance has become Ready.
	usualProvisioning = 10 * time.Minute
	// defaultMaxConcurrent is the API's default.
	defaultMaxConcurrent = 3
)

// poolQueue is what a pool has left after the leases that are decided so far.
type poolQueue struct {
	PoolOffer
	labels       labels.Set
	size         amount
	provisioning time.Duration
	// stopped: it creates no instance now. refused: because of a condition that may pass. doubtful: its instances may fail.
	stopped, refused, doubtful bool

	// supply has the instances that leases can get, the most advanced first. unusable has the other unclaimed ones that have started.
	supply, unusable []*unclaimed
	// queued wait for the budget, the oldest first.
	queued []*v1alpha1.ClusterInstance
	// open is how many instances can start, with the queued ones. The last freeing of them wait for a deletion.
	open, freeing int
	// starting counts the instances that are being provisioned, or will be. covered counts all that the budget covers.
	starting, covered int
	// shortages says for each lease that has a slot why it has no room.
	shortages []string

	// members wait for the pool, by their spec or status. decided counts those that are decided.
	members []WaitingLease
	decided int
	// placed counts the leases that the pool has got so far, and byNamespace those of each namespace.
	placed      int
	byNamespace map[string]int
}

// unclaimed is an instance that no lease has yet.
type unclaimed struct {
	*v1alpha1.ClusterInstance
	pool *poolQueue
	// ready is when it is expected to be Ready; zero for a spare.
	ready time.Duration
	// booked is how long it is expected to stay after that; zero if it can be deleted for room.
	booked time.Duration
}

func (s *scheduler) newPoolQueue(offer PoolOffer, byInstance map[types.UID]*v1alpha1.ClusterLease) *poolQueue {
	pool := offer.Pool
	q := &poolQueue{PoolOffer: offer, labels: PoolLabels(pool), size: amountOf(pool.Spec.Type, &pool.Spec.Template), provisioning: provisioningTime(offer)}
	lacksHosts := conditionReason(pool, v1alpha1.ConditionCapacityAvailable) == v1alpha1.ReasonWaitingForHosts
	spares := map[*v1alpha1.ClusterInstance]bool{}
	for _, i := range offer.Spares {
		spares[i] = true
	}
	free := int(pool.Spec.MaxSize)
	for _, i := range offer.Instances {
		free--
		u := &unclaimed{ClusterInstance: i, pool: q}
		switch {
		case !belongsTo(i, pool):
		case isLeaving(i, s.now) && i.DeletionTimestamp != nil:
			s.room.countLeaving(i)
			q.freeing++
		case i.DeletionTimestamp != nil:
			s.room.countPermanent(i)
		case i.IsKept():
			q.unusable = append(q.unusable, u)
			q.freeing++ // a lease prefers any slot that is free now
		case i.IsFailed():
			s.observeFailed(u)
			free++ // the pool deletes it when it needs the slot
		case isLeased(i, byInstance[i.UID]):
			s.room.countLeased(i, byInstance[i.UID], pool)
		case spares[i]:
			q.supply = append(q.supply, u)
		case s.queued(i):
			q.queued = append(q.queued, i)
		case i.Status.ReadyTime != nil, lacksHosts && i.Status.ReadyReason() == v1alpha1.ReasonWaitingForHosts:
			q.unusable = append(q.unusable, u)
		default:
			u.ready = max(q.provisioning-s.now.Sub(startOf(i, s.now)), time.Minute)
			q.supply = append(q.supply, u)
			q.starting++
		}
		if belongsTo(i, pool) && isLive(i) && usesBudget(i) {
			q.covered++
		}
	}
	slices.SortFunc(q.queued, compareAges)
	slices.SortFunc(q.supply, compareAdvance)
	q.open = max(free+q.freeing, 0) + len(q.queued)
	if lacksHosts {
		q.open = 0
	}
	s.observeHealth(q)
	return q
}

// observeFailed offers the room of a failed cluster that nothing else deletes.
func (s *scheduler) observeFailed(u *unclaimed) {
	switch {
	case isLeaving(u.ClusterInstance, s.now), u.Spec.ClaimRef != nil:
		s.room.countLeaving(u.ClusterInstance)
	case isCleanedUp(u.ClusterInstance):
		u.pool.unusable = append(u.pool.unusable, u)
	default:
		s.room.countPermanent(u.ClusterInstance)
	}
}

func (s *scheduler) observeHealth(q *poolQueue) {
	pool := q.Pool
	health := conditionReason(pool, v1alpha1.ConditionProvisioningHealthy)
	pausing := pool.Status.NextAttemptTime != nil && s.lookAt(pool.Status.NextAttemptTime.Time)
	failing := pausing || health == v1alpha1.ReasonWaitingForHosts
	q.stopped = failing || pool.Spec.Paused || pool.DeletionTimestamp != nil
	q.refused = conditionFalse(pool, v1alpha1.ConditionProvisioningAllowed)
	q.doubtful = conditionFalse(pool, v1alpha1.ConditionProvisioningHealthy)
	if health == v1alpha1.ReasonBreakerOpen { // one attempt at a time
		q.open = min(q.open, max(1-q.starting, len(q.queued)))
	}
	if s.countBlocked(q) >= q.maxConcurrent() { // no room is kept for instances that it cannot create
		q.open = min(q.open, len(q.queued))
	}
}

// countBlocked counts a pool's new instances that need the budget, but wait for something else.
func (s *scheduler) countBlocked(q *poolQueue) (blocked int) {
	for _, u := range q.supply {
		if u.ready == 0 || !s.Budget.Applies(u.ClusterInstance) {
			continue
		}
		if !usesBudget(u.ClusterInstance) || InstanceBlockage(u.ClusterInstance, nil) != "" {
			blocked++
		}
	}
	return blocked
}

// provisioningTime is the longest that one of a pool's instances has taken.
func provisioningTime(offer PoolOffer) (longest time.Duration) {
	for _, i := range offer.Instances {
		ready := i.Status.ReadyTime
		if ready != nil {
			longest = max(longest, ready.Sub(startOf(i, ready.Time)))
		}
	}
	return cmp.Or(longest, usualProvisioning)
}

// startOf is when an instance's provisioning run started, or else the given time.
func startOf(i *v1alpha1.ClusterInstance, otherwise time.Time) time.Time {
	run := i.Status.Run
	if run != nil && run.StartedAt != nil {
		return run.StartedAt.Time
	}
	return otherwise
}

// queued reports whether only the budget keeps an instance from starting, as far as is known.
func (s *scheduler) queued(i *v1alpha1.ClusterInstance) bool {
	fresh := len(i.Status.Conditions) == 0 && s.now.Sub(i.CreationTimestamp.Time) < statusGrace
	asks := i.UID == s.Asking && s.Asking != ""
	waits := fresh || asks || i.Status.ReadyReason() == v1alpha1.ReasonWaitingForBudget
	return waits && !usesBudget(i)
}

// bookSupply counts a pool's unclaimed instances, and keeps one for each of its members: a cluster that a lease awaits is not deleted for another.
// It books the shortest terms. A lease with a longer one gets an instance only if that delays nobody, and else one of those leases does.
func (s *scheduler) bookSupply(q *poolQueue) {
	if !s.Budget.Exists() {
		return
	}
	awaiting, _ := WithinNamespaceLimit(q.namespaceLimit(), q.Leased, slices.Clone(q.members))
	slices.SortFunc(awaiting, func(a, b WaitingLease) int {
		return cmp.Or(cmp.Compare(termOf(a.Lease, q.Pool), termOf(b.Lease, q.Pool)), compareLeases(a, b))
	})
	for _, u := range q.supply {
		n := slices.IndexFunc(awaiting, func(w WaitingLease) bool { return Accepts(w.Lease, u.ClusterInstance, q.Hash) })
		if n >= 0 {
			u.booked = max(termOf(awaiting[n].Lease, q.Pool), time.Minute)
			awaiting = slices.Delete(awaiting, n, n+1)
		}
	}
	for _, u := range slices.Concat(q.supply, q.unusable) {
		switch {
		case u.booked > 0:
			s.room.countSpare(u.ClusterInstance)
			s.room.book(usedBy(u.ClusterInstance), 0, u.ready, u.booked)
			if q.Pool.Spec.Paused { // or a selector's move to this pool would make another look possible, and move it back
				s.room.permanent = s.room.permanent.plus(usedBy(u.ClusterInstance))
			}
		case q.Pool.Spec.Paused && !u.IsFailed():
			u.booked = never
			s.room.countPermanent(u.ClusterInstance)
		default:
			s.room.countSpare(u.ClusterInstance)
		}
	}
}

// takeInstance gives a lease an instance that exists.
func (s *scheduler) takeInstance(q *poolQueue, o option) {
	u := o.instance
	n := slices.Index(q.supply, u)
	copy(q.supply[1:], q.supply[:n]) // n is nearly always 0
	q.supply = q.supply[1:]
	if u.booked == 0 {
		s.room.book(usedBy(u.ClusterInstance), 0, u.ready, o.term)
	} else {
		s.room.prolong(usedBy(u.ClusterInstance), u.ready, u.booked, o.term)
	}
}

// startInstance gives a lease a slot and room.
func (s *scheduler) startInstance(q *poolQueue, o option) {
	var waiting *v1alpha1.ClusterInstance
	if len(q.queued) > 0 {
		waiting, q.queued = q.queued[0], q.queued[1:]
	}
	s.room.admit(o.request, waiting)
	q.open--
	q.starting++
	q.covered++
}

// startAfter is when the pool can start an instance, if it has to start some others first.
func (q *poolQueue) startAfter(others int) time.Duration {
	if others < len(q.queued) {
		return 0
	}
	rounds := (q.starting + others) / q.maxConcurrent()
	return time.Duration(rounds) * q.provisioning
}

func (q *poolQueue) maxConcurrent() int {
	return int(cmp.Or(q.Pool.Spec.MaxConcurrent, defaultMaxConcurrent))
}

// undecided counts the members that come after the present lease.
func (q *poolQueue) undecided() int { return len(q.members) - q.decided }

func (q *poolQueue) length() int { return q.placed + q.undecided() }

func (q *poolQueue) count(l *v1alpha1.ClusterLease) {
	q.placed++
	if q.byNamespace == nil {
		q.byNamespace = map[string]int{}
	}
	q.byNamespace[l.Namespace]++
}

func (q *poolQueue) namespaceLimit() int32 {
	if q.Pool.Spec.Lease == nil {
		return 0
	}
	return q.Pool.Spec.Lease.MaxPerNamespace
}

func (q *poolQueue) atLimit(namespace string) bool {
	limit := int(q.namespaceLimit())
	return limit > 0 && q.Leased[namespace]+q.byNamespace[namespace] >= limit
}

// compareAdvance puts the instance first that is nearest to serving a lease.
func compareAdvance(a, b *unclaimed) int {
	return cmp.Or(
		compareBool(a.ready > 0, b.ready > 0),
		compareBool(b.IsReady(), a.IsReady()),
		compareBool(usesBudget(b.ClusterInstance), usesBudget(a.ClusterInstance)),
		compareAges(a.ClusterInstance, b.ClusterInstance),
	)
}

func compareAges(a, b *v1alpha1.ClusterInstance) int {
	return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
}
