package pool

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// protectUnhealthy amends the facts by which a pool deletes an unhealthy spare for a lease.
func (r *Reconciler) protectUnhealthy(pool *v1alpha1.ClusterPool, instances []plan.PoolInstance) {
	for n, i := range instances {
		if i.UnreachableSince.IsZero() {
			continue
		}
		// Nobody may have probed the spare before this controller started.
		if i.UnreachableSince.Before(r.began) {
			instances[n].UnreachableSince = r.began
		}
		instances[n].Irreplaceable = i.Irreplaceable || r.awaitsReset(pool, i.UnreachableSince)
	}
}

// allocationTime is ample for the allocator to give a free host to an instance that waits for it.
const allocationTime = time.Minute

// awaitsReset reports whether a host of the pool's inventory was released after some time, and may yet serve the lease.
// If that host is down, the hosts of the other unhealthy spares probably are too.
func (r *Reconciler) awaitsReset(pool *v1alpha1.ClusterPool, since time.Time) bool {
	template := pool.Spec.Template.Host
	if template == nil {
		return false
	}
	dirty := 0
	return slices.ContainsFunc(r.hosts.HostsOf(pool.Namespace, template.InventoryRef.Name), func(h *v1alpha1.Host) bool {
		switch {
		case h.Spec.Reset != nil && !releasedAfter(h, since):
			return false
		case h.Spec.Reset != nil && failedVerification(h):
			dirty++ // One such host says nothing of the others. Two suggest that every reset would end like that.
			return dirty > 1
		case h.Spec.Reset != nil:
			return true
		case h.Spec.ConsumerRef != nil:
			return r.changesConsumer(h)
		}
		ready := meta.FindStatusCondition(h.Status.Conditions, v1alpha1.ConditionReady)
		available := ready != nil && h.Status.Phase == v1alpha1.HostAvailable
		if available && r.Clock.Since(ready.LastTransitionTime.Time) < allocationTime {
			r.EnqueueAfter(pool, allocationTime)
			return true
		}
		return h.Status.Phase == v1alpha1.HostResetting
	})
}

func releasedAfter(h *v1alpha1.Host, since time.Time) bool {
	unrecorded, released := h.Status.Phase == v1alpha1.HostInUse, h.Status.ResetRequestTime
	return unrecorded || (released != nil && released.After(since))
}

func failedVerification(h *v1alpha1.Host) bool {
	failure := h.Spec.Reset.Failure
	return failure != nil && failure.Reason == v1alpha1.ReasonVerificationFailed
}

// changesConsumer reports whether the caches disagree about a host's instance, which is gone or still waits for hosts.
func (r *Reconciler) changesConsumer(h *v1alpha1.Host) bool {
	ref := h.Spec.ConsumerRef
	if ref.Kind != "ClusterInstance" {
		return false
	}
	cached, exists, _ := r.Instances.GetByKey(h.Namespace + "/" + ref.Name)
	if !exists || cached.(*v1alpha1.ClusterInstance).UID != ref.UID {
		return h.Status.Phase == v1alpha1.HostInUse
	}
	return cached.(*v1alpha1.ClusterInstance).Status.ReadyReason() == v1alpha1.ReasonWaitingForHosts
}
