package provider

import (
	"cmp"
	"context"
	"time"

	tekton "github.com/tektoncd/pipeline/pkg/client/clientset/versioned"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/cordon"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/readyz"
)

// Base holds the clients and implements Provider for a cluster that has no inputs
// and runs behind a Service and a Route. Providers embed it and override the rest.
type Base struct {
	Client     versioned.Interface
	Kube       kubernetes.Interface
	Bundles    listers.CRCBundleLister
	Namespaces corelisters.NamespaceLister
	Clock      clock.PassiveClock
	// Hosts is nil in a reconciler that was built without injection.
	Hosts *hostclient.Client

	// The fields from here on are needed only by the methods that take an instance.
	Exposure expose.Settings
	Tekton   tekton.Interface
	Dynamic  dynamic.Interface
	Readyz   *readyz.Monitor
	Nodes    *cordon.Nodes
	Repairs  *kit.Repairs
	// Marked remembers the calls of MarkPods.
	Marked *kit.Recent
	// Wake enqueues an instance.
	Wake func(types.NamespacedName)
	// Cached returns the last watched state of an object of a topology.Kind, or nil.
	Cached func(gvr schema.GroupVersionResource, namespace, name string) *unstructured.Unstructured
}

// Watches returns none.
func (*Base) Watches(context.Context) []Watch { return nil }

// CheckNamespace allows any namespace.
func (*Base) CheckNamespace(string) v1alpha1.Verdict { return Allowed() }

// CheckPool allows any pool.
func (*Base) CheckPool(context.Context, *v1alpha1.ClusterPool) (v1alpha1.Verdict, error) {
	return Allowed(), nil
}

// PreparePool creates nothing.
func (*Base) PreparePool(context.Context, *v1alpha1.ClusterPool, *v1alpha1.Verdict) (time.Duration, error) {
	return 0, nil
}

// PoolInputs returns none.
func (*Base) PoolInputs(context.Context, *v1alpha1.ClusterPool) (*plan.PoolInputs, error) {
	return nil, nil
}

// Platform returns what the template says.
func (*Base) Platform(pool *v1alpha1.ClusterPool) plan.Platform {
	return plan.TemplatePlatform(pool.Spec.Type, &pool.Spec.Template)
}

// Replaceable returns all spares.
func (*Base) Replaceable(_ *v1alpha1.ClusterPool, outdated []types.UID) []types.UID { return outdated }

// Admit accepts any instance.
func (*Base) Admit(context.Context, *v1alpha1.ClusterInstance) error { return nil }

// Prepare adds nothing to the common objects.
func (*Base) Prepare(context.Context, *v1alpha1.ClusterInstance) (Setup, error) {
	return Setup{}, nil
}

// EnsureNetwork exposes the pod that carries the instance's endpoint label.
func (b *Base) EnsureNetwork(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	return b.Target(ctx, i).Ensure(ctx)
}

// Follow waits for the end of the run.
func (*Base) Follow(context.Context, *v1alpha1.ClusterInstance) (time.Duration, error) { return 0, nil }

// Verify adds nothing to the reconciler's checks.
func (*Base) Verify(context.Context, *v1alpha1.ClusterInstance, *corev1.Secret) (string, error) {
	return "", nil
}

// Sync leaves health to the API probe.
func (*Base) Sync(context.Context, *v1alpha1.ClusterInstance, Monitor) (plan.GuestPlan, error) {
	return plan.GuestPlan{}, nil
}

// Teardown lists the common objects.
func (*Base) Teardown(i *v1alpha1.ClusterInstance) Teardown {
	return Teardown{Children: CommonChildren(i)}
}

// Release has nothing to return.
func (*Base) Release(context.Context, *v1alpha1.ClusterInstance) error { return nil }

// Target describes an instance's API, whose backend is the pod with the instance's endpoint label.
func (b *Base) Target(ctx context.Context, i *v1alpha1.ClusterInstance) expose.Target {
	alternatives := "NodePort or ClusterIP"
	if topology.Of(i.Spec.Type).PublicCredentials {
		alternatives = "ClusterIP, or to Route with source ranges"
	}
	return expose.Target{
		Client:       expose.Client{Settings: b.Exposure.Current(), Kube: b.Kube, Dynamic: b.Dynamic, Clock: b.Clock, Repairs: b.Repairs, Nodes: b.Nodes},
		Owner:        kit.InstanceOwner(ctx, b.Client, i),
		Child:        i.ChildMeta(i.DerivedName()),
		Exposure:     v1alpha1.Exposure{Type: i.Status.Exposure, Address: cmp.Or(i.Spec.Template.Exposure, &v1alpha1.Exposure{}).Address},
		SourceRanges: i.Spec.Template.AllowedSourceRanges,
		Endpoint:     i.Status.APIEndpoint,
		Selector:     resources.Service(i).Spec.Selector,
		Hosts:        i.Spec.Template.Host != nil,
		OwnPipeline:  topology.HasOwnPipeline(i.Spec.Type, i.Spec.Provisioning),
		CheckNode:    meta.IsStatusConditionFalse(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable),
		Field:        "template",
		Alternatives: alternatives,
		Lost:         func(message string) error { return endpointLost(i, message) },
	}
}

// endpointLost fails a spare, which its pool replaces. A cluster that may be in use is kept.
func endpointLost(i *v1alpha1.ClusterInstance, message string) error {
	if i.Status.ReadyTime == nil || (i.Spec.ClaimRef == nil && !i.Standalone()) {
		return &kit.RefusedError{Reason: v1alpha1.ReasonEndpointLost, Message: message}
	}
	return &kit.WaitError{Reason: v1alpha1.ReasonEndpointLost, Denied: true, After: 30 * time.Second, Message: message + "; restore the endpoint, or lease another cluster"}
}

// EndpointHost is the hostname in the certificate of the instance's API.
func EndpointHost(i *v1alpha1.ClusterInstance) string {
	return expose.Hostname(i.ProvisioningEndpoint())
}
