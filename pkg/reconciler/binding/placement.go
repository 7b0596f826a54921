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
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

const (
	// placementDelay gathers the events of a namespace's pools, because a placement reads them all.
	placementDelay = 100 * time.Millisecond
	// gatherEach delays the placement of a new lease for each one that waits, so that a burst does not cost its square.
	gatherEach = 500 * time.Microsecond
	// minimumStay limits the rate of a lease's moves. Among pools that grant it different priorities, a move can make the other pool look better.
	minimumStay = 2 * time.Second
	// newPoolPause is how often a lease without a match is looked at while a pool may be about to match.
	newPoolPause = time.Second
)

// placementKey stands for the queue of a namespace of pools. No pool has an empty name.
func placementKey(namespace string) types.NamespacedName {
	return types.NamespacedName{Namespace: namespace}
}

// lastPlan returns the latest decision for a namespace, and whether the next changes there need another.
func (r *Reconciler) lastPlan(namespace string) (decided plan.QueuePlan, active bool) {
	stored, active := r.plans.Load(namespace)
	decided, _ = stored.(plan.QueuePlan)
	return decided, active
}

// placeSoon follows a change in a namespace of pools. Without a budget, it does nothing unless a selector, a group or a run with several leases waits there.
func (r *Reconciler) placeSoon(namespace string) {
	if decided, active := r.lastPlan(namespace); active || r.budget.Limits(namespace).Exists() {
		r.EnqueueAfter(placementKey(namespace), max(placementDelay, time.Duration(len(decided.Placements))*gatherEach))
	}
}

// placeAfter handles the events of pools, instances, leases and namespaces.
func (r *Reconciler) placeAfter(obj any) {
	switch o := index.FinalState(obj).(type) {
	case *v1alpha1.ClusterLease:
		r.placeLease(o)
	case *corev1.Namespace:
		for namespace := range r.plans.Range {
			r.placeSoon(namespace.(string))
		}
	case metav1.Object:
		r.placeSoon(o.GetNamespace())
	}
}

func (r *Reconciler) placeLease(l *v1alpha1.ClusterLease) {
	decided, active := r.lastPlan(l.PoolNamespace())
	switch {
	case l.Spec.PoolSelector != nil && mayServe(l):
		r.EnqueueAfter(placementKey(l.PoolNamespace()), time.Duration(len(decided.Placements))*gatherEach)
	case !active && l.Wanted() && r.hasSiblings(l):
		r.EnqueueAfter(placementKey(l.PoolNamespace()), placementDelay)
	default:
		r.placeSoon(l.PoolNamespace())
	}
}

func (r *Reconciler) queue() kit.LeaseQueue {
	return kit.LeaseQueue{Demand: kit.Demand{Instances: r.Instances, Leases: r.Leases, Namespaces: r.Namespaces}, Pools: r.Pools, Claimed: &r.claimed, Waits: mayServe}
}

// decide returns what it could read, even with an error.
func (r *Reconciler) decide(ctx context.Context, namespace string) (plan.QueueFacts, plan.QueuePlan, error) {
	facts, err := r.queue().Facts(namespace, r.budget.Limits(namespace))
	errs := []error{err}
	facts.Selecting = slices.DeleteFunc(facts.Selecting, func(l *v1alpha1.ClusterLease) bool {
		command, ok, err := r.Access.Leases(ctx, l.Namespace)
		if err != nil {
			errs = append(errs, err)
		} else if !ok {
			facts.AccessMissing[l.Namespace] = plan.AccessMissing(l.Namespace, command)
		}
		return err != nil
	})
	return facts, plan.Queue(facts, r.Clock.Now()), errors.Join(errs...)
}

// place decides the queue of a namespace, and gives each lease with a selector one pool to wait for.
// It binds nothing: it enqueues the pools, whose passes follow the decision.
func (r *Reconciler) place(ctx context.Context, namespace string) error {
	r.plans.LoadOrStore(namespace, plan.QueuePlan{}) // before the caches are read, so that no later event is missed
	waiting, groupErr := r.admitGroups(ctx, namespace)
	hasGroups := len(waiting) > 0
	facts, decided, err := r.decide(ctx, namespace)
	for _, p := range decided.Placements {
		waiting = append(waiting, p.Lease)
	}
	runs := r.runsWithSeveral(waiting)
	r.plans.Store(namespace, decided)
	needed := hasGroups || facts.Budget.Exists() || len(facts.Selecting)+len(runs) > 0
	if !needed && err == nil {
		r.plans.Delete(namespace)
		return nil
	}
	if decided.LookAgain > 0 {
		r.EnqueueAfter(placementKey(namespace), decided.LookAgain)
	}
	var unmatched []plan.Placement
	passes := map[string]bool{}
	group := errgroup.Group{}
	group.SetLimit(commits)
	for _, p := range decided.Placements {
		switch {
		case p.Wait.Reason == v1alpha1.ReasonNoMatchingPool:
			unmatched = append(unmatched, p)
		case p.Pool == nil:
			r.EnqueueAfter(placementKey(namespace), accessPause)
			group.Go(func() error { return r.tellIn(ctx, p.Lease, "", p.Wait) })
		case p.Wait.Reason != "" && r.justTold(p.Lease):
			r.EnqueueAfter(placementKey(namespace), minimumStay)
		case p.Wait.Reason != "" && r.stillWaits(p.Lease):
			group.Go(func() error { return r.tellIn(ctx, p.Lease, p.Pool.Name, p.Wait) })
		case p.Spare && p.Lease.Spec.PoolSelector != nil, facts.Budget.Exists():
			passes[p.Pool.Name] = true
		}
	}
	for pool := range passes {
		r.EnqueueAfter(types.NamespacedName{Namespace: namespace, Name: pool}, 0)
	}
	return errors.Join(err, groupErr, group.Wait(), r.tellUnmatched(ctx, facts, unmatched), r.breakCircle(ctx, namespace, runs))
}

// justTold reports whether a lease was told its position less than minimumStay ago.
func (r *Reconciler) justTold(l *v1alpha1.ClusterLease) bool {
	told := l.Status.QueuePositionTime
	return told != nil && r.Clock.Since(told.Time).Abs() < minimumStay
}

// planFor returns the decision that a pool's pass follows. It is a new one if the last may have missed something that matters to the pool's own leases.
func (r *Reconciler) planFor(ctx context.Context, pool *v1alpha1.ClusterPool, waiting []plan.WaitingLease, spares int) (plan.QueuePlan, error) {
	decided, _ := r.lastPlan(pool.Namespace)
	if len(waiting) == 0 {
		return decided, nil
	}
	budgeted := r.budget.Limits(pool.Namespace).Exists()
	outdated := budgeted && slices.ContainsFunc(waiting, func(w plan.WaitingLease) bool { return !decided.Knows(w.Lease) })
	if spares > 0 {
		selecting, _ := index.LeasesSelecting(r.Leases, pool.Namespace) // NewController has added the index
		scarce := len(waiting)+len(selecting) > spares
		outdated = outdated || scarce && (budgeted || len(selecting) > 0)
	}
	if !outdated {
		return decided, nil
	}
	_, decided, err := r.decide(ctx, pool.Namespace)
	return decided, err
}

// tellUnmatched reads the pools live before it tells a lease for the first time: a run that is
// told gives up, and it may have been applied together with its pool.
func (r *Reconciler) tellUnmatched(ctx context.Context, facts plan.QueueFacts, unmatched []plan.Placement) error {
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
