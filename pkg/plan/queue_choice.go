package plan

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// refusalDelay is how long a lease stays with a pool whose request was refused. The pool reports
// that only while it has demand, so the lease would otherwise alternate between two such pools.
const refusalDelay = 15 * time.Second

// prospect is what a lease can expect from a pool. Lower is better.
type prospect int

const (
	hasSpare    prospect = iota
	hasComing            // an instance is being provisioned
	hasRoom              // one can start now
	evicts               // likewise, in the room of spares
	startsLater          // after others of the pool are Ready or deleted
	mayWork              // an instance is blocked, or the open breaker allows one attempt
	displaces            // a later lease would lose its slot
	lacksRoom            // in the budget
	isFull               // by maxSize, hosts or maxPerNamespace
	isStopped            // paused, not allowed to provision, failing, or too large for the budget
	isTooLate            // the pool's maxPending has passed, which ends the lease
)

// option is what a lease would get from one pool.
type option struct {
	request
	pool     *poolQueue
	prospect prospect
	// The lease gets an instance that exists, or starts one, or has a shortage of room, or none of these.
	instance *unclaimed
	starts   bool
	shortage string
	// overLimit is set by maxPerNamespace. contested is set if a later lease is waiting for the instance.
	overLimit, contested bool
}

// best keeps a lease with its pool until another is better. A pool that can start its cluster now yields only to a spare.
func (s *scheduler) best(e *entry) option {
	var best option
	if e.current != nil {
		best = s.option(e, e.current)
	}
	present := best
	for _, q := range e.pools {
		if best.pool != nil && s.isIdeal(best) {
			break
		}
		if q == e.current {
			continue
		}
		o := s.option(e, q)
		if best.pool == nil || s.compareOptions(o, best) < 0 {
			best = o
		}
	}
	if present.pool == nil {
		return best
	}
	settled := present
	if settled.prospect == hasRoom {
		settled.prospect = hasComing
	}
	if compareProspects(best, settled) < 0 {
		return best
	}
	return present
}

// isIdeal saves the comparison of many equal pools.
func (s *scheduler) isIdeal(o option) bool {
	uncontested := o.prospect == hasSpare && !o.contested
	return uncontested && o.cut() == 0 && !s.Budget.Exists()
}

// compareProspects prefers a pool that works, then one that grants the TTL, and only then one that is quick.
func compareProspects(a, b option) int {
	return cmp.Or(
		compareBool(a.prospect >= isStopped, b.prospect >= isStopped),
		compareBool(a.cutsTTL(), b.cutsTTL()),
		cmp.Compare(a.prospect, b.prospect),
	)
}

// compareOptions leaves equal pools in the order of their names.
func (s *scheduler) compareOptions(a, b option) int {
	order := cmp.Or(compareProspects(a, b), cmp.Compare(a.cut(), b.cut()), compareBool(a.contested, b.contested))
	if a.prospect != hasSpare {
		order = cmp.Or(order, compareBool(a.pool.Pool.Status.ConsecutiveFailures > 0, b.pool.Pool.Status.ConsecutiveFailures > 0))
	}
	switch {
	case a.prospect == startsLater:
		order = cmp.Or(order, cmp.Compare(a.from, b.from))
	case a.prospect >= isFull:
		order = cmp.Or(order, compareBool(a.pool.Pool.Spec.Paused, b.pool.Pool.Spec.Paused), cmp.Compare(a.pool.length(), b.pool.length()))
	}
	return cmp.Or(order, cmp.Compare(s.Budget.share(a.size), s.Budget.share(b.size)))
}

func (o option) cutsTTL() bool { return !grantsTTL(o.lease, o.pool.Pool) }

func grantsTTL(l *v1alpha1.ClusterLease, pool *v1alpha1.ClusterPool) bool {
	return l.Spec.TTL == nil || lengthOf(EffectiveTTL(l, pool.Spec.Lease)) >= lengthOf(l.Spec.TTL)
}

// cut is how much less the pool grants than the lease's TTL and hold.
func (o option) cut() (cut time.Duration) {
	ttl, hold := o.lease.Spec.TTL, o.lease.Spec.HoldOnFailure
	if ttl != nil {
		cut = max(lengthOf(ttl)-lengthOf(EffectiveTTL(o.lease, o.pool.Pool.Spec.Lease)), 0)
	}
	if hold != nil {
		cut += lengthOf(hold) - grantedHold(o.lease, o.pool.Pool)
	}
	return cut
}

func (s *scheduler) option(e *entry, q *poolQueue) option {
	l, member := e.Lease, q == e.current
	o := option{pool: q, prospect: isFull, request: request{lease: l, size: q.size, term: termOf(l, q.Pool), provisioning: q.provisioning}}
	o.next = e.first != nil
	limit := PendingLimit(l, q.Pool.Spec.Lease)
	if limit > 0 {
		o.patience = l.CreationTimestamp.Add(limit).Sub(s.now)
		if o.patience <= 0 {
			return option{pool: q, prospect: isTooLate, request: o.request}
		}
	}
	// A lease with a selector that waits for another pool does not count on the instances that this pool's own leases
	// have asked for. If two of those leases are behind it and two instances are provisioning, it needs a third.
	// A Ready spare, however, goes to the first lease in the queue.
	later := 0
	if !member {
		later = q.undecided()
	}
	o.overLimit = q.atLimit(l.Namespace)
	if !o.overLimit {
		s.findInstance(&o, later)
	}
	if !o.overLimit && o.instance == nil {
		s.findRoom(&o, max(later-len(q.supply), 0))
	}
	refused := q.refused && !(member && s.justRefused(q.Pool))
	switch {
	case o.prospect == hasSpare:
	case q.stopped, refused:
		o.prospect = isStopped
	case q.doubtful:
		o.prospect = max(o.prospect, mayWork)
	}
	return o
}

func (s *scheduler) findInstance(o *option, later int) {
	q := o.pool
	n := slices.IndexFunc(q.supply, func(u *unclaimed) bool {
		return Accepts(o.lease, u.ClusterInstance, q.Hash) && s.room.mayTake(u, o.term)
	})
	switch {
	case n < 0:
	case q.supply[n].ready == 0:
		o.instance, o.prospect = q.supply[n], hasSpare
		o.contested = n+later >= len(q.supply) || q.supply[n+later].ready > 0
	case n+later < len(q.supply):
		o.instance, o.prospect = q.supply[n], hasComing
	}
}

// findRoom judges a new instance. others is how many the pool's later members need.
func (s *scheduler) findRoom(o *option, others int) {
	q := o.pool
	if q.open == 0 {
		return
	}
	o.from = q.startAfter(0)
	shortage := s.room.shortage(o.request)
	switch {
	case shortage != "" && !s.room.isPossible(o.size):
		o.prospect = isStopped
	case shortage != "" && len(q.shortages) >= q.open:
		return // earlier leases wait for the room of all open slots
	case shortage != "":
		o.prospect = lacksRoom
	case others >= q.open:
		o.prospect = displaces
	case q.startAfter(others) > 0, others >= q.open-q.freeing:
		o.prospect = startsLater
	case s.room.needsSpares(o.size):
		o.prospect = evicts
	default:
		o.prospect = hasRoom
	}
	creates := !q.stopped && !q.refused
	if creates || len(q.shortages) < len(q.queued) {
		o.starts, o.shortage = shortage == "", shortage
	}
}

func (s *scheduler) justRefused(pool *v1alpha1.ClusterPool) bool {
	c := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningAllowed)
	recent := c.Reason == string(v1alpha1.ReasonRequestRefused) && c.LastTransitionTime.Sub(s.now) < refusalDelay
	return recent && s.lookAt(c.LastTransitionTime.Add(refusalDelay))
}
