package instance

import (
	"errors"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/health"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

// recentFailure is long enough for each spare to be probed once after a new instance has failed.
const recentFailure = 2 * time.Minute

// yieldInterval is how long a pool keeps its other degraded spares if the room of one has not helped.
const yieldInterval = time.Hour

// restartMisses is how many probes a new instance misses in two minutes, in which its API server can restart.
const restartMisses = 24

// streaks remembers the failed probes of each instance.
type streaks struct {
	mu sync.Mutex
	of map[types.UID]health.Streak
	// yielded has the pools that have given up a spare for its room, and have had no new Ready instance since.
	yielded kit.Recent
}

func newStreaks() *streaks { return &streaks{of: map[types.UID]health.Streak{}} }

func (s *streaks) forget(uid types.UID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.of, uid)
}

// judge calls health.Judge, and lets one spare of a pool yield at a time.
func (r *Reconciler) judge(i *v1alpha1.ClusterInstance, facts health.Facts) (verdict health.Verdict) {
	s := r.streaks
	s.mu.Lock()
	defer s.mu.Unlock()
	verdict, s.of[i.UID] = health.Judge(facts, s.of[i.UID], r.clock.Now())
	if verdict != health.Yield {
		return verdict
	}
	pool := string(i.Spec.PoolRef.UID)
	_, recently := s.yielded.Age(r.clock, pool)
	if recently {
		return health.Suspend
	}
	s.yielded.Add(r.clock, pool, yieldInterval)
	return verdict
}

// handleUnhealthy withholds or fails an instance whose probes have failed.
func (r *Reconciler) handleUnhealthy(i *v1alpha1.ClusterInstance, guest plan.GuestPlan, result probe.Result) {
	reason, text := v1alpha1.ReasonGuestAPIUnreachable, r.unreachableText(i, result)
	outage := "unreachable, so replacement is suspended: check ingress and the network; "
	facts := r.healthFacts(i, guest, result)
	if facts.Answers {
		outage = "unhealthy, so replacement is suspended: "
	}
	if guest.Down() {
		reason, text = guest.Reason, guest.Message
	} else if shortfall(i, result) != "" {
		reason = v1alpha1.ReasonGuestDegraded
	}
	// What is still unavailable so long after a setup, and is not essential, was probably turned off by that setup.
	turnedOff := i.Status.ReadyTime == nil && reason == v1alpha1.ReasonGuestDegraded
	if turnedOff && r.justRecovered(i) {
		r.streaks.forget(i.UID) // The reboot does not count against the operators.
	}
	verdict := r.judge(i, facts)
	switch {
	case verdict == health.Replace && turnedOff:
		r.markHealthy(i, result)
	case verdict == health.Replace:
		r.markFailed(i, reason, v1alpha1.FailureStatus{Message: text})
	case verdict == health.Yield: // A kept guest would free no room.
		text = "a lease needs its room, and " + text
		i.MarkFailed(v1alpha1.FailureStatus{Reason: string(reason), Message: text, Time: metav1.NewTime(r.clock.Now())})
	case guest.Reason != "": // The provider has already reported a more exact cause.
	case verdict == health.Suspend:
		markUnreachable(i, v1alpha1.ReasonProbeHeld, "more than half of the pool is "+outage+text)
	case errors.Is(result.Err, probe.ErrNotRecovered): // This text changes only with its cause.
		i.MarkUnreachable(reason, text)
	default:
		markUnreachable(i, reason, text)
	}
}

// justRecovered reports whether the status still shows a failed recovery probe. It is false after
// health.Patience, so that a cluster which keeps failing and recovering is not awaited forever.
func (r *Reconciler) justRecovered(i *v1alpha1.ClusterInstance) bool {
	if i.Status.ReachableReason() != v1alpha1.ReasonGuestAPIUnreachable {
		return false
	}
	since := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable).LastTransitionTime
	return r.clock.Since(since.Time) <= health.Patience
}

func (r *Reconciler) healthFacts(i *v1alpha1.ClusterInstance, guest plan.GuestPlan, result probe.Result) health.Facts {
	facts := health.Facts{
		Probed:    result.At,
		Answers:   result.Err == nil || errors.Is(result.Err, health.ErrList) || errors.Is(result.Err, probe.ErrNotRecovered),
		Suspended: i.Status.ReachableReason() == v1alpha1.ReasonProbeHeld,
	}
	if i.Status.ReadyTime == nil {
		// The time has mostly gone into waiting for operators after the setup, so a short gap decides nothing.
		restarting := result.Err != nil && result.Misses < restartMisses
		facts.Protected = restarting && i.Spec.Template.Setup != nil
		return facts
	}
	if !provider.IsSpare(i) {
		facts.Protected = true // A leased or standalone cluster can have data, and its machines may only be turned off.
		return facts
	}
	pool, err := r.pools.ClusterPools(i.Namespace).Get(i.Spec.PoolRef.Name)
	facts.Protected = err != nil || pool.Spec.Paused
	// No outage excuses a VM that does not run, because a spare is replaced after its restart anyway.
	stopped := guest.Step == plan.GuestStart || guest.Step == plan.GuestDown
	if err == nil && !stopped {
		peers := r.liveInstances(pool)
		facts.Spares, facts.Leased = countHealth(peers)
		facts.RoomNeeded = needsRoom(pool, peers, r.clock.Now())
	}
	return facts
}

func (r *Reconciler) liveInstances(pool *v1alpha1.ClusterPool) []*v1alpha1.ClusterInstance {
	all, _ := r.instances.ClusterInstances(pool.Namespace).List(labels.Everything()) // Listing a cache does not fail.
	return slices.DeleteFunc(all, func(i *v1alpha1.ClusterInstance) bool {
		foreign := i.Standalone() || i.Spec.PoolRef.UID != pool.UID
		ending := i.DeletionTimestamp != nil || i.IsFailed()
		return foreign || ending
	})
}

func countHealth(instances []*v1alpha1.ClusterInstance) (spares, leased health.Count) {
	for _, i := range instances {
		if i.Status.ReadyTime == nil {
			continue
		}
		count := &spares
		if i.Spec.ClaimRef != nil {
			count = &leased
		}
		count.All++
		if meta.IsStatusConditionFalse(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable) {
			count.Failing++
		}
	}
	return spares, leased
}

// needsRoom reports whether a lease waits while a new instance of its pool is blocked or has just failed.
func needsRoom(pool *v1alpha1.ClusterPool, instances []*v1alpha1.ClusterInstance, now time.Time) bool {
	s := pool.Status
	failed := s.ConsecutiveFailures > 0 && s.LastFailure != nil && now.Sub(s.LastFailure.Time.Time) < recentFailure
	blocked := slices.ContainsFunc(instances, func(i *v1alpha1.ClusterInstance) bool {
		reason := i.Status.ReadyReason()
		return reason == v1alpha1.ReasonRunBlocked || reason == v1alpha1.ReasonRequestRefused
	})
	stuck := failed || blocked
	return stuck && s.PendingLeases > s.AvailableInstances
}
