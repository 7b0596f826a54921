package pool

import (
	"slices"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// protectUnhealthy amends the facts by which a pool deletes an unhealthy spare for a lease.
func (r *Reconciler) protectUnhealthy(pool *v1alpha1.ClusterPool, instances []plan.PoolInstance) {
	r.begin.Do(func() { r.began = r.Clock.Now() })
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

// awaitsReset reports whether a host of the pool's inventory was released after some time, and is not free yet.
// That host may yet serve the lease. If it is down, the hosts of the other unhealthy spares probably are too.
func (r *Reconciler) awaitsReset(pool *v1alpha1.ClusterPool, since time.Time) bool {
	template := pool.Spec.Template.Host
	if template == nil {
		return false
	}
	return slices.ContainsFunc(r.hosts.HostsOf(pool.Namespace, template.InventoryRef.Name), func(h *v1alpha1.Host) bool {
		ref, released := h.Spec.ConsumerRef, h.Status.ResetRequestTime
		if h.Spec.Reset != nil {
			unrecorded := h.Status.Phase == v1alpha1.HostInUse
			return unrecorded || (released != nil && released.After(since))
		}
		ofInstance := ref != nil && ref.Kind == "ClusterInstance" && h.Status.Phase == v1alpha1.HostInUse
		if !ofInstance {
			return false
		}
		// The cache of instances can show a deletion before that of Hosts shows the release.
		cached, exists, _ := r.Instances.GetByKey(h.Namespace + "/" + ref.Name)
		return !exists || cached.(*v1alpha1.ClusterInstance).UID != ref.UID
	})
}
