package binding

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

const (
	// placementDelay gathers the events of a namespace's pools, because a placement reads them all.
	placementDelay = 100 * time.Millisecond
	// gatherEach delays the placement of a new lease for each one that waits, so that a burst does not cost its square.
	gatherEach = 500 * time.Microsecond
	// newPoolPause is how often a lease without a match is looked at while a pool may be about to match.
	newPoolPause = time.Second
)

// placementKey stands for all leases that select among the pools of a namespace. No pool has an empty name.
func placementKey(namespace string) types.NamespacedName {
	return types.NamespacedName{Namespace: namespace}
}

// placeSoon follows a change in a namespace of pools. It does nothing unless a lease with a selector waits there.
func (r *Reconciler) placeSoon(namespace string) {
	if count, ok := r.selecting.Load(namespace); ok {
		r.EnqueueAfter(placementKey(namespace), max(placementDelay, time.Duration(count.(int))*gatherEach))
	}
}

// placeAfter handles the events of pools, instances, leases and namespaces.
func (r *Reconciler) placeAfter(obj any) {
	switch o := index.FinalState(obj).(type) {
	case *v1alpha1.ClusterLease:
		r.placeLease(o)
	case *corev1.Namespace:
		for namespace := range r.selecting.Range {
			r.placeSoon(namespace.(string))
		}
	case metav1.Object:
		r.placeSoon(o.GetNamespace())
	}
}

func (r *Reconciler) placeLease(l *v1alpha1.ClusterLease) {
	if l.Spec.PoolSelector == nil || !waits(l) {
		r.placeSoon(l.PoolNamespace())
		return
	}
	stored, _ := r.selecting.Load(l.PoolNamespace())
	count, _ := stored.(int)
	r.EnqueueAfter(placementKey(l.PoolNamespace()), time.Duration(count)*gatherEach)
}

// place gives each waiting lease with a selector one pool to wait for. It binds nothing:
// it enqueues a pool that has a spare, whose pass serves the leases in their order.
func (r *Reconciler) place(ctx context.Context, namespace string) error {
	r.selecting.LoadOrStore(namespace, 0) // before the caches are read, so that no later event is missed
	facts, err := r.placementFacts(ctx, namespace)
	if err == nil && len(facts.Leases) == 0 {
		r.selecting.Delete(namespace)
		return nil
	}
	r.selecting.Store(namespace, len(facts.Leases))
	placements, lookAgain := plan.PlaceLeases(facts, r.Clock.Now())
	if lookAgain > 0 {
		r.EnqueueAfter(placementKey(namespace), lookAgain)
	}
	var unmatched []plan.Placement
	group := errgroup.Group{}
	group.SetLimit(commits)
	for _, p := range placements {
		switch {
		case p.Spare:
			r.EnqueueAfter(types.NamespacedName{Namespace: namespace, Name: p.Pool.Name}, 0)
		case p.Wait.Reason == v1alpha1.ReasonNoMatchingPool:
			unmatched = append(unmatched, p)
		case p.Pool == nil:
			r.EnqueueAfter(placementKey(namespace), accessPause)
			group.Go(func() error { return r.tellIn(ctx, p.Lease, "", p.Wait) })
		case p.Wait.Reason != "" && r.stillWaits(p.Lease):
			group.Go(func() error { return r.tellIn(ctx, p.Lease, p.Pool.Name, p.Wait) })
		}
	}
	return errors.Join(err, group.Wait(), r.tellUnmatched(ctx, facts, unmatched))
}

// placementFacts returns what it could read, even with an error.
func (r *Reconciler) placementFacts(ctx context.Context, namespace string) (plan.PlacementFacts, error) {
	facts := plan.PlacementFacts{NamespaceLabels: map[string]map[string]string{}, AccessMissing: map[string]string{}}
	if leases, err := index.LeasesSelecting(r.Leases, namespace); len(leases) == 0 {
		return facts, err
	}
	pools, err := r.Pools.ClusterPools(namespace).List(labels.Everything())
	if err != nil {
		return facts, err
	}
	for _, pool := range pools {
		if pool.DeletionTimestamp != nil {
			continue
		}
		offer, err := r.offer(pool)
		if err != nil {
			return facts, err
		}
		facts.Offers = append(facts.Offers, offer)
	}
	if facts.Budget, err = r.budget.Plan(namespace); err != nil {
		return facts, err
	}
	// Leases are read after spares. A bind in between then makes a spare look free, which only
	// enqueues its pool. In the other order it would make a lease look unserved, which costs a cluster.
	leases, err := index.LeasesSelecting(r.Leases, namespace)
	errs := []error{err}
	for _, l := range leases {
		if !waits(l) || r.claimed.Has(l) {
			continue
		}
		if err := r.observeNamespace(ctx, l, facts); err != nil {
			errs = append(errs, err)
			continue
		}
		facts.Leases = append(facts.Leases, l)
	}
	return facts, errors.Join(errs...)
}

func (r *Reconciler) observeNamespace(ctx context.Context, l *v1alpha1.ClusterLease, facts plan.PlacementFacts) error {
	if l.Namespace != l.PoolNamespace() {
		namespace, err := r.Namespaces.Get(l.Namespace)
		if err != nil {
			return fmt.Errorf("get namespace of lease: %w", err)
		}
		facts.NamespaceLabels[l.Namespace] = namespace.Labels
	}
	command, ok, err := r.Access.Leases(ctx, l.Namespace)
	if err == nil && !ok {
		facts.AccessMissing[l.Namespace] = plan.AccessMissing(l.Namespace, command)
	}
	return err
}

func (r *Reconciler) offer(pool *v1alpha1.ClusterPool) (offer plan.PoolOffer, err error) {
	offer.Pool = pool
	if offer.Hash, err = plan.TemplateHash(pool); err != nil {
		return offer, err
	}
	key := pool.Namespace + "/" + pool.Name
	instances, instancesErr := index.InstancesInSlots(r.Instances, key)
	spares, sparesErr := r.available(pool, offer.Hash, plan.Available)
	leases, leasesErr := index.LeasesOfPool(r.Leases, key)
	offer.Instances, offer.Spares = instances, spares
	for _, l := range leases {
		if l.Spec.PoolSelector != nil || !waits(l) || r.claimed.Has(l) {
			continue
		}
		if reason := l.Status.BoundReason(); reason != v1alpha1.ReasonNamespaceNotAllowed && reason != v1alpha1.ReasonAccessMissing {
			offer.Named = append(offer.Named, l)
		}
	}
	if pool.Spec.Lease != nil && pool.Spec.Lease.MaxPerNamespace > 0 {
		offer.Held, err = r.held(pool)
	}
	return offer, errors.Join(instancesErr, sparesErr, leasesErr, err)
}

// tellUnmatched reads the pools live before it tells a lease for the first time: a run that is
// told gives up, and it may have been applied together with its pool.
func (r *Reconciler) tellUnmatched(ctx context.Context, facts plan.PlacementFacts, unmatched []plan.Placement) error {
	var live *v1alpha1.ClusterPoolList
	var errs []error
	for _, p := range unmatched {
		l := p.Lease
		if l.Status.BoundReason() != v1alpha1.ReasonNoMatchingPool {
			if live == nil {
				var err error
				if live, err = r.Client.GuestclusterV1alpha1().ClusterPools(l.PoolNamespace()).List(ctx, metav1.ListOptions{}); err != nil {
					return fmt.Errorf("list pools: %w", err)
				}
			}
			if slices.ContainsFunc(live.Items, func(pool v1alpha1.ClusterPool) bool {
				return plan.MayMatch(l, &pool, facts.NamespaceLabels[l.Namespace], r.Clock.Now())
			}) {
				r.EnqueueAfter(placementKey(l.PoolNamespace()), newPoolPause)
				continue
			}
		}
		errs = append(errs, r.tellIn(ctx, l, "", p.Wait))
	}
	return errors.Join(errs...)
}
