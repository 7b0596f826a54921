package host

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
	poolinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterpool"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/hostrun"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// NewController creates the controller of Hosts.
func NewController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := newDependencies(ctx)
	impl := kit.NewImpl(ctx, "guestcluster-host", r.Hosts.HostInformer, r.reconcileHost)
	enqueue := func(hosts []*v1alpha1.Host) {
		for _, h := range hosts {
			impl.Enqueue(h)
		}
	}
	kit.WatchBoth(ctx, r.Hosts.HostInformer, func(h *v1alpha1.Host) {
		enqueue(append(r.Hosts.Facts(nil, h).SameMachineID, h))
		enqueue(r.Hosts.SameHostname(h))
	})
	kit.Handle(ctx, r.Hosts.InventoryInformer, index.HandleUnless(index.OnlyStatusChanged[*v1alpha1.HostInventory], func(obj any) {
		if v, ok := index.FinalState(obj).(*v1alpha1.HostInventory); ok { // no Host depends on its status
			enqueue(r.Hosts.HostsOf(v.Namespace, v.Name))
		}
	}))
	r.watchConsumers(ctx, func(inventory types.NamespacedName, consumer types.UID) {
		enqueue(slices.DeleteFunc(r.Hosts.HeldBy(inventory.Namespace, inventory.Name, consumer), func(h *v1alpha1.Host) bool {
			return h.Spec.Claim == nil || h.Spec.Claim.ConsumerUID != consumer
		}))
	})
	kit.WatchRuns(ctx, impl, v1alpha1.Kind("Host"))
	kit.WatchNamespaces(ctx, impl, r.Hosts.HostInformer)
	return impl
}

// NewInventoryController creates the controller of HostInventories.
func NewInventoryController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := newDependencies(ctx)
	impl := kit.NewImpl(ctx, "guestcluster-host-inventory", r.Hosts.InventoryInformer, r.reconcileInventory)
	r.watchInventories(ctx, impl, r.gather(impl, 1))
	kit.WatchRuns(ctx, impl, v1alpha1.Kind("HostInventory"))
	kit.WatchNamespaces(ctx, impl, r.Hosts.InventoryInformer)
	return impl
}

// NewAllocationController creates the controller that allocates the hosts of each inventory.
func NewAllocationController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := newDependencies(ctx)
	impl := kit.NewImpl(ctx, "guestcluster-host-allocation", r.Hosts.InventoryInformer, r.allocate)
	kit.Must(ctx, r.allocated.Forget(r.Hosts.HostInformer))
	soon := r.gather(impl, 5) // leases wait for its passes, which are cheap
	r.watchInventories(ctx, impl, soon)
	r.watchConsumers(ctx, func(inventory types.NamespacedName, _ types.UID) { soon(inventory) })
	return impl
}

// dependencies are the clients and caches of the controllers.
type dependencies struct {
	hostrun.Runner
	instances  listers.ClusterInstanceLister
	pools      listers.ClusterPoolLister
	leases     listers.ClusterLeaseLister
	leaseIndex cache.Indexer
	repairs    *kit.Repairs
	// allocated has the cached Hosts that the allocator has overwritten.
	allocated index.Unseen
}

func newDependencies(ctx context.Context) *dependencies {
	leases := leaseinformer.Get(ctx)
	kit.Must(ctx, index.Leases(leases.Informer()))
	runner := hostrun.New(ctx)
	return &dependencies{
		Runner: runner, instances: instanceinformer.Get(ctx).Lister(), pools: poolinformer.Get(ctx).Lister(),
		leases: leases.Lister(), leaseIndex: leases.Informer().GetIndexer(), repairs: kit.NewRepairs(runner.Clock),
	}
}

// gather returns a function that enqueues an inventory after a part of the time for which its events gather.
func (r *dependencies) gather(impl *controller.Impl, divisor time.Duration) func(types.NamespacedName) {
	return func(inventory types.NamespacedName) {
		impl.EnqueueKeyAfter(inventory, r.Hosts.Gather(inventory.Namespace, inventory.Name)/divisor)
	}
}

// watchInventories enqueues an inventory at once for a user's change, and soon for one of its status or its Hosts.
func (r *dependencies) watchInventories(ctx context.Context, impl *controller.Impl, soon func(types.NamespacedName)) {
	kit.WatchOwn[*v1alpha1.HostInventory](ctx, r.Hosts.InventoryInformer, impl, soon)
	kit.WatchBoth(ctx, r.Hosts.HostInformer, func(h *v1alpha1.Host) {
		soon(types.NamespacedName{Namespace: h.Namespace, Name: h.Spec.InventoryRef.Name})
	})
}

func (r *dependencies) watchConsumers(ctx context.Context, handle func(inventory types.NamespacedName, consumer types.UID)) {
	kit.WatchBoth(ctx, r.CAPI.SSHMachines.Informer, func(m *infrav1.SSHMachine) {
		if inventory := plan.MachineInventory(m); inventory != "" {
			handle(types.NamespacedName{Namespace: m.Namespace, Name: inventory}, m.ConsumerUID())
		}
	})
	kit.WatchBoth(ctx, instanceinformer.Get(ctx).Informer(), func(i *v1alpha1.ClusterInstance) {
		if t := i.Spec.Template.Host; t != nil {
			handle(types.NamespacedName{Namespace: i.Namespace, Name: t.InventoryRef.Name}, i.UID)
		}
	})
}
