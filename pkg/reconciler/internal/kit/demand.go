package kit

import (
	"slices"

	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// Demand finds the leases that a pool must have instances for. The indexers need the indexes of package index.
type Demand struct {
	Instances, Leases cache.Indexer
	Namespaces        corelisters.NamespaceLister
}

// Of returns the leases that count for a pool and have not claimed an instance.
func (d Demand) Of(pool *v1alpha1.ClusterPool) ([]*v1alpha1.ClusterLease, error) {
	leases, err := index.LeasesOfPool(d.Leases, pool.Namespace+"/"+pool.Name)
	if err != nil {
		return nil, err
	}
	instances, err := index.InstancesOfPool(d.Instances, pool.Namespace+"/"+pool.Name)
	if err != nil {
		return nil, err
	}
	claimed := map[string]bool{}
	for _, i := range instances {
		if i.Spec.ClaimRef != nil {
			claimed[string(i.Spec.ClaimRef.LeaseUID)] = true
		}
	}
	return slices.DeleteFunc(leases, func(l *v1alpha1.ClusterLease) bool {
		reserved := l.Wanted() && l.Status.InstanceRef != nil
		unbound := plan.Waits(l) || (reserved && l.Status.Phase != v1alpha1.LeaseBound)
		needsInstance := unbound && !claimed[string(l.UID)]
		return !needsInstance || !d.Counts(pool, l)
	}), nil
}

// Counts reports whether a further instance could serve a lease.
func (d Demand) Counts(pool *v1alpha1.ClusterPool, l *v1alpha1.ClusterLease) bool {
	if l.Status.BoundReason() == v1alpha1.ReasonRequestRefused {
		return l.Status.InstanceRef != nil // without one, its finalizer was refused
	}
	if leasereason.NoDemand.Describes(l) {
		return false
	}
	if l.Namespace == pool.Namespace {
		return true
	}
	namespace, err := d.Namespaces.Get(l.Namespace)
	return err == nil && plan.NamespaceAllowed(pool, l.Namespace, namespace.Labels).OK
}

// SameDemand reports whether an update only told a lease more about its wait for the same pool's capacity.
// Neither a pool's size nor a budget depends on such an update.
func SameDemand(before, after *v1alpha1.ClusterLease) bool {
	stillWaits := leasereason.Capacity.Describes(before) && leasereason.Capacity.Describes(after)
	samePool := before.PoolName() == after.PoolName()
	return stillWaits && samePool && index.OnlyStatusChanged(before, after)
}
