package expose

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/dynamic"

	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// Annotations that limit a Route's clients. Routers before OpenShift 4.18 read only
// the second, and later ones prefer the first, so both are set.
const (
	AllowlistAnnotation = "haproxy.router.openshift.io/ip_allowlist"
	WhitelistAnnotation = "haproxy.router.openshift.io/ip_whitelist"
)

type route = unstructured.Unstructured

// plain gives a dynamic client the methods of a typed one.
type plain struct{ dynamic.ResourceInterface }

func (p plain) Get(ctx context.Context, name string, o metav1.GetOptions) (*unstructured.Unstructured, error) {
	return p.ResourceInterface.Get(ctx, name, o)
}

func (p plain) Create(ctx context.Context, object *unstructured.Unstructured, o metav1.CreateOptions) (*unstructured.Unstructured, error) {
	return p.ResourceInterface.Create(ctx, object, o)
}

// Hostname returns the host of a URL, without its port.
func Hostname(endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// EnsureAPIRoute routes the Endpoint's host to the API's Service, unless that is the endpoint itself.
func (t Target) EnsureAPIRoute(ctx context.Context) error {
	if t.Type.IsService() {
		return nil
	}
	route, err := resources.APIRoute(t.Child, Hostname(t.Endpoint))
	if err != nil {
		return fmt.Errorf("build Route: %w", err)
	}
	return t.EnsureRoute(ctx, route)
}

// EnsureRoute creates or repairs a Route, and reports one that the routers refuse.
func (t Target) EnsureRoute(ctx context.Context, want *unstructured.Unstructured) error {
	ranges, err := t.allowed()
	if err != nil {
		return err
	}
	t.annotate(want, ranges)
	c := plain{t.Dynamic.Resource(Routes).Namespace(want.GetNamespace())}
	child := kit.Child{Owner: t.Owner.Object, Kind: "Route", Name: want.GetName(), Watched: true}
	live, err := t.createRoute(ctx, c, child, want)
	if catalog.NotServed(err) {
		return ErrRouteAPIMissing
	}
	if err != nil {
		return err
	}
	retarget := func(live *route) *route { return withTargetOf(live, want) }
	recreate := func(changed *route) (*route, error) { return recreateRoute(ctx, c, changed, want) }
	live, err = kit.Repair(ctx, t.Repairs, child, live, retarget, recreate)
	if err != nil {
		return err
	}
	annotate := func(live *route) *route { return t.annotate(live.DeepCopy(), ranges) }
	update := func(fixed *route) (*route, error) { return c.Update(ctx, fixed, metav1.UpdateOptions{}) }
	child.Tolerant = true
	live, err = kit.Repair(ctx, t.Repairs, child, live, annotate, update)
	return cmp.Or(err, checkAdmitted(live))
}

// createRoute returns the live Route. It creates a missing one, with a backoff if that keeps being deleted.
func (t Target) createRoute(ctx context.Context, c plain, child kit.Child, want *route) (*route, error) {
	missing := false
	live, err := kit.EnsureOwned(ctx, c, kit.Owner{Object: t.Owner.Object, Fresh: func() error {
		missing = true
		_, err := t.Repairs.Backoff(child, "")
		return cmp.Or(err, t.Owner.Fresh())
	}}, "Route", want)
	if missing && err == nil {
		t.Repairs.Count(ctx, child, "", false)
	}
	return live, err
}

// withTargetOf returns a copy of a Route that leads where want does.
func withTargetOf(live, want *route) *route {
	fixed := live.DeepCopy()
	for _, field := range []string{"host", "port.targetPort", "tls.termination", "to.kind", "to.name"} {
		path := strings.Split("spec."+field, ".")
		value, _, _ := unstructured.NestedString(want.Object, path...)
		current, _, _ := unstructured.NestedString(live.Object, path...)
		if current != value {
			_ = unstructured.SetNestedField(fixed.Object, value, path...) // the schema makes each parent an object
		}
	}
	return fixed
}

// annotate sets the labels and the allowlist of a Route, and returns it.
func (t Target) annotate(route *route, ranges []string) *route {
	wasRestricted := markRestricted(route, ranges)
	annotations := route.GetAnnotations()
	for _, key := range []string{AllowlistAnnotation, WhitelistAnnotation} {
		if len(ranges) > 0 {
			annotations[key] = strings.Join(ranges, " ")
		} else if wasRestricted {
			delete(annotations, key)
		}
	}
	if len(annotations) == 0 {
		annotations = nil // as the API server stores it
	}
	route.SetAnnotations(annotations)
	route.SetLabels(labels.Merge(route.GetLabels(), t.RouteLabels))
	return route
}

// recreateRoute avoids an update, because changing a Route's host needs a further permission.
func recreateRoute(ctx context.Context, c plain, live, want *route) (*route, error) {
	err := c.Delete(ctx, want.GetName(), claim.OnlyThis(live.GetUID()))
	if err != nil && !apierrors.IsNotFound(err) {
		return nil, err
	}
	return c.Create(ctx, want, metav1.CreateOptions{})
}
