// Package expose maintains the Service, Route and EndpointSlice through which
// clients reach the API of an instance or an SSHCluster.
package expose

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/config"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/cordon"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// Settings are those of the controller that apply to every Target.
type Settings struct {
	IngressDomain string
	RouteLabels   map[string]string
	// AlwaysAllowed extends the SourceRanges of every Target that has some.
	AlwaysAllowed []string
	// Dial replaces the default dialer of probes if it is set.
	Dial dialFunc

	store *config.Store
}

// Current fills in the values that are in force now. Call it for each Target.
func (s Settings) Current() Settings {
	if now, ok := s.store.Load(); ok {
		s.IngressDomain, s.RouteLabels, s.AlwaysAllowed = now.IngressDomain, now.RouteLabels, now.RouteSourceRanges
	}
	return s
}

type dialKey struct{}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// WithDial sets the Dial of the settings that SettingsFrom returns.
func WithDial(ctx context.Context, dial dialFunc) context.Context {
	return context.WithValue(ctx, dialKey{}, dial)
}

// SettingsFrom returns settings that follow the controller's. They have no values before Current is called.
func SettingsFrom(ctx context.Context) Settings {
	dial, _ := ctx.Value(dialKey{}).(dialFunc)
	return Settings{Dial: dial, store: config.From(ctx)}
}

// Client holds what the Targets of a controller share.
type Client struct {
	Settings
	Kube    kubernetes.Interface
	Dynamic dynamic.Interface
	Clock   clock.PassiveClock
	Repairs *kit.Repairs
	Nodes   *cordon.Nodes
}

// Target is the API of one cluster.
type Target struct {
	Client
	Owner kit.Owner
	// Child is the metadata of the Service, the Route and the EndpointSlice.
	Child metav1.ObjectMeta
	v1alpha1.Exposure
	SourceRanges []string
	// Endpoint is the published URL, and is empty until Reserve has returned one.
	Endpoint string
	// The backends are Hosts, which EnsureEndpoints lists, or else the pods that match Selector.
	Selector map[string]string
	Hosts    bool
	// OwnPipeline gives a new Service of type LoadBalancer port 6443 too, unless the backends are Hosts.
	OwnPipeline bool
	// IgnoreReadiness is for a single pod that never restarts a container. One that admission
	// has injected would otherwise take the API out of the Service for good when it exits.
	IgnoreReadiness bool
	// CheckNode makes EnsureAPIService check that a node still has the address of a node port.
	CheckNode bool
	// Field is the parent of the field exposure, and Alternatives are its types that need no load balancer. Messages name both.
	Field, Alternatives string
	// Lost returns the error for an Endpoint that the Service no longer serves.
	Lost func(message string) error
}

// Ensure creates or repairs the Service and then the Route, if the exposure has one.
func (t Target) Ensure(ctx context.Context) error {
	if err := t.EnsureAPIService(ctx); err != nil {
		return err
	}
	return t.EnsureAPIRoute(ctx)
}

// child describes a child that may still work if admission changes it.
func (t Target) child(kind, name string) kit.Child {
	return kit.Child{Owner: t.Owner.Object, Kind: kind, Name: name, Tolerant: true}
}

// allowed returns the CIDRs that may reach the API; none if all may.
func (t Target) allowed() ([]string, error) {
	if len(t.SourceRanges) == 0 {
		return nil, nil
	}
	ranges, err := plan.SourceRanges(slices.Concat(t.SourceRanges, t.AlwaysAllowed))
	if err != nil {
		return nil, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidTemplate, Message: t.Field + ".allowedSourceRanges: " + err.Error()}
	}
	return ranges, nil
}

// AllowHosts keeps SourceRanges from locking out hosts whose nodes use the endpoint.
func (t *Target) AllowHosts(hosts []*v1alpha1.Host) {
	var addresses []string
	for _, h := range hosts {
		for _, address := range []string{h.Spec.Address, cmp.Or(h.Status.NodeInfo, &v1alpha1.HostNodeInfo{}).InternalIP} {
			if ip, err := netip.ParseAddr(address); err == nil && ip.IsGlobalUnicast() {
				addresses = append(addresses, ip.Unmap().String())
			}
		}
	}
	t.AlwaysAllowed = slices.Concat(t.AlwaysAllowed, slices.Compact(addresses))
}

// restrictedAnnotation marks a child whose source ranges the controller set, and may therefore remove.
const restrictedAnnotation = guestcluster.GroupName + "/restricted"

// markRestricted updates that annotation, and reports whether the child had it.
func markRestricted(child metav1.Object, ranges []string) bool {
	annotations := labels.Merge(child.GetAnnotations(), nil)
	marked := annotations.Has(restrictedAnnotation)
	if delete(annotations, restrictedAnnotation); len(ranges) > 0 {
		annotations[restrictedAnnotation] = "true"
	}
	child.SetAnnotations(annotations)
	return marked
}
