package kit

import (
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// LeaseQueue reads the facts of plan.Queue from caches.
type LeaseQueue struct {
	Demand
	Pools listers.ClusterPoolLister
	// Claimed has the leases and instances whose reservations the caches do not show yet. A lease's note is its pool.
	Claimed *index.Unseen
	// Waits selects the leases that take part in the queue.
	Waits func(*v1alpha1.ClusterLease) bool
}

// Facts describes a namespace of pools. It leaves out a lease whose namespace is not in the cache yet.
func (q LeaseQueue) Facts(namespace string, budget plan.Budget) (plan.QueueFacts, error) {
	facts := plan.QueueFacts{Budget: budget, NamespaceLabels: map[string]map[string]string{}, AccessMissing: map[string]string{}}
	if budget.Exists() {
		facts.Instances, _ = listers.NewClusterInstanceLister(q.Instances).ClusterInstances(namespace).List(labels.Everything()) // reading a cache does not fail
	}
	pools, _ := q.Pools.ClusterPools(namespace).List(labels.Everything())
	var errs []error
	served := map[types.UID]bool{}
	waits := func(l *v1alpha1.ClusterLease) bool {
		unserved := !served[l.UID] && !q.Claimed.Has(l)
		return unserved && q.Waits(l) && q.observeNamespace(l, facts.NamespaceLabels)
	}
	// Leases are read after instances. A bind in between then makes a spare look free, which is harmless.
	// In the other order it would make a lease look unserved, which costs a cluster.
	for _, pool := range pools {
		offer, err := q.offer(pool)
		for _, i := range offer.Instances {
			if i.Spec.ClaimRef != nil {
				served[i.Spec.ClaimRef.LeaseUID] = true
			}
		}
		leases, leasesErr := index.LeasesOfPool(q.Leases, namespace+"/"+pool.Name)
		for _, l := range leases {
			if plan.HasInstance(l) {
				facts.WithInstance = append(facts.WithInstance, l)
			} else if l.Spec.PoolSelector == nil && waits(l) && mayWaitFor(pool, l, facts.NamespaceLabels[l.Namespace]) {
				offer.Named = append(offer.Named, l)
			}
		}
		if errs = append(errs, err, leasesErr); pool.DeletionTimestamp == nil {
			facts.Offers = append(facts.Offers, offer)
		}
	}
	selecting, err := index.LeasesSelecting(q.Leases, namespace)
	facts.Selecting = slices.DeleteFunc(selecting, func(l *v1alpha1.ClusterLease) bool { return !waits(l) })
	return facts, errors.Join(append(errs, err)...)
}

func mayWaitFor(pool *v1alpha1.ClusterPool, l *v1alpha1.ClusterLease, namespaceLabels map[string]string) bool {
	return l.Status.BoundReason() != v1alpha1.ReasonAccessMissing && plan.NamespaceAllowed(pool, l.Namespace, namespaceLabels).OK
}

// observeNamespace adds the labels of a lease's namespace if they matter, and reports whether they are known.
func (q LeaseQueue) observeNamespace(l *v1alpha1.ClusterLease, known map[string]map[string]string) bool {
	if _, found := known[l.Namespace]; found || l.Namespace == l.PoolNamespace() {
		return true
	}
	namespace, err := q.Namespaces.Get(l.Namespace)
	if err == nil {
		known[l.Namespace] = namespace.Labels
	}
	return err == nil
}

func (q LeaseQueue) offer(pool *v1alpha1.ClusterPool) (offer plan.PoolOffer, err error) {
	offer.Pool = pool
	offer.Hash, _ = plan.TemplateHash(pool) // the pool's reconcile reports an error
	if offer.Instances, err = index.InstancesInSlots(q.Instances, pool.Namespace+"/"+pool.Name); err != nil {
		return offer, err
	}
	offer.Spares, err = q.Unreserved(offer.Instances, func(i *v1alpha1.ClusterInstance) bool { return plan.Available(pool, i, offer.Hash) })
	if err == nil && pool.Spec.Lease != nil && pool.Spec.Lease.MaxPerNamespace > 0 {
		offer.Leased, err = q.Leased(pool)
	}
	return offer, err
}

// Unreserved returns the instances that fit, and that no lease names.
func (q LeaseQueue) Unreserved(instances []*v1alpha1.ClusterInstance, fits func(*v1alpha1.ClusterInstance) bool) (found []*v1alpha1.ClusterInstance, _ error) {
	for _, i := range instances {
		if !fits(i) || q.Claimed.Has(i) {
			continue
		}
		named, err := index.LeasesOfInstance(q.Leases, string(i.UID))
		if err != nil {
			return nil, err
		}
		if len(named) == 0 {
			found = append(found, i)
		}
	}
	return found, nil
}

// Leased counts the leases of each namespace that have an instance of the pool, or have just reserved one.
func (q LeaseQueue) Leased(pool *v1alpha1.ClusterPool) (map[string]int, error) {
	namespaces := map[types.UID]string{}
	selecting, selectingErr := index.LeasesSelecting(q.Leases, pool.Namespace)
	for _, l := range selecting {
		if name, _ := q.Claimed.Note(l); name == pool.Name {
			namespaces[l.UID] = l.Namespace
		}
	}
	leases, err := index.LeasesOfPool(q.Leases, pool.Namespace+"/"+pool.Name)
	for _, l := range leases {
		if plan.HasInstance(l) || (l.Spec.PoolSelector == nil && q.Claimed.Has(l)) {
			namespaces[l.UID] = l.Namespace
		}
	}
	leased := map[string]int{}
	for _, namespace := range namespaces {
		leased[namespace]++
	}
	return leased, errors.Join(selectingErr, err)
}

// Pointers returns the items of a list as a cache has them.
func Pointers[T corev1.ResourceQuota | v1alpha1.ClusterInstance | v1alpha1.ClusterPool | v1alpha1.Host](items []T) []*T {
	all := make([]*T, len(items))
	for n := range items {
		all[n] = &items[n]
	}
	return all
}
