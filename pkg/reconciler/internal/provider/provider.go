// Package provider defines what differs between topologies, and the defaults
// that they share. Each subpackage implements one topology.
package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

// Provider implements one topology. Its methods are idempotent and call only
// the management cluster. They may change an instance's status in memory; the
// reconciler writes it. A kit.WaitError or kit.RefusedError from a method
// that takes an instance becomes a condition of that instance.
type Provider interface {
	// Watches lists the informers whose events concern this topology.
	Watches(context.Context) []Watch
	// CheckNamespace reports whether instances can be created in a namespace.
	CheckNamespace(name string) v1alpha1.Verdict

	// CheckPool reports whether the objects that a pool depends on are usable.
	CheckPool(context.Context, *v1alpha1.ClusterPool) (v1alpha1.Verdict, error)
	// PreparePool creates a dependency that allowed reports as missing, and may
	// refine that verdict. A positive duration requeues the pool.
	PreparePool(ctx context.Context, pool *v1alpha1.ClusterPool, allowed *v1alpha1.Verdict) (time.Duration, error)
	// PoolInputs reads what goes into status.inputsHash; nil for nothing.
	// It returns a *kit.RefusedError if an input, such as a Secret, is missing or invalid.
	PoolInputs(context.Context, *v1alpha1.ClusterPool) (*plan.PoolInputs, error)
	// Platform is the version and architecture of a pool's new clusters. It reads only caches.
	Platform(*v1alpha1.ClusterPool) plan.Platform
	// Replaceable returns those outdated spares whose replacement can get its resources.
	Replaceable(pool *v1alpha1.ClusterPool, outdated []types.UID) []types.UID

	// Admit validates an instance before it gets its endpoint.
	Admit(context.Context, *v1alpha1.ClusterInstance) error
	// Prepare validates the inputs of a provisioning attempt and creates nothing.
	Prepare(context.Context, *v1alpha1.ClusterInstance) (Setup, error)
	// EnsureNetwork creates or repairs the objects that expose the guest API.
	EnsureNetwork(context.Context, *v1alpha1.ClusterInstance) error
	// Follow reacts to the progress of a run. A positive duration requeues the instance.
	// A kit.RefusedError also explains a run that has failed. A kit.WaitError with reason RunRunning only adds to the run's message.
	// An InterruptedError means that the management cluster took the guest away, and starts another attempt.
	Follow(context.Context, *v1alpha1.ClusterInstance) (time.Duration, error)
	// Verify checks the kubeconfig Secret of a finished run. A problem fails the
	// instance; an InterruptedError starts another attempt.
	Verify(context.Context, *v1alpha1.ClusterInstance, *corev1.Secret) (problem string, err error)
	// Sync checks and repairs a provisioned cluster. The plan applies even with an error, unless Sync has failed the instance.
	Sync(context.Context, *v1alpha1.ClusterInstance, Monitor) (plan.GuestPlan, error)
	// Teardown lists what to delete or wait for. It reads only caches.
	Teardown(*v1alpha1.ClusterInstance) Teardown
	// Release returns the machines that outlive a failed or deleted instance.
	Release(context.Context, *v1alpha1.ClusterInstance) error
}

// Setup is what a topology adds to the objects that are created before a run.
type Setup struct {
	// Inputs are copied into the identity Secret when it is created.
	Inputs resources.Inputs
	// IdentityData adds further keys to it.
	IdentityData map[string][]byte
	// DerivedSecret builds another Secret from the identity Secret. It may be nil.
	DerivedSecret func(i *v1alpha1.ClusterInstance, identity *corev1.Secret) *corev1.Secret
	// DerivedConfigMap does the same for a ConfigMap.
	DerivedConfigMap func(i *v1alpha1.ClusterInstance, identity *corev1.Secret) *corev1.ConfigMap
	ConfigMaps       []*corev1.ConfigMap
	RoleBindings     []*rbacv1.RoleBinding
	// Rules are added to the Role of the steps.
	Rules []rbacv1.PolicyRule
	// Credentials names the Secrets to mount in the run's workspace credentials.
	Credentials []string
	// Start creates the machines that the run works on, after all other children. It may be nil.
	Start func(context.Context) error
}

// Watch maps the events of an informer to the objects to reconcile.
type Watch struct {
	Informer cache.SharedIndexInformer
	// Pools and Instances return what depends on an object. Either may be nil.
	Pools     func(metav1.Object) []*v1alpha1.ClusterPool
	Instances func(metav1.Object) []*v1alpha1.ClusterInstance
	// Network makes the next reconcile of those instances call EnsureNetwork.
	Network bool
	// Delay lets more events gather before a dependent is reconciled. It may be nil.
	Delay func(object, dependent metav1.Object) time.Duration
}

// Handler calls enqueue for each dependent of an added, updated or deleted object.
func Handler[T metav1.Object](w Watch, dependents func(metav1.Object) []T, enqueue func(T, time.Duration)) cache.ResourceEventHandler {
	return index.HandleAll(func(obj any) {
		if object, ok := index.FinalState(obj).(metav1.Object); ok {
			for _, dependent := range dependents(object) {
				var delay time.Duration
				if w.Delay != nil {
					delay = w.Delay(object, dependent)
				}
				enqueue(dependent, delay)
			}
		}
	})
}

// PollInterval is how often the unwatched objects of a healthy instance are read.
const PollInterval = 3 * time.Minute

// Monitor gives Sync the reconciler's view of one instance.
type Monitor interface {
	// Kubeconfig returns the accepted kubeconfig; nil if its Secret is gone.
	Kubeconfig(context.Context) ([]byte, error)
	// ForgetProbes discards the probe results so far.
	ForgetProbes()
	// PollInterval is the package's PollInterval, adapted to load and to failing probes.
	PollInterval() time.Duration
	// PollDue returns true once per interval, and again after PollFailed.
	PollDue(interval time.Duration) bool
	PollFailed()
}

// Registry maps cluster types to their providers.
type Registry map[v1alpha1.ClusterType]Provider

// Check reports whether a type has a provider.
func (r Registry) Check(kind v1alpha1.ClusterType) v1alpha1.Verdict {
	if r[kind] != nil {
		return Allowed()
	}
	return v1alpha1.Verdict{Reason: v1alpha1.ReasonUnsupportedType, Message: fmt.Sprintf(
		"this controller has no provider for type %q, only for %v: install the controller release that matches the CRDs", kind, slices.Sorted(maps.Keys(r)))}
}

// Watches returns the watches of all providers.
func (r Registry) Watches(ctx context.Context) []Watch {
	var all []Watch
	for _, p := range r {
		all = append(all, p.Watches(ctx)...)
	}
	return all
}

// Allowed is the verdict of a check that passed.
func Allowed() v1alpha1.Verdict {
	return v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonNamespaceEnabled}
}
