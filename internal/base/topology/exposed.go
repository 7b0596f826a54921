package topology

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// PublicCredentialsWarning precedes a text of OpenToAll.
const PublicCredentialsWarning = "the clusters accept the bundle's public credentials, so whoever reaches them can administer them; "

// OpenToAll says why any address can reach the API of a cluster, and what to change; it is empty if only some can.
// The controller adds alwaysAllowed to a template that has source ranges.
func OpenToAll(exposure v1alpha1.ExposureType, t *v1alpha1.ClusterTemplate, alwaysAllowed []string) string {
	switch {
	case exposure == v1alpha1.ExposureClusterIP:
		return ""
	case exposure == v1alpha1.ExposureNodePort:
		return "a node port admits every address: set template.exposure.type to ClusterIP, or to Route or LoadBalancer with template.allowedSourceRanges"
	case len(t.AllowedSourceRanges) == 0 && t.AppsRoutes != "":
		return "the Routes of the API and the console admit every address: set template.allowedSourceRanges"
	case len(t.AllowedSourceRanges) == 0:
		return fmt.Sprintf("exposure %s admits every address: set template.allowedSourceRanges, or template.exposure.type to ClusterIP", exposure)
	}
	if n := slices.IndexFunc(t.AllowedSourceRanges, tooWide); n >= 0 {
		return fmt.Sprintf("template.allowedSourceRanges has %s: replace it with the networks of your clients", t.AllowedSourceRanges[n])
	}
	if n := slices.IndexFunc(alwaysAllowed, tooWide); n >= 0 {
		return fmt.Sprintf("the controller's route-source-ranges add %s to template.allowedSourceRanges: replace it with the networks of the management cluster", alwaysAllowed[n])
	}
	return ""
}

// ExposeAdvice says how a pool's owner opens its clusters to clients outside the management cluster.
func ExposeAdvice(kind v1alpha1.ClusterType) string {
	if Of(kind).PublicCredentials {
		return "ask the pool's owner to set template.allowedSourceRanges, with the exposure Route or LoadBalancer"
	}
	return "ask the pool's owner to set template.exposure.type to NodePort or LoadBalancer"
}

// notPublic are the large networks that the internet does not route.
var notPublic = []netip.Prefix{netip.MustParsePrefix("240.0.0.0/4"), netip.MustParsePrefix("fc00::/7"), netip.MustParsePrefix("fe80::/10")}

// tooWide reports a public network that is larger than any one organization's, such as 0.0.0.0/0 or its halves.
func tooWide(cidr string) bool {
	prefix, err := netip.ParsePrefix(strings.TrimSpace(cidr))
	widest := 16
	if prefix.Addr().Is4() {
		widest = 8
	}
	holds := func(network netip.Prefix) bool { return network.Bits() <= prefix.Bits() && network.Overlaps(prefix) }
	return err == nil && prefix.Bits() < widest && !slices.ContainsFunc(notPublic, holds)
}

// HasOwnPipeline reports whether a Pipeline other than the built-in one provisions the clusters. Such a Pipeline may
// connect to port 6443 of an instance's Service, so even a Service of type LoadBalancer gets that port.
func HasOwnPipeline(kind v1alpha1.ClusterType, p *v1alpha1.Provisioning) bool {
	return kind == v1alpha1.TypeCustom || v1alpha1.PipelineName(kind, p) != v1alpha1.PipelineName(kind, nil)
}
