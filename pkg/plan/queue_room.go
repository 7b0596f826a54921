package plan

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// overtakenFor is how long a lease that does not fit waits before its first turn.
	overtakenFor = 5 * time.Minute
	// The first turn ends with the Task's default acquire timeout. Each further turn is twice as long, up to longestTurn.
	firstTurn, longestTurn = 45 * time.Minute, 6 * time.Hour
	// maxReservations bounds the cost of a long queue. Later leases reserve room when they have moved up.
	maxReservations = 64
	// unawaited is the expiry of a cluster that uses none of the budget. No estimated start is so late.
	unawaited = never + 1
)

// turnAt returns the length of the turn in which room is held back although an end is unknown, for a lease that has waited so long.
// It is zero between two turns, for a third of the earlier one.
func turnAt(waited time.Duration) time.Duration {
	left, turn := waited-overtakenFor, firstTurn
	for ; left >= turn*4/3 && turn < longestTurn; turn *= 2 {
		left -= turn * 4 / 3
	}
	if left < 0 || left%(turn*4/3) >= turn {
		return 0
	}
	return turn
}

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

	// promised has the clusters that leases have or may start, as if none ended. The other two have their ends, and the reservations.
	// An unknown end never comes in certain, and comes at once in hopeful, which applies only during a turn.
	promised, certain, hopeful *timeline
	reservations, ends         []leaseAt
	// runEnds has the first expiry among each run's clusters.
	runEnds map[runID]time.Duration
	// waited is the age of the oldest lease since the first that does not fit. All reservations share its turns, or one of them might always have a turn.
	waited time.Duration

	// waits says why an admitted instance cannot start yet. lacking is what spares must give up for those, and needy is the first of them.
	waits   map[types.UID]string
	lacking amount
	needy   string
}

func newRoom(b Budget, now time.Time) *room {
	return &room{budget: b, now: now, promised: newTimeline(b), certain: newTimeline(b), hopeful: newTimeline(b),
		runEnds: map[runID]time.Duration{}, waits: map[types.UID]string{}}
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
}

func (r *room) countRun(l *v1alpha1.ClusterLease, expiry time.Duration) {
	if first, known := r.runEnds[runOf(l)]; l.Spec.HolderRef != nil && (!known || expiry < first) {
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
	turn := turnAt(r.waited)
	if until == never && turn == 0 {
		return false
	}
	if until == never {
		until = after(from, turn)
	}
	return !r.certain.fits(size, from, until) || (turn > 0 && !r.hopeful.fits(size, from, until))
}

func (r *room) noteAge(l *v1alpha1.ClusterLease) {
	r.waited = max(r.waited, r.now.Sub(l.CreationTimestamp.Time))
}

func (r *room) isPossible(size amount) bool { return r.budget.fits(r.permanent, size) }

func (r *room) needsSpares(size amount) bool { return !r.budget.fits(r.staying.plus(r.admitted), size) }

// shortage says why a request may not start; empty if it may.
func (r *room) shortage(req request) string {
	if !r.budget.Exists() {
		return ""
	}
	if !r.isPossible(req.size) {
		return r.budget.shortage(r.permanent, req.size,
			"the spares of paused pools, standalone instances or stuck deletions use it, and no release helps: ask the pools' owner to delete them or to raise the quota")
	}
	if n := r.promised.conflict(req.size, req.from, req.until()); n >= 0 {
		return r.budget.shortage(r.promised.steps[n].taken, req.size, raiseBudget)
	}
	if r.delays(req.size, req.from, req.until()) {
		return r.budget.shortage(r.budget.limits, req.size, "what is free is held back for an earlier lease, which only a lease with a shorter TTL can pass")
	}
	return ""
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
	if excess := r.budget.excess(r.staying.plus(r.admitted), req.size); i.Status.ReadyReason() == v1alpha1.ReasonWaitingForBudget && excess != (amount{}) {
		r.lacking, r.needy = r.lacking.atLeast(excess), cmp.Or(r.needy, i.Name)
	}
}

func (r *room) canReserve(req request) bool {
	return len(r.reservations) < maxReservations && r.isPossible(req.size)
}

// estimate returns when a request can start at the latest, and when it could if unknown ends came at once.
func (r *room) estimate(req request) (certain, hoped time.Duration) {
	length := req.provisioning + req.term
	if req.term == never {
		length = firstTurn
	}
	hoped = r.hopeful.earliest(req.size, req.from, length)
	if turnAt(r.waited) == 0 {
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
	heldBack := r.promised.fits(req.size, req.from, req.until())
	r.noteAge(req.lease)
	if heldBack {
		first := slices.IndexFunc(r.reservations, func(earlier leaseAt) bool { return earlier.at < req.until() })
		ahead = "room is held back for " + nameFor(req.lease, r.reservations[max(first, 0)].lease)
	} else if len(r.reservations) > 0 {
		ahead = "the first that waits for the budget is " + nameFor(req.lease, r.reservations[0].lease)
	}
	if !r.canReserve(req) {
		return ahead
	}
	certain, hoped := r.estimate(req)
	r.reservations = append(r.reservations, leaseAt{req.lease, hoped})
	r.hopeful.add(req.size, hoped, hopedEnd(hoped+req.provisioning, req.term))
	// A lease that would time out first can only hope for an early release, which is an unknown end.
	if req.patience == 0 || certain < req.patience {
		r.certain.add(req.size, certain, after(certain+req.provisioning, req.term))
	}
	if heldBack {
		return ahead
	}
	return joinClauses(ahead, r.awaitedEnd(req.lease, certain))
}
