package plan

import (
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// BudgetFacts describes one namespace.
type BudgetFacts struct {
	Budget    Budget
	Instances []*v1alpha1.ClusterInstance
	Pools     []PoolDemand
	// Asking is an instance that waits for nothing but the budget, whatever its status still says.
	Asking types.UID
}

// PoolDemand is a pool with the leases that need an instance of it.
type PoolDemand struct {
	Pool   *v1alpha1.ClusterPool
	Leases []*v1alpha1.ClusterLease
}

// BudgetPlan divides a budget. The zero value restricts nothing.
type BudgetPlan struct {
	// Waits says why an instance may not start now.
	Waits map[types.UID]string
	// Evictions says why a spare or a failed instance must be deleted.
	Evictions map[types.UID]string
	// Irreplaceable says why deleting a spare would not make room for one of its pool's template.
	Irreplaceable map[types.UID]string
	// Full has the status.sizeInBudget of each pool that has no room for a further lease.
	Full map[types.UID]*int32

	// facts let PlaceLeases share the same budget.
	facts *QueueFacts
}

// ShareBudget is the budget's part of Queue, for leases that stay with their pools.
func ShareBudget(f BudgetFacts, now time.Time) BudgetPlan { return Queue(f.queue(), now).Budget }

func (f BudgetFacts) queue() QueueFacts {
	facts := QueueFacts{Budget: f.Budget, Instances: f.Instances, Asking: f.Asking}
	for _, p := range f.Pools {
		offer := PoolOffer{Pool: p.Pool}
		offer.Hash, _ = TemplateHash(p.Pool) // the pool's reconcile reports an error
		for _, i := range f.Instances {
			if i.Standalone() || i.Spec.PoolRef.UID != p.Pool.UID {
				continue
			}
			if offer.Instances = append(offer.Instances, i); i.IsReady() {
				offer.Spares = append(offer.Spares, i)
			}
		}
		for _, l := range p.Leases {
			if l.Status.InstanceRef == nil {
				offer.Named = append(offer.Named, l)
			} else {
				facts.Holding = append(facts.Holding, l)
			}
		}
		facts.Offers = append(facts.Offers, offer)
	}
	return facts
}
