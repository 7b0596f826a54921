package host

import (
	"context"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	tekton "github.com/tektoncd/pipeline/pkg/client/clientset/versioned"
	tektonclient "github.com/tektoncd/pipeline/pkg/client/injection/client"
	pipelineruninformer "github.com/tektoncd/pipeline/pkg/client/injection/informers/pipeline/v1/pipelinerun"
	pipelinelisters "github.com/tektoncd/pipeline/pkg/client/listers/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"
	kubeclient "knative.dev/pkg/client/injection/kube/client"
	namespaceinformer "knative.dev/pkg/client/injection/kube/informers/core/v1/namespace"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/internal/controller/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/pkg/client/injection/client"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
)

// NewController creates the controller of Hosts.
func NewController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := newDependencies(ctx)
	impl := newImpl(ctx, "guestcluster-host", r.hosts.HostInformer, r.reconcileHost)
	enqueue := func(hosts []*v1alpha1.Host) {
		for _, h := range hosts {
			impl.Enqueue(h)
		}
	}
	watch(ctx, r.hosts.HostInformer, func(h *v1alpha1.Host) {
		enqueue(append(r.hosts.Facts(nil, h).SameMachineID, h))
		enqueue(r.hosts.SameHostname(h))
	})
	watch(ctx, r.hosts.InventoryInformer, func(v *v1alpha1.HostInventory) { enqueue(r.hosts.HostsOf(v.Namespace, v.Name)) })
	r.watchConsumers(ctx, func(inventory types.NamespacedName, consumer types.UID) {
		enqueue(slices.DeleteFunc(r.hosts.HostsOf(inventory.Namespace, inventory.Name), func(h *v1alpha1.Host) bool {
			return h.Spec.Claim == nil || h.Spec.Claim.ConsumerUID != consumer
		}))
	})
	watchRuns(ctx, impl, v1alpha1.Kind("Host"))
	watchNamespaces(ctx, impl, r.hosts.HostInformer)
	return impl
}

// NewInventoryController creates the controller of HostInventories.
func NewInventoryController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := newDependencies(ctx)
	impl := newImpl(ctx, "guestcluster-host-inventory", r.hosts.InventoryInformer, r.reconcileInventory)
	r.watchInventories(ctx, impl)
	watchRuns(ctx, impl, v1alpha1.Kind("HostInventory"))
	watchNamespaces(ctx, impl, r.hosts.InventoryInformer)
	return impl
}

// NewAllocationController creates the controller that allocates the hosts of each inventory.
func NewAllocationController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := newDependencies(ctx)
	impl := newImpl(ctx, "guestcluster-host-allocation", r.hosts.InventoryInformer, r.allocate)
	r.watchInventories(ctx, impl)
	r.watchConsumers(ctx, func(inventory types.NamespacedName, _ types.UID) { impl.EnqueueKey(inventory) })
	return impl
}

// dependencies are the clients and caches of the controllers.
type dependencies struct {
	hosts  *hostclient.Client
	capi   *hostclient.ClusterAPI
	client versioned.Interface
	kube   kubernetes.Interface
	tekton tekton.Interface

	instances  listers.ClusterInstanceLister
	namespaces corelisters.NamespaceLister
	runs       pipelinelisters.PipelineRunLister

	catalog *catalog.Catalog
	access  *access.Checker
	clock   clock.PassiveClock
}

func newDependencies(ctx context.Context) *dependencies {
	return &dependencies{
		hosts: hostclient.From(ctx), capi: hostclient.From(ctx).ClusterAPI, client: client.Get(ctx), kube: kubeclient.Get(ctx), tekton: tektonclient.Get(ctx),
		instances: instanceinformer.Get(ctx).Lister(), namespaces: namespaceinformer.Get(ctx).Lister(), runs: pipelineruninformer.Get(ctx).Lister(),
		catalog: catalog.FromContext(ctx), access: access.FromContext(ctx), clock: clocks.From(ctx),
	}
}

func (r *dependencies) watchInventories(ctx context.Context, impl *controller.Impl) {
	watch(ctx, r.hosts.InventoryInformer, func(v *v1alpha1.HostInventory) { impl.Enqueue(v) })
	watch(ctx, r.hosts.HostInformer, func(h *v1alpha1.Host) {
		impl.EnqueueKey(types.NamespacedName{Namespace: h.Namespace, Name: h.Spec.InventoryRef.Name})
	})
}

func (r *dependencies) watchConsumers(ctx context.Context, handle func(inventory types.NamespacedName, consumer types.UID)) {
	watch(ctx, r.capi.SSHMachines.Informer, func(m *infrav1.SSHMachine) {
		if inventory := plan.MachineInventory(m); inventory != "" {
			handle(types.NamespacedName{Namespace: m.Namespace, Name: inventory}, m.UID)
		}
	})
	watch(ctx, instanceinformer.Get(ctx).Informer(), func(i *v1alpha1.ClusterInstance) {
		if t := i.Spec.Template.Host; t != nil {
			handle(types.NamespacedName{Namespace: i.Namespace, Name: t.InventoryRef.Name}, i.UID)
		}
	})
}

func watchRuns(ctx context.Context, impl *controller.Impl, owner schema.GroupKind) {
	owned := controller.FilterControllerGK(owner)
	watch(ctx, pipelineruninformer.Get(ctx).Informer(), func(run *pipelinev1.PipelineRun) {
		if owned(run) {
			impl.EnqueueControllerOf(run)
		}
	})
}

func watchNamespaces(ctx context.Context, impl *controller.Impl, objects cache.SharedIndexInformer) {
	watch(ctx, namespaceinformer.Get(ctx).Informer(), func(ns *corev1.Namespace) {
		impl.FilteredGlobalResync(reconciler.NamespaceFilterFunc(ns.Name), objects)
	})
}
