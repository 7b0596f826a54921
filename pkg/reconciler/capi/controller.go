// Package capi is the Cluster API infrastructure provider: the controllers of SSHClusters, SSHMachines and SSHMachineTemplates.
package capi

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection/clients/dynamicclient"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/internal/cordon"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/hostrun"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/readyz"
)

// clusterAPI reconciles the kinds of the Cluster API infrastructure provider.
type clusterAPI struct {
	hostrun.Runner
	network expose.Client
	readyz  *readyz.Monitor
}

// NewMachineController creates the controller of SSHMachines. It is idle while their CRD is absent.
func NewMachineController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := &clusterAPI{Runner: hostrun.New(ctx), network: expose.Client{Settings: expose.SettingsFrom(ctx)}}
	impl := kit.NewImpl(ctx, "guestcluster-ssh-machine", r.CAPI.SSHMachines.Informer, r.reconcileMachine)
	enqueue := func(namespace string, concerned func(*infrav1.SSHMachine) bool) {
		for _, m := range r.CAPI.SSHMachines.In(namespace) {
			if concerned(m) {
				impl.Enqueue(m)
			}
		}
	}
	kit.WatchBoth(ctx, r.CAPI.SSHMachines.Informer, func(m *infrav1.SSHMachine) { impl.Enqueue(m) })
	kit.WatchBoth(ctx, r.CAPI.Machines.Informer, func(owner *clusterapi.Machine) {
		enqueue(owner.Namespace, func(m *infrav1.SSHMachine) bool {
			ref := clusterapi.Owner(m, "Machine")
			return ref.UID == owner.UID || owner.IsPeer(r.CAPI.Machines.Cached(m.Namespace, ref.Name))
		})
	})
	kit.WatchBoth(ctx, r.CAPI.Clusters.Informer, func(c *clusterapi.Cluster) {
		enqueue(c.Namespace, func(m *infrav1.SSHMachine) bool { return m.Labels[clusterapi.ClusterNameLabel] == c.Name })
	})
	kit.WatchBoth(ctx, r.Hosts.InventoryInformer, func(v *v1alpha1.HostInventory) {
		// A machine with a provider ID needs no inventory to resume, and each reconcile would bypass its backoff.
		enqueue(v.Namespace, func(m *infrav1.SSHMachine) bool {
			return m.Status.HostRef == nil && m.Spec.ProviderID == ""
		})
	})
	kit.WatchBoth(ctx, r.Hosts.HostInformer, func(h *v1alpha1.Host) {
		enqueue(h.Namespace, func(m *infrav1.SSHMachine) bool {
			named := h.Spec.ConsumerRef != nil && h.Spec.ConsumerRef.Name == m.Name
			mayHold := m.Status.HostRef == nil || m.Status.HostRef.Name == h.Name
			return named || (mayHold && plan.MachineInventory(m) == h.Spec.InventoryRef.Name)
		})
	})
	kit.WatchRuns(ctx, impl, infrav1.SchemeGroupVersion.WithKind(infrav1.MachineKind).GroupKind())
	kit.WatchNamespaces(ctx, impl, r.CAPI.SSHMachines.Informer)
	return impl
}

// NewClusterController creates the controller of SSHClusters. It is idle while their CRD is absent.
func NewClusterController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := &clusterAPI{Runner: hostrun.New(ctx)}
	impl := kit.NewImpl(ctx, "guestcluster-ssh-cluster", r.CAPI.SSHClusters.Informer, r.reconcileCluster)
	r.network = expose.Client{Settings: expose.SettingsFrom(ctx), Kube: r.Kube, Dynamic: dynamicclient.Get(ctx), Clock: r.Clock,
		Repairs: kit.NewRepairs(r.Clock), Nodes: cordon.From(ctx)}
	r.readyz = readyz.New(ctx, r.network.Dial, func(c metav1.Object) { impl.EnqueueKey(cache.MetaObjectToName(c).AsNamespacedName()) })
	enqueue := func(namespace, cluster string) {
		for _, c := range r.CAPI.SSHClusters.In(namespace) {
			if clusterapi.Owner(c, "Cluster").Name == cluster {
				impl.Enqueue(c)
			}
		}
	}
	kit.WatchBoth(ctx, r.CAPI.SSHClusters.Informer, func(c *infrav1.SSHCluster) { impl.Enqueue(c) })
	kit.WatchBoth(ctx, r.CAPI.Clusters.Informer, func(c *clusterapi.Cluster) { enqueue(c.Namespace, c.Name) })
	kit.WatchBoth(ctx, r.CAPI.SSHMachines.Informer, func(m *infrav1.SSHMachine) { enqueue(m.Namespace, m.Labels[clusterapi.ClusterNameLabel]) })
	kit.WatchBoth(ctx, r.CAPI.Machines.Informer, func(m *clusterapi.Machine) {
		if m.DeletionTimestamp != nil {
			enqueue(m.Namespace, m.Spec.ClusterName)
		}
	})
	kit.WatchNamespaces(ctx, impl, r.CAPI.SSHClusters.Informer)
	return impl
}

// saveOrReport saves changed. If that is refused, it saves read with the refusal
// as its Ready condition. It returns the saved object, and a delay after a refusal.
func saveOrReport[T interface {
	DeepCopy() T
	MarkReady(v1alpha1.Reason, string)
}](ctx context.Context, save func(context.Context, T, T) error, read, changed T, before []metav1.Condition) (T, time.Duration, error) {
	err := save(ctx, read, changed)
	refused := kit.Classify(err, before)
	if refused == nil {
		return changed, 0, err
	}
	reported := read.DeepCopy()
	reported.MarkReady(refused.Reason, refused.Message)
	return reported, kit.RetryInterval, save(ctx, read, reported)
}

func infrastructureOwner(kind string, owner metav1.Object) metav1.OwnerReference {
	return metav1.OwnerReference{APIVersion: infrav1.SchemeGroupVersion.String(), Kind: kind, Name: owner.GetName(), UID: owner.GetUID(), Controller: new(true)}
}

// progress lists the reasons of an ordinary start. By Cluster API's convention Ready is False meanwhile.
var progress = []v1alpha1.Reason{
	infrav1.ReasonWaitingForOwner, infrav1.ReasonWaitingForClusterInfrastructure, infrav1.ReasonWaitingForBootstrapData, v1alpha1.ReasonWaitingForHosts,
	v1alpha1.ReasonPreparing, infrav1.ReasonWaitingForNodeRemoval, v1alpha1.ReasonRunQueued, v1alpha1.ReasonRunRunning, infrav1.ReasonWaitingForNode, v1alpha1.ReasonEndpointPending,
}

// recordTransition is event.Transition without warnings for progress.
func recordTransition(ctx context.Context, object event.Object, before, after []metav1.Condition) {
	was, is := meta.FindStatusCondition(before, v1alpha1.ConditionReady), meta.FindStatusCondition(after, v1alpha1.ConditionReady)
	if is == nil || !slices.Contains(progress, v1alpha1.Reason(is.Reason)) {
		event.Transition(ctx, object, before, after)
	} else if was == nil || was.Reason != is.Reason {
		controller.GetEventRecorder(ctx).Event(object, corev1.EventTypeNormal, is.Reason, is.Message)
	}
}
