package budget

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"knative.dev/pkg/logging"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
	poolinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterpool"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// batchInterval joins a burst of events into one plan.
const batchInterval = 100 * time.Millisecond

// WatchInstances enqueues the waiting instances whose status no longer agrees with the plan.
func (k *Keeper) WatchInstances(ctx context.Context, enqueue func(types.NamespacedName)) {
	k.watch(ctx, func(namespace string, shares plan.BudgetPlan) {
		instances, _ := k.instances.ClusterInstances(namespace).List(labels.Everything())
		for _, i := range instances {
			ready := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionReady)
			if i.Status.ReadyReason() == v1alpha1.ReasonWaitingForBudget && ready.Message != shares.Waits[i.UID] {
				enqueue(types.NamespacedName{Namespace: namespace, Name: i.Name})
			}
		}
	})
}

// WatchPools enqueues the pools that have a spare to delete or to replace, or whose sizeInBudget has changed.
func (k *Keeper) WatchPools(ctx context.Context, enqueue func(types.NamespacedName)) {
	k.watch(ctx, func(namespace string, shares plan.BudgetPlan) {
		instances, _ := k.instances.ClusterInstances(namespace).List(labels.Everything())
		for _, i := range instances {
			if shares.Evictions[i.UID] != "" {
				enqueue(types.NamespacedName{Namespace: namespace, Name: i.Spec.PoolRef.Name})
			}
		}
		pools, _ := k.pools.ClusterPools(namespace).List(labels.Everything())
		for _, pool := range pools {
			outdated := meta.IsStatusConditionFalse(pool.Status.Conditions, v1alpha1.ConditionAllInstancesCurrent)
			if outdated || !ptr.Equal(pool.Status.SizeInBudget, shares.Full[pool.UID]) {
				enqueue(types.NamespacedName{Namespace: namespace, Name: pool.Name})
			}
		}
	})
}

// watch plans a namespace again after each change that can affect its budget. Enqueuing
// all of its pools and instances instead would make each of them compute that plan.
func (k *Keeper) watch(ctx context.Context, changed func(namespace string, shares plan.BudgetPlan)) {
	queue := workqueue.NewTypedDelayingQueue[string]()
	context.AfterFunc(ctx, queue.ShutDown)
	ifBudgeted := func(namespace string, after time.Duration) {
		if k.cachedBudget(namespace).Exists() {
			queue.AddAfter(namespace, after)
		}
	}
	kit.WatchBoth(ctx, quotasFrom(ctx), func(q *corev1.ResourceQuota) {
		if len(q.Spec.Hard) > 0 {
			queue.AddAfter(q.Namespace, batchInterval)
		}
	})
	kit.Watch(ctx, instanceinformer.Get(ctx).Informer(), func(i *v1alpha1.ClusterInstance) { ifBudgeted(i.Namespace, batchInterval) })
	kit.Watch(ctx, poolinformer.Get(ctx).Informer(), func(p *v1alpha1.ClusterPool) { ifBudgeted(p.Namespace, batchInterval) })
	kit.WatchUnless(ctx, leaseinformer.Get(ctx).Informer(), kit.SameDemand, func(l *v1alpha1.ClusterLease) {
		ifBudgeted(l.PoolNamespace(), batchInterval)
	})
	go func() {
		for namespace, stopped := queue.Get(); !stopped; namespace, stopped = queue.Get() {
			if shares, err := k.Plan(namespace); err != nil {
				logging.FromContext(ctx).Errorw("Cannot divide the budget", "namespace", namespace, "error", err)
			} else {
				changed(namespace, shares)
			}
			queue.Done(namespace)
			ifBudgeted(namespace, recheck)
		}
	}()
}
