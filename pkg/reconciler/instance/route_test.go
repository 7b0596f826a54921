package instance

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

func TestRouteMetadata(t *testing.T) {
	settings := expose.Settings{
		RouteLabels: map[string]string{"shard": "ci"}, AlwaysAllowed: []string{"10.0.0.0/16", "100.64.0.0/16"},
	}
	const noRoute = "no Route"
	for want, ranges := range map[string][]string{"": nil, "192.0.2.7/32 10.0.0.0/16 100.64.0.0/16": {"192.0.2.7"}, noRoute: {"office"}} {
		i := provisioning()
		i.Spec.Template.AllowedSourceRanges = ranges
		w := newWorld(t, []runtime.Object{i}, nil)
		base := provider.Base{Client: w.client, Dynamic: w.dynamic, Exposure: settings}
		refused := base.Target(w.ctx, i).EnsureRoute(w.ctx, resources.HostedRoute(i, "api.test"))
		route, err := w.dynamic.Resource(provider.Routes).Namespace(i.ControlPlaneNamespace()).Get(w.ctx, i.DerivedName(), metav1.GetOptions{})
		if want == noRoute && refused != nil && err != nil {
			continue
		}
		if refused != nil || err != nil {
			t.Fatal(refused, err)
		}
		if got := route.GetAnnotations(); got[expose.WhitelistAnnotation] != want || !resources.Owns(i, route) || route.GetLabels()["shard"] != "ci" {
			t.Errorf("%v: labels %v, annotations %v", ranges, route.GetLabels(), got)
		}
		if updates := len(w.dynamic.Actions()) - 3; updates != 0 {
			t.Errorf("%v: the Route was not complete when it was created: %v", ranges, w.dynamic.Actions())
		}
	}
}
