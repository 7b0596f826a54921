package provider

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// Annotations that limit a Route's clients. Routers before OpenShift 4.18 read only
// the second, and later ones prefer the first, so both are set.
const (
	AllowlistAnnotation = "haproxy.router.openshift.io/ip_allowlist"
	WhitelistAnnotation = "haproxy.router.openshift.io/ip_whitelist"
)

// routeMetadata is what the controller maintains on a Route besides its spec.
type routeMetadata struct{ labels, annotations labels.Set }

func (b *Base) routeMetadata(i *v1alpha1.ClusterInstance) (routeMetadata, error) {
	m := routeMetadata{labels: b.RouteLabels}
	ranges, err := b.sourceRanges(i)
	if len(ranges) == 0 {
		return m, err
	}
	list := strings.Join(ranges, " ")
	m.annotations = labels.Set{AllowlistAnnotation: list, WhitelistAnnotation: list}
	return m, nil
}

// sourceRanges returns the CIDRs that may reach an instance's API; none if all may.
func (b *Base) sourceRanges(i *v1alpha1.ClusterInstance) ([]string, error) {
	if len(i.Spec.Template.AllowedSourceRanges) == 0 {
		return nil, nil
	}
	ranges, err := plan.SourceRanges(slices.Concat(i.Spec.Template.AllowedSourceRanges, b.RouteSourceRanges))
	if err != nil {
		return nil, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidTemplate, Message: "template.allowedSourceRanges: " + err.Error()}
	}
	return ranges, nil
}

// apply reports whether it changed the Route.
func (m routeMetadata) apply(route *unstructured.Unstructured) bool {
	newLabels, newAnnotations := labels.Merge(route.GetLabels(), m.labels), labels.Merge(route.GetAnnotations(), m.annotations)
	if labels.Equals(newLabels, route.GetLabels()) && labels.Equals(newAnnotations, route.GetAnnotations()) {
		return false
	}
	route.SetLabels(newLabels)
	route.SetAnnotations(newAnnotations)
	return true
}

// admissions returns how many routers admitted a Route, and why the others refused it.
func admissions(route *unstructured.Unstructured) (admitted int, refusals []string) {
	var typed struct {
		Status struct {
			Ingress []struct {
				RouterName string             `json:"routerName"`
				Conditions []metav1.Condition `json:"conditions"`
			} `json:"ingress"`
		} `json:"status"`
	}
	if runtime.DefaultUnstructuredConverter.FromUnstructured(route.Object, &typed) != nil {
		return 0, nil
	}
	for _, ingress := range typed.Status.Ingress {
		for _, c := range ingress.Conditions {
			switch {
			case c.Type != "Admitted":
			case c.Status == metav1.ConditionTrue:
				admitted++
			case c.Status == metav1.ConditionFalse:
				refusals = append(refusals, fmt.Sprintf("router %s: %s: %s", ingress.RouterName, c.Reason, c.Message))
			}
		}
	}
	return admitted, refusals
}

// checkAdmitted accepts an empty status: not every router writes one.
func checkAdmitted(route *unstructured.Unstructured) error {
	admitted, refusals := admissions(route)
	if admitted > 0 || len(refusals) == 0 {
		return nil
	}
	causes, advice := strings.Join(refusals, "; "), "free its host, or correct the controller's --ingress-domain or --route-labels"
	if strings.Contains(causes, "wildcard routes are not allowed") {
		advice = "set template.appsRoutes to Console, or allow them: kubectl patch ingresscontroller default -n openshift-ingress-operator " +
			`--type=merge -p '{"spec":{"routeAdmission":{"wildcardPolicy":"WildcardsAllowed"}}}'`
	}
	return &kit.WaitError{Reason: v1alpha1.ReasonRouteNotAdmitted, Denied: true, After: kit.RetryInterval, Message: fmt.Sprintf(
		"Route %s/%s is refused by %.600s; %s", route.GetNamespace(), route.GetName(), causes, advice)}
}

// admissionGrace is how long routers have to report on a new Route.
const admissionGrace = 30 * time.Second

// AwaitAdmission returns a kit.WaitError while a Route is refused, or is new and has no status.
func (b *Base) AwaitAdmission(ctx context.Context, i *v1alpha1.ClusterInstance, name string) error {
	route, err := b.Dynamic.Resource(Routes).Namespace(i.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("read Route %s: %w", name, err)
	}
	age := b.Clock.Since(route.GetCreationTimestamp().Time).Abs() // the API server's clock may be ahead
	if admitted, refusals := admissions(route); admitted+len(refusals) == 0 && age < admissionGrace {
		return &kit.WaitError{Reason: v1alpha1.ReasonPreparing, After: kit.RetryInterval, Message: "waiting for a router to admit Route " + name}
	}
	return checkAdmitted(route)
}

// RouteHint lists what in a Route may explain an unreachable API, as the end of a message.
func RouteHint(route *unstructured.Unstructured) string {
	hint := ""
	if err := checkAdmitted(route); err != nil {
		hint = "; " + err.Error()
	} else if admitted, _ := admissions(route); admitted == 0 {
		hint = "; no router reports on its Route: if routers select Routes by label, set the controller's --route-labels"
	}
	if route.GetAnnotations()[AllowlistAnnotation] != "" {
		hint += "; template.allowedSourceRanges or the controller's --route-source-ranges must include the addresses from which pods reach the router"
	}
	return hint
}
