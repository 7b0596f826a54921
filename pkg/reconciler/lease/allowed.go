package lease

import (
	"cmp"
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
)

// observePool adds what the caches know of the lease's pool. Nothing here fails, so a lease can always end.
func (r *Reconciler) observePool(f *plan.LeaseFacts) {
	l := f.Lease
	pool, err := r.Pools.ClusterPools(l.PoolNamespace()).Get(l.PoolName())
	if err == nil {
		f.Policy = cmp.Or(pool.Spec.Lease, &v1alpha1.LeasePolicy{}) // nil would leave the last known limits
		f.PoolTerminating = pool.DeletionTimestamp != nil
	}
	if l.Status.InstanceRef != nil && l.Namespace != l.PoolNamespace() {
		var labels map[string]string
		if namespace, err := r.Namespaces.Get(l.Namespace); err == nil {
			labels = namespace.Labels
		}
		f.ExtensionRefusal = plan.ExtensionRefusal(l, pool, labels)
	}
	f.WithoutPool = r.timeWithoutPool(l, f.Policy)
}

// decide returns the lease's next step. One that gives or refuses time to another namespace is
// decided from live reads: the lease's event can arrive before that of its pool or namespace.
func (r *Reconciler) decide(ctx context.Context, f *plan.LeaseFacts) (plan.LeasePlan, error) {
	l, next := f.Lease, plan.Lease(*f, r.Clock.Now())
	depends := next.Step == plan.LeaseRetime || next.Step == plan.LeaseRequestHold || next.Reason == v1alpha1.ReasonNamespaceNotAllowed || next.Reason == v1alpha1.ReasonHoldRefused
	if !depends || l.Ending() || l.Namespace == l.PoolNamespace() {
		return next, nil
	}
	pool, err := r.Client.GuestclusterV1alpha1().ClusterPools(l.PoolNamespace()).Get(ctx, l.PoolName(), metav1.GetOptions{})
	if catalog.ObjectNotFound(err) {
		pool, err = nil, nil
	}
	if err != nil {
		return next, fmt.Errorf("get pool: %w", err)
	}
	namespace, err := r.Kube.CoreV1().Namespaces().Get(ctx, l.Namespace, metav1.GetOptions{})
	if err != nil {
		return next, fmt.Errorf("get namespace: %w", err)
	}
	f.ExtensionRefusal = plan.ExtensionRefusal(l, pool, namespace.Labels)
	return plan.Lease(*f, r.Clock.Now()), nil
}

// timeWithoutPool counts from this process's first observation. A restart or an upgrade
// therefore ends no lease, and neither does a pool that is recreated.
func (r *Reconciler) timeWithoutPool(l *v1alpha1.ClusterLease, policy *v1alpha1.LeasePolicy) time.Duration {
	if !plan.WaitsWithoutPool(l, policy) {
		r.withoutPool.Delete(l.UID)
		return 0
	}
	since, _ := r.withoutPool.LoadOrStore(l.UID, r.Clock.Now())
	return r.Clock.Since(since.(time.Time))
}
