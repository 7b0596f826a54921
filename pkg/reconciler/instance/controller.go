package instance

import (
	"context"
	"time"

	pipelineclient "github.com/tektoncd/pipeline/pkg/client/injection/client"
	pipelineruninformer "github.com/tektoncd/pipeline/pkg/client/injection/informers/pipeline/v1/pipelinerun"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	kubeclient "knative.dev/pkg/client/injection/kube/client"
	namespaceinformer "knative.dev/pkg/client/injection/kube/informers/core/v1/namespace"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection/clients/dynamicclient"

	"opdev.io/guestcluster/internal/base/topology"
	controllerconfig "opdev.io/guestcluster/internal/config"
	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/injection/client"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
	poolinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterpool"
	bundleinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/crcbundle"
	instancereconciler "opdev.io/guestcluster/pkg/client/injection/reconciler/guestcluster/v1alpha1/clusterinstance"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/budget"
	"opdev.io/guestcluster/pkg/reconciler/internal/cordon"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/reconciler/internal/readyz"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
)

// NewController makes the instance controller.
func NewController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	ctx = event.WithLog(ctx, "clusterinstance-controller")
	config := configFrom(ctx)
	r := &Reconciler{
		client: client.Get(ctx), kube: kubeclient.Get(ctx), tekton: pipelineclient.Get(ctx), dynamic: dynamicclient.Get(ctx),
		instances: instanceinformer.Get(ctx).Lister(), leases: leaseinformer.Get(ctx).Lister(),
		pools: poolinformer.Get(ctx).Lister(), namespaces: namespaceinformer.Get(ctx).Lister(), runs: pipelineruninformer.Get(ctx).Lister(),
		catalog: catalog.FromContext(ctx), access: access.FromContext(ctx), clock: clocks.From(ctx), budget: budget.New(ctx),
		warnings: follow.NewWarnings(), metrics: metrics.New(ctx), repaired: newTimes(), revoked: newTimes(), looked: newTimes(),
		stopped: newTimes(), streaks: newStreaks(),
		turns: clocks.Turns{Found: instanceinformer.Get(ctx).Informer().GetIndexer()},
	}
	var impl *controller.Impl
	r.useProviders(provider.Base{
		Hosts: hostclient.From(ctx), Bundles: bundleinformer.Get(ctx).Lister(), Exposure: expose.SettingsFrom(ctx),
		Nodes: cordon.From(ctx),
		Wake:  func(key types.NamespacedName) { impl.EnqueueKey(key) },
		Readyz: readyz.New(ctx, config.Dial, func(i metav1.Object) {
			r.repaired.forget(i.GetUID())
			impl.EnqueueKey(types.NamespacedName{Namespace: i.GetNamespace(), Name: i.GetName()})
		}),
	})
	impl = instancereconciler.NewImpl(ctx, r, func(*controller.Impl) controller.Options {
		return controller.Options{SkipStatusUpdates: true, FinalizerName: guestcluster.InstanceFinalizer}
	})
	kit.Must(ctx, metrics.CountUsage(ctx, impl.Reconciler.(leader).IsLeaderFor))
	index.ReportDenials(event.NewRecorder(ctx, "guestcluster-instance"), impl, instanceinformer.Get(ctx).Informer().GetStore(), r.reportDenial)
	index.Persist(impl)
	r.prober = config.NewProber(ctx, impl.EnqueueKey)
	watch(ctx, impl, r)
	watchKinds(ctx, impl, r)
	return impl
}

// leader is what a generated reconciler knows of its election.
type leader interface {
	IsLeaderFor(types.NamespacedName) bool
}

func watch(ctx context.Context, impl *controller.Impl, r *Reconciler) {
	kit.Watch(ctx, instanceinformer.Get(ctx).Informer(), func(i *v1alpha1.ClusterInstance) { impl.Enqueue(i) })
	kit.Handle(ctx, instanceinformer.Get(ctx).Informer(), index.Gone(func(obj any) {
		if i, ok := obj.(*v1alpha1.ClusterInstance); ok {
			r.forget(i) // the prober keeps its credentials, and somebody else may have removed the finalizer
		}
	}))
	r.budget.WatchInstances(ctx, impl.EnqueueKey)
	kit.WatchRuns(ctx, impl, v1alpha1.Kind("ClusterInstance"))
	cordon.From(ctx).OnCordon(ctx, func() { r.enqueueSpares(impl) })
	kit.Handle(ctx, leaseinformer.Get(ctx).Informer(), leaseHandler(impl.EnqueueKey))
	kit.Handle(ctx, poolinformer.Get(ctx).Informer(), index.Gone(func(obj any) {
		if pool, ok := obj.(*v1alpha1.ClusterPool); ok {
			r.enqueuePool(impl, pool)
		}
	}))
	kit.Watch(ctx, namespaceinformer.Get(ctx).Informer(), func(ns *corev1.Namespace) { r.enqueueUnready(impl, ns.Name) })
	for _, w := range r.providers.Watches(ctx) {
		if w.Instances == nil {
			continue
		}
		kit.Handle(ctx, w.Informer, provider.Handler(w, w.Instances, func(i *v1alpha1.ClusterInstance, delay time.Duration) {
			if w.Network {
				r.repaired.forget(i.UID)
			}
			impl.EnqueueAfter(i, delay)
		}))
	}
	kit.Must(ctx, r.catalog.AddHandler(func() { r.enqueueUnready(impl, corev1.NamespaceAll) }))
	controllerconfig.From(ctx).AddHandler(func() { r.repairAll(impl) })
}

// repairAll applies changed settings to the Service and Routes of every instance.
func (r *Reconciler) repairAll(impl *controller.Impl) {
	list, _ := r.instances.List(labels.Everything()) // a cache does not fail
	for _, i := range list {
		r.repaired.forget(i.UID)
		impl.EnqueueSlow(i)
	}
}

// enqueueSpares reconciles the spares whose pods can be on a machine that was cordoned.
func (r *Reconciler) enqueueSpares(impl *controller.Impl) {
	list, _ := r.instances.List(labels.Everything()) // a cache does not fail
	for _, i := range list {
		if topology.Of(i.Spec.Type).Drained && provider.IsSpare(i) {
			impl.Enqueue(i)
		}
	}
}

// leaseHandler enqueues the instance that a lease names. An instance asks of its lease only
// whether plan.ClaimStands, which is true for as long as that lease names it and has not ended.
func leaseHandler(enqueue func(types.NamespacedName)) cache.ResourceEventHandler {
	return index.HandleUnless(func(_, after *v1alpha1.ClusterLease) bool { return !after.Ended() }, func(obj any) {
		if lease, ok := index.FinalState(obj).(*v1alpha1.ClusterLease); ok && lease.Status.InstanceRef != nil {
			enqueue(types.NamespacedName{Namespace: lease.Status.InstanceRef.Namespace, Name: lease.Status.InstanceRef.Name})
		}
	})
}

// enqueuePool looks at the instances that a pool which is gone left behind.
func (r *Reconciler) enqueuePool(impl *controller.Impl, pool *v1alpha1.ClusterPool) {
	list, err := r.instances.ClusterInstances(pool.Namespace).List(labels.Everything())
	if err != nil {
		return
	}
	for _, i := range list {
		if i.Spec.PoolRef != nil && i.Spec.PoolRef.UID == pool.UID {
			impl.Enqueue(i)
		}
	}
}

// enqueueUnready looks again at the instances that may wait for a namespace or
// for the catalog, and at those that are destroyed in it.
func (r *Reconciler) enqueueUnready(impl *controller.Impl, namespace string) {
	list, err := r.instances.ClusterInstances(namespace).List(labels.Everything())
	if err != nil {
		return
	}
	for _, i := range list {
		if i.DeletionTimestamp != nil || (i.Status.ReadyTime == nil && !i.IsFailed()) {
			impl.Enqueue(i)
		}
	}
}
