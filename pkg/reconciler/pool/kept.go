package pool

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// hostWait is longer than an instance that is being deleted takes to release its hosts.
const hostWait = 30 * time.Second

// blocksLease reports whether a lease of any pool in the namespace waits for hosts that a kept instance has.
func (r *Reconciler) blocksLease(kept *v1alpha1.ClusterInstance) bool {
	pools, _ := r.pools.ClusterPools(kept.Namespace).List(labels.Everything()) // listing a cache does not fail
	const withoutHosts = "none"
	yielding := []types.UID{withoutHosts}
	for _, pool := range pools {
		instances, _ := index.InstancesInSlots(r.Instances, pool.Namespace+"/"+pool.Name) // the index exists
		for _, i := range instances {
			if i.IsKept() {
				yielding = append(yielding, i.UID)
			}
		}
	}
	return slices.ContainsFunc(pools, func(pool *v1alpha1.ClusterPool) bool {
		if !r.leaseAwaitsHosts(pool) {
			return false
		}
		// Replaceable returns every instance if unused hosts are enough, and otherwise those that have the missing ones.
		needed := r.providers()[pool.Spec.Type].Replaceable(pool, yielding)
		return slices.Contains(needed, kept.UID) && !slices.Contains(needed, withoutHosts)
	})
}

// leaseAwaitsHosts reports whether a pool's leases need an instance that has been waiting for hosts.
func (r *Reconciler) leaseAwaitsHosts(pool *v1alpha1.ClusterPool) bool {
	instances, _ := index.InstancesInSlots(r.Instances, pool.Namespace+"/"+pool.Name) // the index exists
	waits, unserved := false, pool.Status.PendingLeases
	for _, i := range instances {
		ending := i.DeletionTimestamp != nil || i.IsFailed()
		switch {
		case ending || i.Spec.ClaimRef != nil:
		case plan.WantsHosts(i) && i.Status.ReadyReason() == v1alpha1.ReasonWaitingForHosts:
			waits = waits || r.Clock.Since(i.CreationTimestamp.Time) >= hostWait
		default:
			unserved--
		}
	}
	return waits && unserved > 0
}
