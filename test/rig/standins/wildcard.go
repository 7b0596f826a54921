package standins

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// noWildcardsLabel shows a Route to a router with OpenShift's default, WildcardsDisallowed:
// openshift/router, pkg/cmd/infra/router/router.go, RouteAdmissionFunc. Other Routes get WildcardsAllowed.
const noWildcardsLabel = "router-disallows-wildcards"

func (a admission) wildcardPolicy() string {
	policy, _, _ := unstructured.NestedString(a.route.Object, "spec", "wildcardPolicy")
	return cmp.Or(policy, "None")
}

func (a admission) wildcard() bool { return a.wildcardPolicy() == "Subdomain" }

// pattern is the host or the wildcard that the Route serves.
func (a admission) pattern() string {
	if a.wildcard() {
		return wildcardOf(a.host)
	}
	return a.host
}

// wildcardOf replaces exactly one label: openshift/router, generateRouteHostRegexp.
func wildcardOf(host string) string {
	_, domain, _ := strings.Cut(host, ".")
	return "*." + domain
}

// subdomainClaimed reports a conflict with an older Route. A wildcard shares its subdomain only with
// plain Routes of its namespace: openshift/router, pkg/router/controller/host_admitter.go, displacedRoutes.
func (a admission) subdomainClaimed(older []admission) bool {
	return slices.ContainsFunc(older, func(o admission) bool {
		if !o.admitted() || wildcardOf(o.host) != wildcardOf(a.host) {
			return false
		}
		if o.route.GetNamespace() == a.route.GetNamespace() {
			return o.wildcard() && a.wildcard()
		}
		return o.wildcard() || a.wildcard()
	})
}

// match prefers an exact host to a wildcard: openshift/router, SortMapPaths.
func (r *router) match(serverName string) (pattern string, route *unstructured.Unstructured) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if pattern = strings.ToLower(serverName); r.admitted[pattern] == nil {
		pattern = wildcardOf(pattern)
	}
	return pattern, r.admitted[pattern]
}
