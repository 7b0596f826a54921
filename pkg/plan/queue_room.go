package plan

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// maxReservations bounds the cost of a long queue. Later leases reserve room when they have moved up.
	maxReservations = 64
	// unawaited is the expiry of a cluster that uses none of the budget. No estimated start is so late.
	unawaited = never + 1
)

// request is a new instance for a lease.
type request struct {
	lease *v1alpha1.ClusterLease
	size  amount
	// from is when its pool can start it.
	from time.Duration
	// provisioning and term are how long the instance takes, and how long the lease may then keep it.
	provisioning, term time.Duration
	// patience is the time until its acquire timeout; zero if it has none.
	patience time.Duration
	// next is set for the next lease of a run.
	next bool
}

func (r request) until() time.Duration { return after(r.from+r.provisioning, r.term) }

// leaseAt is a lease with the expected time of its start or end.
type leaseAt struct {
	lease *v1alpha1.ClusterLease
	at    time.Duration
}

// room is a budget, and what the instances and the leases that are decided so far take of it.
type room struct {
	budget Budget
	now    time.Time

	// Each of these totals is part of the one before. staying omits what is being deleted, and permanent also spares and what a release ends.
	used, staying, permanent amount
	// unconfirmed is the part of used that has not started, and may still withdraw.
	unconfirmed amount
	// admitted is what leases start now, and wanted what all leases need.
	admitted, wanted amount

	// promised has the clusters that leases have or may start, as if none of them ever ended. It says what fits now.
	// certain and hopeful also have the ends of those clusters, and the reservations. They say who would be delayed.
	// They differ for a lease without a TTL: in certain it never ends, and in hopeful it ends at once.
	// hopeful applies only during a turn.
	promised, certain, hopeful *timeline
	reservations, ends         []leaseAt
	// runEnds has the first expiry among each run's clusters.
	runEnds map[runID]time.Duration
	// runSizes has what the clusters of each run use that have no TTL.
	runSizes map[runID]amount
	// cycle is the longest that a lease with a reservation has. All reservations share its turns.
	// If each had its own, there might be no time at which all of them let other leases start.
	cycle time.Duration

	// waits says why an admitted instance cannot start yet. lacking is what spares must give up for those, and needy is the first of them.
	waits   map[types.UID]string
	lacking amount
	needy   string

	messages map[shortfall]string
}

func newRoom(b Budget, now time.Time) *room {
	return &room{budget: b, now: now, promised: newTimeline(b), certain: newTimeline(b), hopeful: newTimeline(b),
		runEnds: map[runID]time.Duration{}, runSizes: map[runID]amount{}, waits: map[types.UID]string{},
		messages: map[shortfall]string{}}
}

func (r *room) countLeaving(i *v1alpha1.ClusterInstance) { r.used = r.used.plus(usedBy(i)) }

func (r *room) countSpare(i *v1alpha1.ClusterInstance) {
	r.used, r.staying = r.used.plus(usedBy(i)), r.staying.plus(usedBy(i))
	if !hasStarted(i) {
		r.unconfirmed = r.unconfirmed.plus(usedBy(i))
	}
}

func (r *room) countPermanent(i *v1alpha1.ClusterInstance) {
	r.countSpare(i)
	r.permanent = r.permanent.plus(usedBy(i))
	for _, t := range []*timeline{r.promised, r.certain, r.hopeful} {
		t.add(usedBy(i), 0, never)
	}
}

// countLeased takes nil for a lease that the cache lacks, and for a pool that is gone.
func (r *room) countLeased(i *v1alpha1.ClusterInstance, l *v1alpha1.ClusterLease, pool *v1alpha1.ClusterPool) {
	if !r.budget.Applies(i) {
		if l != nil && r.budget.Exists() {
			r.countRun(l, unawaited)
		}
		return
	}
	r.countSpare(i)
	if l == nil {
		r.book(usedBy(i), 0, 0, never)
		return
	}
	expiry := lengthOf(l.Status.EffectiveTTL)
	if l.Status.ExpiresAt != nil {
		expiry = min(l.Status.ExpiresAt.Sub(r.now), never)
	}
	end := expiry
	if pool != nil && !l.Held() { // a hold may follow
		end += termOf(l, pool) - lengthOf(EffectiveTTL(l, pool.Spec.Lease))
	}
	end = after(0, max(end, time.Minute))
	r.book(usedBy(i), 0, 0, end)
	r.ends = append(r.ends, leaseAt{l, end})
	r.countRun(l, expiry)
	if hasRun(l) && expiry == never {
		r.runSizes[runOf(l)] = r.runSizes[runOf(l)].plus(usedBy(i))
	}
}

func (r *room) countRun(l *v1alpha1.ClusterLease, expiry time.Duration) {
	first, known := r.runEnds[runOf(l)]
	isFirst := !known || expiry < first
	if hasRun(l) && isFirst {
		r.runEnds[runOf(l)] = expiry
	}
}

// hopedEnd is the end of a term in the timeline hopeful.
func hopedEnd(ready, term time.Duration) time.Duration {
	if term == never {
		term = time.Minute
	}
	return after(ready, term)
}

// book adds a cluster that a lease has or will get.
func (r *room) book(size amount, from, ready, term time.Duration) {
	r.promised.add(size, from, never)
	r.certain.add(size, from, after(ready, term))
	r.hopeful.add(size, from, hopedEnd(ready, term))
}

// prolong changes a booking for a longer term.
func (r *room) prolong(size amount, ready, booked, term time.Duration) {
	r.certain.add(size, after(ready, booked), after(ready, term))
	r.hopeful.add(size, hopedEnd(ready, booked), hopedEnd(ready, term))
}

// mayTake reports whether the leases so far can do without the room of an instance that exists, for so long.
func (r *room) mayTake(u *unclaimed, term time.Duration) bool {
	size := usedBy(u.ClusterInstance)
	if u.booked == 0 {
		return r.promised.fits(size, 0, after(u.ready, term))
	}
	return term <= u.booked || !r.delays(size, after(u.ready, u.booked), after(u.ready, term))
}

// delays reports whether a cluster would take room that is reserved. One without a known end counts only during a turn, and for that long.
func (r *room) delays(size amount, from, until time.Duration) bool {
	if len(r.reservations) == 0 {
		return false
	}
	turn := turnAt(r.now, r.cycle)
	if until == never && turn == 0 {
		return false
	}
	if until == never {
		until = after(from, turn)
	}
	return !r.certain.fits(size, from, until) || (turn > 0 && !r.hopeful.fits(size, from, until))
}

func (r *room) isPossible(size amount) bool { return r.budget.fits(r.permanent, size) }

func (r *room) needsSpares(size amount) bool { return !r.budget.fits(r.staying.plus(r.admitted), size) }

// shortage says why a request may not start; empty if it may.
func (r *room) shortage(req request) string {
	if !r.budget.Exists() {
		return ""
	}
	if !r.isPossible(req.size) {
		return r.explain(r.permanent, req.size,
			"the spares of paused pools, standalone instances or stuck deletions use it, and no release helps: ask the pools' owner to delete them or to raise the quota")
	}
	n := r.promised.conflict(req.size, req.from, req.until())
	if n >= 0 {
		return r.explain(r.promised.steps[n].taken, req.size, raiseBudget)
	}
	if r.delays(req.size, req.from, req.until()) {
		return r.explain(r.budget.limits, req.size, "what is free is reserved for an earlier lease, which only a lease with a shorter TTL can pass")
	}
	return ""
}

// shortfall has the arguments of Budget.shortage.
type shortfall struct {
	taken, size amount
	advice      string
}

// explain formats each message once, because most leases of a long queue get the same one.
func (r *room) explain(taken, size amount, advice string) string {
	key := shortfall{taken, size, advice}
	message, known := r.messages[key]
	if !known {
		message = r.budget.shortage(taken, size, advice)
		r.messages[key] = message
	}
	return message
}

// admit starts a request, now or when its pool can. i is its instance, or nil if the pool has yet to create that.
func (r *room) admit(req request, i *v1alpha1.ClusterInstance) {
	r.book(req.size, req.from, req.from+req.provisioning, req.term)
	r.wanted = r.wanted.plus(req.size)
	if req.from > 0 {
		return
	}
	wait := r.budget.shortage(r.used.plus(r.admitted), req.size, "waiting for other instances to be deleted")
	r.admitted = r.admitted.plus(req.size)
	if i == nil || wait == "" {
		return
	}
	r.waits[i.UID] = wait
	// Before it reports this wait, an instance may still turn out to be blocked by something else.
	excess := r.budget.excess(r.staying.plus(r.admitted), req.size)
	if i.Status.ReadyReason() == v1alpha1.ReasonWaitingForBudget && excess != (amount{}) {
		r.lacking, r.needy = r.lacking.atLeast(excess), cmp.Or(r.needy, i.Name)
	}
}

func (r *room) canReserve(req request) bool {
	return len(r.reservations) < maxReservations && r.isPossible(req.size)
}

// hopedSize is what a request needs in the timeline hopeful. That timeline assumes that all leases without a TTL
// end at once, but those of the request's own run do not end before it is served. So a request for 4 cores whose run
// has 8 without a TTL needs 12.
func (r *room) hopedSize(req request) amount { return req.size.plus(r.runSizes[runOf(req.lease)]) }

// estimate returns when a request can start at the latest, and when it could if unknown ends came at once.
func (r *room) estimate(req request) (certain, hoped time.Duration) {
	length := req.provisioning + req.term
	if req.term == never {
		length = firstTurn
	}
	hoped = r.hopeful.earliest(r.hopedSize(req), req.from, length)
	if turnAt(r.now, r.cycle) == 0 {
		return r.certain.earliest(req.size, req.from, length), hoped
	}
	return r.certain.earliest(req.size, hoped, length), hoped
}

// reserve keeps room for a request that may not start, and says what is ahead of it.
func (r *room) reserve(req request) (ahead string) {
	if !r.isPossible(req.size) {
		return ""
	}
	r.wanted = r.wanted.plus(req.size)
	fitsNow := r.promised.fits(req.size, req.from, req.until())
	waited := r.now.Sub(req.lease.CreationTimestamp.Time)
	if req.next { // new runs must not take the room that a deadlock frees, if this lease needs more than that
		waited = max(waited, overtakenFor)
	}
	r.cycle = max(r.cycle, cycleFor(waited, req.patience))
	if fitsNow {
		first := slices.IndexFunc(r.reservations, func(earlier leaseAt) bool { return earlier.at < req.until() })
		ahead = "room is reserved for " + nameFor(req.lease, r.reservations[max(first, 0)].lease)
	} else if len(r.reservations) > 0 {
		ahead = "the first that waits for the budget is " + nameFor(req.lease, r.reservations[0].lease)
	}
	if !r.canReserve(req) {
		return ahead
	}
	certain, hoped := r.estimate(req)
	r.reservations = append(r.reservations, leaseAt{req.lease, hoped})
	r.hopeful.add(r.hopedSize(req), hoped, hopedEnd(hoped+req.provisioning, req.term))
	// A lease that would time out first can only hope for an early release, which is an unknown end.
	if req.patience == 0 || certain < req.patience {
		r.certain.add(req.size, certain, after(certain+req.provisioning, req.term))
	}
	if fitsNow {
		return ahead
	}
	return joinClauses(ahead, r.awaitedEnd(req.lease, certain))
}
