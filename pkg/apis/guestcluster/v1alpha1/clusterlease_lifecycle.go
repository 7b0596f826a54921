package v1alpha1

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// BoundFacts is what a lease learns of its instance when it is bound.
type BoundFacts struct {
	// Secret is the name of the access Secret.
	Secret string
	// OCPVersion, Topology, APIEndpoint and ConsoleURL are copied from the instance.
	OCPVersion, Topology, APIEndpoint, ConsoleURL string
	// TTL is the effective ttl; nil means that only release or the holder ends the lease.
	TTL *Duration
}

// PoolNamespace is the namespace of the lease's pool.
func (l *ClusterLease) PoolNamespace() string {
	if s := l.Spec.PoolSelector; s != nil && s.Namespace != "" {
		return s.Namespace
	}
	if l.Spec.PoolRef.Namespace != "" {
		return l.Spec.PoolRef.Namespace
	}
	return l.Namespace
}

// PoolKey is namespace/name of the lease's pool; see PoolName.
func (l *ClusterLease) PoolKey() string {
	return l.PoolNamespace() + "/" + l.PoolName()
}

// AccessSecretName is the name of the Secret with the lease's kubeconfig.
func (l *ClusterLease) AccessSecretName() string {
	return l.Name + "-access"
}

// Claim is the claimRef that makes an instance serve this lease.
func (l *ClusterLease) Claim() ClaimReference {
	return ClaimReference{LeaseNamespace: l.Namespace, LeaseName: l.Name, LeaseUID: l.UID}
}

// Ended says whether the lease is Released or Failed.
func (l *ClusterLease) Ended() bool {
	return l.Status.Phase == LeaseReleased || l.Status.Phase == LeaseFailed
}

// Ending says whether the lease was told to give its instance back, or has.
func (l *ClusterLease) Ending() bool {
	return l.Ended() || l.Status.Phase == LeaseReleasing
}

// Outcome is how a lease ends, Released or Failed, as soon as that is known:
// from Releasing on. It is empty before.
func (l *ClusterLease) Outcome() LeasePhase {
	if l.Status.Phase == LeaseReleasing {
		return l.outcomeOf(l.Status.BoundReason())
	}
	if l.Ended() {
		return l.Status.Phase
	}
	return ""
}

// outcomeOf is Released when the lease was bound or was released by its user,
// Failed when it never was, or lost its instance.
func (l *ClusterLease) outcomeOf(reason Reason) LeasePhase {
	if reason == ReasonReleased || (l.Status.BoundTime != nil && reason != ReasonInstanceLost) {
		return LeaseReleased
	}
	return LeaseFailed
}

// Wanted says whether somebody still wants the lease's cluster, whatever its phase
// before the end.
func (l *ClusterLease) Wanted() bool {
	return l.DeletionTimestamp == nil && !l.Spec.Release && !l.Ending()
}

// BoundReason is the reason of condition Bound.
func (s *ClusterLeaseStatus) BoundReason() Reason {
	return reasonOf(s.Conditions, ConditionBound)
}

// BoundMessage is the message of condition Bound.
func (s *ClusterLeaseStatus) BoundMessage() string {
	if c := meta.FindStatusCondition(s.Conditions, ConditionBound); c != nil {
		return c.Message
	}
	return ""
}

// MarkWaiting says why the lease waits and where it stands in the queue;
// position 0 means that it is not queued.
func (l *ClusterLease) MarkWaiting(reason Reason, message string, position int32, asOf metav1.Time) {
	l.Status.Phase = LeasePending
	l.Status.QueuePosition = position
	l.Status.QueuePositionTime = nil
	if position > 0 {
		l.Status.QueuePositionTime = &asOf
	}
	l.setBound(metav1.ConditionUnknown, reason, message)
}

// MarkLimits says how long a lease that waits may do so, zero for ever, and how
// long it may hold a cluster then. Leases of a higher priority go first.
func (l *ClusterLease) MarkLimits(ttl *Duration, pending time.Duration, priority int32) {
	l.Status.EffectiveTTL, l.Status.EffectiveAcquireTimeout, l.Status.EffectivePriority = ttl, nil, &priority
	if pending > 0 {
		l.Status.EffectiveAcquireTimeout = &Duration{Duration: metav1.Duration{Duration: pending}}
	}
}

// MarkClaiming names the instance that is about to be claimed.
func (l *ClusterLease) MarkClaiming(instance ObjectReference, now metav1.Time) {
	l.Status.Phase = LeasePending
	l.Status.InstanceRef, l.Status.ClaimedTime = &instance, &now
	l.Status.QueuePosition, l.Status.QueuePositionTime = 0, nil
	l.setBound(metav1.ConditionUnknown, ReasonClaiming, fmt.Sprintf("claiming instance %s/%s", instance.Namespace, instance.Name))
}

// MarkUnclaimed forgets an instance that this lease can no longer get. The
// caller has seen by a live GET that it is gone, deleting or claimed by another.
func (l *ClusterLease) MarkUnclaimed(message string) {
	l.Status.InstanceRef, l.Status.ClaimedTime = nil, nil
	l.MarkWaiting(ReasonWaitingForCapacity, message, 0, metav1.Time{})
}

// MarkBlocked says why a claimed instance could not be handed over yet.
func (l *ClusterLease) MarkBlocked(reason Reason, message string) {
	l.setBound(metav1.ConditionUnknown, reason, message)
}

// MarkBound says that the access Secret exists and the lease holds its instance.
func (l *ClusterLease) MarkBound(facts BoundFacts, now metav1.Time) {
	s := &l.Status
	s.Phase = LeaseBound
	s.KubeconfigSecretRef = &LocalReference{Name: facts.Secret}
	s.OCPVersion, s.Topology, s.APIEndpoint = facts.OCPVersion, facts.Topology, facts.APIEndpoint
	s.ConsoleURL = facts.ConsoleURL
	s.BoundTime = &now
	s.QueuePosition, s.QueuePositionTime = 0, nil
	l.MarkTTL(facts.TTL)
}

// MarkTTL sets the effective ttl and, once bound, when it is over. A Bound lease
// says so when its pool caps the ttl.
func (l *ClusterLease) MarkTTL(ttl *Duration) {
	s := &l.Status
	s.EffectiveTTL, s.ExpiresAt = ttl, nil
	if ttl != nil && s.BoundTime != nil {
		s.ExpiresAt = &metav1.Time{Time: s.BoundTime.Add(ttl.Duration.Duration)}
	}
	if s.Phase == LeaseBound && s.InstanceRef != nil && s.KubeconfigSecretRef != nil {
		l.setBound(metav1.ConditionTrue, ReasonInstanceBound, l.boundText())
	}
}

func (l *ClusterLease) boundText() string {
	s := l.Status
	text := fmt.Sprintf("instance %s/%s; kubeconfig in Secret %s", s.InstanceRef.Namespace, s.InstanceRef.Name, s.KubeconfigSecretRef.Name)
	if cause := s.ExtensionRefusal(); cause != "" {
		return text + "; the lease cannot be extended or held: " + cause
	}
	if asked, got := l.Spec.TTL, s.EffectiveTTL; asked != nil && got != nil && asked.Duration.Duration > got.Duration.Duration {
		text += fmt.Sprintf("; ttl %s is capped to %s by the pool's maxTTL", asked.Duration.Duration, got.Duration.Duration)
	} else if asked != nil && got != nil && asked.Duration.Duration < got.Duration.Duration {
		text += fmt.Sprintf("; ttl %s does not shorten the %s already granted: set spec.release to end the lease earlier", asked.Duration.Duration, got.Duration.Duration)
	}
	return text
}

// MarkReachable repeats what is known of the guest API of a Bound lease's
// instance. Nothing is said as long as it always answered.
func (l *ClusterLease) MarkReachable(instance []metav1.Condition) {
	c := meta.FindStatusCondition(instance, ConditionGuestAPIReachable)
	if c == nil || (c.Status != metav1.ConditionFalse && meta.FindStatusCondition(l.Status.Conditions, ConditionGuestAPIReachable) == nil) {
		return
	}
	setCondition(&l.Status.Conditions, l.statusGeneration(), ConditionGuestAPIReachable, c.Status, Reason(c.Reason), c.Message)
}

// MarkReleasing says that the instance is being given back, and why.
func (l *ClusterLease) MarkReleasing(reason Reason, message string) {
	l.Status.Phase = LeaseReleasing
	l.setBound(metav1.ConditionFalse, reason, message)
}

// MarkEnded says that the lease is over.
func (l *ClusterLease) MarkEnded(reason Reason, message string, now metav1.Time) {
	l.Status.Phase = l.outcomeOf(reason)
	l.Status.EndedTime = &now
	l.Status.QueuePosition, l.Status.QueuePositionTime = 0, nil
	l.setBound(metav1.ConditionFalse, reason, message)
}

func (l *ClusterLease) setBound(status metav1.ConditionStatus, reason Reason, message string) {
	l.Status.ObservedGeneration = l.statusGeneration()
	setCondition(&l.Status.Conditions, l.statusGeneration(), ConditionBound, status, reason, message)
	setCondition(&l.Status.Conditions, l.statusGeneration(), ConditionReady, status, reason, message)
}

// statusGeneration is zero, and so omitted, for a lease with a heartbeat. Each renewal raises
// its generation, and kubectl wait ignores a condition whose observedGeneration is lower.
func (l *ClusterLease) statusGeneration() int64 {
	if l.Spec.HeartbeatTimeout != nil {
		return 0
	}
	return l.Generation
}
