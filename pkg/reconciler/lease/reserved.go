package lease

import (
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// leftToBinding reports whether an update only reserved an instance whose claim the binding is about to write.
// A reconcile would wait for that claim, whose event enqueues the lease, as does any other change of the instance.
// If the lease is still pending after plan.ClaimPause, it is enqueued then. The work queue cannot cancel a timer.
func (r *Reconciler) leftToBinding(before, after *v1alpha1.ClusterLease) bool {
	ref, pause := after.Status.InstanceRef, plan.ClaimPause(after, r.Clock.Now())
	if before.Status.InstanceRef != nil || ref == nil || pause <= 0 || after.Status.BoundReason() != v1alpha1.ReasonClaiming || !index.OnlyStatusChanged(before, after) {
		return false
	}
	instance, err := r.Instances.ClusterInstances(ref.Namespace).Get(ref.Name)
	if err != nil || stateOf(after, instance) != plan.InstanceOpen {
		return false
	}
	time.AfterFunc(pause, func() {
		object, _, _ := r.Leases.Get(after) // reading a cache does not fail
		if lease, ok := object.(*v1alpha1.ClusterLease); ok && lease.Status.Phase == v1alpha1.LeasePending {
			r.EnqueueAfter(lease, 0)
		}
	})
	return true
}
