package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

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
	// Held counts the leases of each namespace that have an instance of the pool.
	Held map[string]int
}

// PlacementFacts describe one namespace of pools.
type PlacementFacts struct {
	// Offers has each pool that is not being deleted.
	Offers []PoolOffer
	// Leases have a poolSelector for this namespace, and no instance.
	Leases []*v1alpha1.ClusterLease
	// NamespaceLabels has the labels of each lease's namespace.
	NamespaceLabels map[string]map[string]string
	// AccessMissing has that message for each of those namespaces in which the controller cannot write Secrets.
	AccessMissing map[string]string
	// Budget is the plan of the namespace's budget.
	Budget BudgetPlan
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

// PlaceLeases is the part of Queue that concerns the leases with a selector, the oldest first.
// lookAgain is when time alone changes the result; zero means never.
func PlaceLeases(f PlacementFacts, now time.Time) (placements []Placement, lookAgain time.Duration) {
	facts := *cmp.Or(f.Budget.facts, &QueueFacts{})
	facts.Offers, facts.Selecting, facts.NamespaceLabels, facts.AccessMissing = f.Offers, f.Leases, f.NamespaceLabels, f.AccessMissing
	decided := Queue(facts, now)
	placements = slices.DeleteFunc(decided.Placements, func(p Placement) bool { return p.Lease.Spec.PoolSelector == nil })
	slices.SortFunc(placements, func(a, b Placement) int { return compareLeaseAges(a.Lease, b.Lease) })
	return placements, decided.LookAgain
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
