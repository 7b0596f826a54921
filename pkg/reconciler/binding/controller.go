package binding

import (
	"context"

	tektonclient "github.com/tektoncd/pipeline/pkg/client/injection/client"
	pipelineruninformer "github.com/tektoncd/pipeline/pkg/client/injection/informers/pipeline/v1/pipelinerun"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	kubeclient "knative.dev/pkg/client/injection/kube/client"
	namespaceinformer "knative.dev/pkg/client/injection/kube/informers/core/v1/namespace"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	client "opdev.io/guestcluster/pkg/client/injection/client"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
	poolinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterpool"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/holder"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/budget"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// queueName is part of the election Lease's name: unique among our controllers.
const queueName = "guestcluster-binding"

// NewController wires the binding to pools, leases, instances and namespaces.
func NewController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	ctx = event.WithLog(ctx, queueName)
	leases, instances, pools := leaseinformer.Get(ctx), instanceinformer.Get(ctx), poolinformer.Get(ctx)
	namespaces := namespaceinformer.Get(ctx)
	kit.Must(ctx, index.Leases(leases.Informer()), index.Instances(instances.Informer()))
	r := &Reconciler{
		Client:     client.Get(ctx),
		Pools:      pools.Lister(),
		Leases:     leases.Informer().GetIndexer(),
		Instances:  instances.Informer().GetIndexer(),
		Namespaces: namespaces.Lister(),
		Access:     access.FromContext(ctx),
		Holders:    &holder.Checker{Client: tektonclient.Get(ctx), Lister: pipelineruninformer.Get(ctx).Lister()},
		Clock:      clocks.From(ctx),
		Events:     event.NewRecorder(ctx, queueName),
		kube:       kubeclient.Get(ctx),
		budget:     budget.New(ctx),
		hosts:      hostclient.From(ctx),
	}
	impl := kit.Lead(ctx, queueName, r, &r.LeaderAwareFuncs, func() []types.NamespacedName {
		keys := kit.Keys(pools.Informer(), func(*v1alpha1.ClusterPool) bool { return true })
		ofLease := index.EnqueuePoolOfLease(func(key types.NamespacedName) { keys = append(keys, key) })
		for _, lease := range r.Leases.List() { // its pool may not exist
			ofLease(lease)
			if l := lease.(*v1alpha1.ClusterLease); mayTell(l) {
				keys = append(keys, placementKey(l.PoolNamespace()))
			}
		}
		return keys
	})
	r.EnqueueAfter = impl.EnqueueKeyAfter

	handlers := map[cache.SharedIndexInformer]cache.ResourceEventHandler{
		pools.Informer():      index.HandleAll(impl.Enqueue),
		leases.Informer():     index.HandleUnless(r.alreadyServed, index.EnqueuePoolOfLease(impl.EnqueueKey)),
		instances.Informer():  index.HandleUnless(staysClaimed, index.EnqueuePoolOfInstance(impl.EnqueueKey)),
		namespaces.Informer(): index.HandleAll(func(any) { impl.FilteredGlobalResync(hasWaiting(leases.Informer().GetIndexer()), pools.Informer()) }),
	}
	for informer, handler := range handlers {
		kit.Handle(ctx, informer, handler)
		kit.Handle(ctx, informer, index.HandleAll(r.placeAfter))
	}
	kit.Must(ctx, r.claimed.Forget(leases.Informer(), instances.Informer()), r.told.Forget(leases.Informer()))
	return impl
}

// alreadyServed reports whether passes count a lease as served, by the same instance, before and after an update.
// They read nothing else of such a lease.
func (r *Reconciler) alreadyServed(before, after *v1alpha1.ClusterLease) bool {
	if !plan.HasInstance(after) {
		return false
	}
	if before.Status.InstanceRef == nil {
		pool, reserved := r.claimed.Note(before)
		return reserved && pool == after.PoolName() && after.Status.BoundReason() == v1alpha1.ReasonClaiming
	}
	return plan.HasInstance(before) && *before.Status.InstanceRef == *after.Status.InstanceRef
}

// staysClaimed reports whether an update leaves an instance claimed that had been provisioned before.
// No lease can get it, and no lease's message tells of its progress.
func staysClaimed(before, after *v1alpha1.ClusterInstance) bool {
	return after.Spec.ClaimRef != nil && before.Status.ReadyTime != nil
}

// hasWaiting keeps label changes of namespaces from waking pools that nobody waits for.
func hasWaiting(leases cache.Indexer) func(any) bool {
	return func(obj any) bool {
		pool, ok := obj.(*v1alpha1.ClusterPool)
		if !ok {
			return false
		}
		found, err := index.LeasesOfPool(leases, pool.Namespace+"/"+pool.Name)
		if err != nil {
			return false
		}
		for _, l := range found {
			if mayServe(l) {
				return true
			}
		}
		return false
	}
}
