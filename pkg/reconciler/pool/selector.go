package pool

import (
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// rejected reports whether a lease that waits for the pool selects labels that a stale spare lacks.
func (r *Reconciler) rejected(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash string) bool {
	leases, _ := index.LeasesSelecting(r.Leases, pool.Namespace) // NewController has added the index
	return slices.ContainsFunc(leases, func(l *v1alpha1.ClusterLease) bool {
		return l.PoolName() == pool.Name && l.Wanted() && r.demand().Counts(pool, l) && plan.Selects(l, plan.PoolLabels(pool)) && !plan.Accepts(l, i, hash)
	})
}

// setPlatform publishes the version and architecture that selectors match. A pool that may not provision reads
// no inputs, so its spares do not become stale. It keeps its version, or they would serve leases that select the new one.
func (r *Reconciler) setPlatform(pool *v1alpha1.ClusterPool, lastVersion string, allowed bool) {
	if p, ok := r.providers()[pool.Spec.Type]; ok {
		platform := p.Platform(pool)
		pool.Status.Version, pool.Status.Architecture = platform.Version, platform.Architecture
	}
	if !allowed && pool.Status.InputsHash != "" {
		pool.Status.Version = lastVersion
	}
}
