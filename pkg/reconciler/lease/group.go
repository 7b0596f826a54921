package lease

import (
	"slices"

	"k8s.io/client-go/tools/cache"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// groupOf returns the members of a lease's group from the cache, and nothing for a lease outside a group.
// The cache shows the leases' changes in order, so a member that it lacks after the admission was really deleted.
func (r *Reconciler) groupOf(l *v1alpha1.ClusterLease) []*v1alpha1.ClusterLease {
	if !leasegroup.IsMember(l) {
		return nil
	}
	isSingle := func(other *v1alpha1.ClusterLease) bool { return !leasegroup.IsMember(other) }
	return slices.DeleteFunc(index.LeasesOfRun(r.Leases, l), isSingle)
}

// hasClaim reports whether the cache shows that a lease has claimed its instance.
func (r *Reconciler) hasClaim(l *v1alpha1.ClusterLease) bool {
	ref := l.Status.InstanceRef
	if ref == nil {
		return false
	}
	instance, err := r.Instances.ClusterInstances(ref.Namespace).Get(ref.Name)
	return err == nil && stateOf(l, instance) == plan.InstanceOurs
}

// groupHandler enqueues the members that wait with an instance when another member gets one, is bound or ends.
func (r *Reconciler) groupHandler(impl *controller.Impl) cache.ResourceEventHandler {
	stillWaits := func(_, after *v1alpha1.ClusterLease) bool { return plan.Waits(after) }
	return index.HandleUnless(stillWaits, func(obj any) {
		changed, ok := index.FinalState(obj).(*v1alpha1.ClusterLease)
		if !ok {
			return
		}
		for _, l := range r.groupOf(changed) {
			if l.UID != changed.UID && plan.IsUnboundMember(l) {
				impl.Enqueue(l)
			}
		}
	})
}
