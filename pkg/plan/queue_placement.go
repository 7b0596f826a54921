package plan

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// PoolOffer is what one pool has for further leases.
type PoolOffer struct {
	Pool *v1alpha1.ClusterPool
	// Hash is the pool's TemplateHash.
	Hash string
	// Instances occupy the pool's slots. Spares are those that can be bound now.
	Instances, Spares []*v1alpha1.ClusterInstance
	// Named are the waiting leases that name the pool and may use it.
	Named []*v1alpha1.ClusterLease
	// Leased counts the leases of each namespace that have an instance of the pool.
	Leased map[string]int
}

// Placement is the pool that a lease is to wait for.
type Placement struct {
	Lease *v1alpha1.ClusterLease
	// Pool is nil if no pool can serve the lease.
	Pool *v1alpha1.ClusterPool
	// Spare is set if the pool has a spare for the lease, which then need not be told to wait.
	Spare bool
	// Wait is what to tell the lease. It is empty if the lease gets a spare or stays with its pool.
	Wait Wait
}

// noMatch depends only on the allowed pools, so it is the same whether or not there are others.
func noMatch(l *v1alpha1.ClusterLease, allowed []*poolQueue) string {
	selector := poolselector.String(l.Spec.PoolSelector)
	text := fmt.Sprintf("selector %s matches no ClusterPool in namespace %s that namespace %s may use", v1alpha1.Truncate(selector, 200), l.PoolNamespace(), l.Namespace)
	if len(allowed) == 0 {
		return text + "; it may use none there: check the pools' namespace, or ask their owner to select yours in spec.allowedNamespaces"
	}
	separator := "; it may use "
	for n, q := range allowed {
		shown := maps.Clone(q.labels)
		maps.DeleteFunc(shown, func(key, _ string) bool {
			return strings.HasPrefix(key, guestcluster.GroupName+"/") && !strings.Contains(selector, key)
		})
		entry := fmt.Sprintf("%s (%s)", q.Pool.Name, v1alpha1.Truncate(cmp.Or(shown.String(), "no labels"), 200))
		if len(text)+len(entry) > maxWaitMessage-32 {
			return text + fmt.Sprintf(" and %d more", len(allowed)-n)
		}
		text, separator = text+separator+entry, ", "
	}
	return text
}
