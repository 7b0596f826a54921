package standins

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"
)

const routerName = "default"

// shardLabel hides a Route, as the selector "!router-shard" would: openshift/router,
// pkg/cmd/infra/router/router.go, flag --labels. Such a Route gets no status.
const shardLabel = "router-shard"

// admission is what the router says of one route.
type admission struct {
	route   *unstructured.Unstructured
	host    string
	reason  string
	message string
}

func (a admission) admitted() bool { return a.reason == "" }

// decide admits routes, the oldest first: it keeps a host that others ask for.
// openshift/router: pkg/router/controller/unique_host.go, HandleRoute; routeapihelpers.RouteLessThan.
func decide(all []*unstructured.Unstructured, domain string) []admission {
	all = slices.Clone(all)
	slices.SortFunc(all, func(a, b *unstructured.Unstructured) int {
		return cmp.Or(
			a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time),
			cmp.Compare(a.GetUID(), b.GetUID()))
	})
	owners := map[string]*unstructured.Unstructured{}
	var decisions []admission
	for _, route := range all {
		if _, other := route.GetLabels()[shardLabel]; other {
			continue
		}
		a := admission{route: route, host: host(route, domain)}
		termination, _, _ := unstructured.NestedString(route.Object, "spec", "tls", "termination")
		owner := owners[a.host]
		switch {
		case termination != "passthrough":
			a.reason, a.message = "UnsupportedTermination", "the rig's router knows passthrough only"
		case a.wildcard() && route.GetLabels()[noWildcardsLabel] == "true":
			a.reason, a.message = "RouteNotAdmitted", "wildcard routes are not allowed"
		case a.subdomainClaimed(decisions):
			a.reason, a.message = "HostAlreadyClaimed", "an older route holds "+wildcardOf(a.host)
		case !validHost(a.host):
			a.reason, a.message = "InvalidHost", "host name validation errors: "+a.host
		case owner != nil && owner.GetNamespace() != route.GetNamespace():
			a.reason = "HostAlreadyClaimed"
			a.message = fmt.Sprintf("a route in another namespace holds %s and is older than %s", a.host, route.GetName())
		case owner != nil:
			a.reason = "HostAlreadyClaimed"
			a.message = fmt.Sprintf("route %s already exposes %s and is older", owner.GetName(), a.host)
		default:
			owners[a.host] = route
		}
		decisions = append(decisions, a)
	}
	return decisions
}

// validHost follows openshift/router, pkg/router/controller/unique_host.go, ValidateHostName.
func validHost(host string) bool {
	return len(validation.IsDNS1123Subdomain(host)) == 0 &&
		!slices.ContainsFunc(strings.Split(host, "."), func(label string) bool { return len(validation.IsDNS1123Label(label)) > 0 })
}

func host(route *unstructured.Unstructured, domain string) string {
	if host, _, _ := unstructured.NestedString(route.Object, "spec", "host"); host != "" {
		return host
	}
	return fmt.Sprintf("%s-%s.%s", route.GetName(), route.GetNamespace(), domain)
}

// ingress is the entry of status.ingress: openshift/router, pkg/router/controller/status.go, RecordRouteRejection.
func (a admission) ingress(domain string, now time.Time) map[string]any {
	condition := map[string]any{"type": "Admitted", "status": "True", "lastTransitionTime": now.UTC().Format(time.RFC3339)}
	if !a.admitted() {
		condition["status"], condition["reason"], condition["message"] = "False", a.reason, a.message
	}
	return map[string]any{
		"host": a.host, "routerName": routerName, "wildcardPolicy": a.wildcardPolicy(),
		"routerCanonicalHostname": "router-default." + domain,
		"conditions":              []any{condition},
	}
}

// settled tells whether the route's status says this already.
func (a admission) settled() bool {
	entries, _, _ := unstructured.NestedSlice(a.route.Object, "status", "ingress")
	if len(entries) != 1 {
		return false
	}
	entry, _ := entries[0].(map[string]any)
	conditions, _, _ := unstructured.NestedSlice(entry, "conditions")
	if entry["host"] != a.host || len(conditions) != 1 {
		return false
	}
	condition, _ := conditions[0].(map[string]any)
	reason, _ := condition["reason"].(string)
	return reason == a.reason && (condition["status"] == "True") == a.admitted()
}
