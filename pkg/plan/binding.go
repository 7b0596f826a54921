package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// QueueInterval is how old a lease's queue position may get before it is rewritten.
// It applies to the front of the queue.
const QueueInterval = 30 * time.Second

const (
	// queueFront is the number of a pool's leases whose status stays current.
	queueFront       = 10
	maxQueueInterval = 30 * time.Minute
)

// WaitingLease is a lease that may use the pool and has no instance.
type WaitingLease struct {
	Lease *v1alpha1.ClusterLease
	// Priority is the effective one.
	Priority int32

	// standing is set by QueuePlan.Rank.
	standing standing
	// first is the oldest lease of its run that has a cluster, or nil. InRun sets it.
	first *v1alpha1.ClusterLease
}

// Pair is a claim to commit.
type Pair struct {
	WaitingLease
	Instance *v1alpha1.ClusterInstance
}

// Pairing is one pass of a pool's matchmaking.
type Pairing struct {
	Pairs []Pair
	// Waiting leases got nothing; their queue position is their index plus one.
	Waiting []WaitingLease
}

// PairLeases gives instances to leases in the order of the queue.
// Current instances go first, then those that are Ready for longest.
// A lease gets only an instance that it Accepts.
func PairLeases(waiting []WaitingLease, available []*v1alpha1.ClusterInstance, currentHash string) Pairing {
	waiting = slices.Clone(waiting)
	slices.SortFunc(waiting, compareLeases)
	available = slices.Clone(available)
	slices.SortFunc(available, func(a, b *v1alpha1.ClusterInstance) int { return compareSpares(a, b, currentHash) })
	result := Pairing{Waiting: waiting[:0]}
	for _, w := range waiting {
		n := slices.IndexFunc(available, func(i *v1alpha1.ClusterInstance) bool { return Accepts(w.Lease, i, currentHash) })
		if n < 0 {
			result.Waiting = append(result.Waiting, w)
			continue
		}
		result.Pairs = append(result.Pairs, Pair{WaitingLease: w, Instance: available[n]})
		copy(available[1:], available[:n]) // n is nearly always 0
		available = available[1:]
	}
	return result
}

// WithinNamespaceLimit keeps of each namespace as many leases, in the order of
// the queue, as may have an instance beside those that do; the rest is over.
// No limit is 0.
func WithinNamespaceLimit(limit int32, leased map[string]int, waiting []WaitingLease) (within, over []WaitingLease) {
	if limit == 0 {
		return waiting, nil
	}
	queue := slices.Clone(waiting)
	slices.SortFunc(queue, compareLeases)
	taken := map[string]int{}
	for _, w := range queue {
		ns := w.Lease.Namespace
		if leased[ns]+taken[ns] >= int(limit) {
			over = append(over, w)
			continue
		}
		taken[ns]++
		within = append(within, w)
	}
	return within, over
}

// HasInstance reports whether a lease names an instance and has not ended. Such a lease counts toward the limit of its
// namespace.
func HasInstance(l *v1alpha1.ClusterLease) bool { return l.Status.InstanceRef != nil && !l.Ended() }

// WaitForNamespace says that others of the lease's namespace must end first. It
// counts nobody: a text that changed with each lease would be written to each.
func WaitForNamespace(pool *v1alpha1.ClusterPool, w WaitingLease) Wait {
	return Wait{Reason: v1alpha1.ReasonNamespaceAtLimit, Message: fmt.Sprintf(
		"pool %s/%s serves at most %s of namespace %s at a time (spec.lease.maxPerNamespace): "+
			"waiting for one of them to end (held clusters count too)",
		pool.Namespace, pool.Name, plural.Count(pool.Spec.Lease.MaxPerNamespace, "lease", "leases"), w.Lease.Namespace)}
}

func compareSpares(a, b *v1alpha1.ClusterInstance, hash string) int {
	return cmp.Or(
		compareBool(IsStale(a, hash), IsStale(b, hash)),
		readyTime(a).Compare(readyTime(b)),
		strings.Compare(a.Name, b.Name),
	)
}

func readyTime(i *v1alpha1.ClusterInstance) time.Time {
	if i.Status.ReadyTime == nil {
		return time.Time{}
	}
	return i.Status.ReadyTime.Time
}

// EffectivePriority is the lease's priority, capped by the pool's maxPriority.
func EffectivePriority(lease *v1alpha1.ClusterLease, pool *v1alpha1.ClusterPool) int32 {
	limit := int32(0)
	if pool.Spec.Lease != nil {
		limit = pool.Spec.Lease.MaxPriority
	}
	return min(lease.Spec.Priority, limit)
}

// Wait is what a waiting lease is told.
type Wait struct {
	Reason   v1alpha1.Reason
	Message  string
	Position int32
}

// WaitFor says why the lease at a queue position, from 1, waits for the pool.
func WaitFor(pool *v1alpha1.ClusterPool, position, queued int) Wait {
	s := pool.Status
	w := Wait{Reason: v1alpha1.ReasonWaitingForCapacity, Position: int32(position)}
	numbers := queueNumbers(pool, position, queued)
	health := conditionReason(pool, v1alpha1.ConditionProvisioningHealthy)
	blocked := health == v1alpha1.ReasonInstanceBlocked || health == v1alpha1.ReasonWaitingForHosts
	switch {
	case pool.Spec.Paused:
		w.Reason = v1alpha1.ReasonPoolPaused
		w.Message = "the pool is paused and has no Ready instance: ask its owner to set spec.paused to false; " + numbers
	case s.ProvisioningInstances == 0 && !blocked && conditionFalse(pool, v1alpha1.ConditionProvisioningHealthy):
		w.Reason = v1alpha1.ReasonProvisioningFailing
		w.Message = "provisioning is failing: " + quote(FailureText(s.LastFailure)) + "; " + numbers
	case conditionFalse(pool, v1alpha1.ConditionProvisioningAllowed):
		w.Reason = v1alpha1.ReasonPoolNotProvisioning
		w.Message = "the pool cannot create instances: " + quote(conditionMessage(pool, v1alpha1.ConditionProvisioningAllowed)) + "; " + numbers
	case health == v1alpha1.ReasonInstanceBlocked:
		w.Reason = health
		w.Message = quote(conditionMessage(pool, v1alpha1.ConditionProvisioningHealthy)) + "; " + numbers
	case conditionReason(pool, v1alpha1.ConditionCapacityAvailable) == v1alpha1.ReasonWaitingForHosts:
		w.Reason = v1alpha1.ReasonWaitingForHosts
		w.Message = quote(conditionMessage(pool, v1alpha1.ConditionCapacityAvailable)) + "; " + numbers
	case beyondBudget(pool, position):
		w.Reason = v1alpha1.ReasonWaitingForBudget
		w.Message = quote(conditionMessage(pool, v1alpha1.ConditionCapacityAvailable)) + "; " + numbers
	case position > int(s.ProvisioningInstances) && conditionReason(pool, v1alpha1.ConditionCapacityAvailable) == v1alpha1.ReasonAtCapacity:
		w.Reason = v1alpha1.ReasonAtCapacity
		w.Message = "every slot of the pool is in use: wait for a release or raise maxSize (held clusters count too); " + numbers
		if _, cause, ok := strings.Cut(conditionMessage(pool, v1alpha1.ConditionCapacityAvailable), "; "); ok {
			w.Message = "every slot of the pool is in use; " + cause + "; " + numbers
		}
		if s.LeasedInstances == 0 && s.ConsecutiveFailures > 0 { // nobody can release anything
			w.Message = "no instance is Ready yet; the last one failed: " + quote(FailureText(s.LastFailure)) + "; " + numbers
		}
	default:
		w.Message = "waiting for an instance; " + numbers
		if s.ConsecutiveFailures > 0 {
			w.Message = "waiting for an instance; the last one failed: " + quote(FailureText(s.LastFailure)) + "; " + numbers
		}
	}
	return w
}

func queueNumbers(pool *v1alpha1.ClusterPool, position, queued int) string {
	s := pool.Status
	return fmt.Sprintf("position %d of %d; pool %s/%s has %d of %d instances, %d leased, %d provisioning",
		position, queued, pool.Namespace, pool.Name, s.TotalInstances, pool.Spec.MaxSize, s.LeasedInstances, s.ProvisioningInstances)
}

// maxWaitMessage is where a condition cuts its message.
const maxWaitMessage = 1024

// quote leaves room for the numbers behind a text. A condition's message that is
// too long is cut, and would look changed for ever.
func quote(text string) string { return v1alpha1.Truncate(text, 640) }

// TellWait says whether to write the wait into the lease now: at once when the
// reason or cause changes, else when what it says is older than QueueInterval. Otherwise
// later says when to look again, zero for never. Behind the front of the queue the interval is longer,
// and also applies to the changes of reason that every bind brings.
func TellWait(lease *v1alpha1.ClusterLease, w Wait, now time.Time) (tell bool, later time.Duration) {
	s := lease.Status
	changed := s.BoundReason() != w.Reason || causeChanged(s.BoundMessage(), w)
	routine := w.Position > queueFront && isOrdinaryWait(s.BoundReason()) && isOrdinaryWait(w.Reason)
	urgent := changed && !routine
	if s.Phase != v1alpha1.LeasePending || urgent {
		return true, 0
	}
	sameText := s.QueuePosition == w.Position && s.BoundMessage() == v1alpha1.Truncate(w.Message, maxWaitMessage)
	if sameText && !changed {
		return false, 0
	}
	if s.QueuePositionTime == nil {
		return true, 0
	}
	age, interval := now.Sub(s.QueuePositionTime.Time), queueIntervalAt(min(s.QueuePosition, w.Position))
	if age >= 0 && age < interval { // the clock may have been set back
		return false, interval - age
	}
	return true, 0
}

func isOrdinaryWait(reason v1alpha1.Reason) bool {
	return leasereason.Capacity.Includes(reason) || reason == v1alpha1.ReasonWaitingForHosts
}

// queueIntervalAt grows with the square of the position, so that a long queue costs few more writes than a short one.
// It grows in steps, so that the leases of one step are written in one reconcile.
func queueIntervalAt(position int32) time.Duration {
	step := time.Duration(min((position-1)/queueFront, 100) + 1)
	return min(step*step*QueueInterval, maxQueueInterval)
}
