package broker

import (
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// seeHold audits holds and heartbeats; before is the lease's previous revision, if any.
func (a *Audit) seeHold(before, l *v1alpha1.ClusterLease) {
	if before == nil || before.Ending() {
		return
	}
	reason := l.Status.BoundReason()
	endsHold := []v1alpha1.Reason{v1alpha1.ReasonReleased, v1alpha1.ReasonHoldExpired, v1alpha1.ReasonInstanceLost}
	switch {
	case before.Held() && !l.Held() && !slices.Contains(endsHold, reason):
		a.breach("hold: the hold of lease %s ended with %s", l.Name, reason)
	case reason == v1alpha1.ReasonHeartbeatLost && (l.Spec.HeartbeatTimeout == nil || l.Spec.HolderFailed):
		a.breach("heartbeat: lease %s needed no heartbeat", l.Name)
	case before.Held() || l.Status.HeldUntil == nil:
	case before.Status.Phase != v1alpha1.LeaseBound || l.Spec.HoldOnFailure == nil:
		a.breach("hold: lease %s is held, but was not Bound or has no holdOnFailure", l.Name)
	default:
		a.countHolds(l)
	}
}

// countHolds runs before the newly held lease is stored.
func (a *Audit) countHolds(l *v1alpha1.ClusterLease) {
	held, limit := 1, 1
	for _, other := range a.leases {
		if other.PoolKey() == l.PoolKey() && other.Held() && other.Wanted() {
			held++
		}
	}
	for _, p := range a.pools {
		if p.Namespace+"/"+p.Name == l.PoolKey() && p.Spec.Lease != nil && p.Spec.Lease.MaxHeld != nil {
			limit = int(*p.Spec.Lease.MaxHeld)
		}
	}
	if held > limit {
		a.breach("hold: %d leases are held, maxHeld is %d", held, limit)
	}
}
