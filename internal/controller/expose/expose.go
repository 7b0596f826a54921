// Package expose maintains the Service, Route and EndpointSlice through which
// clients reach the API of an instance or an SSHCluster.
package expose

import (
	"context"
	"net"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// Settings are the controller's flags that apply to every Target.
type Settings struct {
	IngressDomain string
	RouteLabels   map[string]string
	// AlwaysAllowed extends the SourceRanges of every Target that has some.
	AlwaysAllowed []string
	// Dial replaces the default dialer of probes if it is set.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

type settingsKey struct{}

// WithSettings adds the settings to a context.
func WithSettings(ctx context.Context, s Settings) context.Context {
	return context.WithValue(ctx, settingsKey{}, s)
}

// SettingsFrom returns the settings of a context, or the defaults.
func SettingsFrom(ctx context.Context) Settings {
	s, _ := ctx.Value(settingsKey{}).(Settings)
	return s
}

// Client holds what the Targets of a controller share.
type Client struct {
	Settings
	Kube    kubernetes.Interface
	Dynamic dynamic.Interface
	Clock   clock.PassiveClock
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
	// Unreachable makes EnsureAPIService check that the node of a node port still exists.
	Unreachable bool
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

// allowed returns the CIDRs that may reach the API; none if all may.
func (t Target) allowed() ([]string, error) {
	if len(t.SourceRanges) == 0 {
		return nil, nil
	}
	ranges, err := plan.SourceRanges(slices.Concat(t.SourceRanges, t.AlwaysAllowed))
	if err != nil {
		return nil, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidTemplate, Message: "template.allowedSourceRanges: " + err.Error()}
	}
	return ranges, nil
}
