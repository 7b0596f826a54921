package pool

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"
	kubeclient "knative.dev/pkg/client/injection/kube/client"
	namespaceinformer "knative.dev/pkg/client/injection/kube/informers/core/v1/namespace"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection/clients/dynamicclient"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/injection/client"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
	poolinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterpool"
	bundleinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/crcbundle"
	poolreconciler "opdev.io/guestcluster/pkg/client/injection/reconciler/guestcluster/v1alpha1/clusterpool"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/budget"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// A pool looks at all of its instances. It waits for more events before, longer
// the more it has: a burst of leases would else cost the square of their number.
const gatherEach = 6 * time.Millisecond

// NewController wires the pool reconciler to pools, instances, leases, bundles,
// namespaces and the catalog of Pipelines.
func NewController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	ctx = event.WithLog(ctx, "clusterpool-controller")
	pools, instances, leases := poolinformer.Get(ctx), instanceinformer.Get(ctx), leaseinformer.Get(ctx)
	bundles, namespaces := bundleinformer.Get(ctx), namespaceinformer.Get(ctx)
	kit.Must(ctx, index.Leases(leases.Informer()), index.Instances(instances.Informer()))
	r := &Reconciler{
		Client:     client.Get(ctx),
		Kube:       kubeclient.Get(ctx),
		Instances:  instances.Informer().GetIndexer(),
		Leases:     leases.Informer().GetIndexer(),
		Bundles:    bundles.Lister(),
		Namespaces: namespaces.Lister(),
		Access:     access.FromContext(ctx),
		Catalog:    catalog.FromContext(ctx),
		Clock:      clocks.From(ctx),
		pools:      pools.Lister(),
		hosts:      hostclient.From(ctx),
		dynamic:    dynamicclient.Get(ctx),
		exposure:   expose.SettingsFrom(ctx),
		budget:     budget.New(ctx),
	}
	impl := poolreconciler.NewImpl(ctx, r, func(*controller.Impl) controller.Options {
		return controller.Options{SkipStatusUpdates: true, FinalizerName: guestcluster.PoolFinalizer}
	})
	index.ReportDenials(event.NewRecorder(ctx, "guestcluster-pool"), impl, pools.Informer().GetStore(), r.reportDenial)
	index.Persist(impl)
	r.EnqueueAfter = impl.EnqueueAfter

	kit.Must(ctx, r.unseen.Forget(pools.Informer(), instances.Informer()), r.watchProviders(ctx, impl))
	resync := func() { impl.GlobalResync(pools.Informer()) }
	kit.Must(ctx, r.Catalog.AddHandler(resync))
	soon := func(key types.NamespacedName) {
		var wait time.Duration
		if pool, err := pools.Lister().ClusterPools(key.Namespace).Get(key.Name); err == nil {
			wait = time.Duration(pool.Status.TotalInstances) * gatherEach
		}
		impl.EnqueueKeyAfter(key, wait)
	}
	kit.WatchOwn[*v1alpha1.ClusterPool](ctx, pools.Informer(), impl, soon)
	kit.Handle(ctx, instances.Informer(), index.HandleAll(index.EnqueuePoolOfInstance(soon)))
	kit.Handle(ctx, leases.Informer(), index.HandleUnless(kit.SameDemand, index.EnqueuePoolOfLease(soon)))
	r.budget.WatchPools(ctx, soon)
	r.budget.WatchLimits(ctx, soon)
	kit.WatchNamespaces(ctx, impl, pools.Informer())
	return impl
}
