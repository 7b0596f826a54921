package plan

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Exposure returns how the API of a new instance is served.
func Exposure(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate, routesServed bool) v1alpha1.ExposureType {
	switch {
	case t.Exposure != nil:
		return t.Exposure.Type
	case topology.Of(kind).PublicCredentials && len(t.AllowedSourceRanges) == 0 && t.AppsRoutes == "":
		// The credentials are public, so anyone who knew an unrestricted Route's hostname could be an administrator.
	case routesServed || t.AppsRoutes != "" || topology.Of(kind).RoutesInAllNamespaces:
		return v1alpha1.ExposureRoute
	}
	return v1alpha1.ExposureClusterIP
}

// AdmitsOnlyRouters reports whether an instance's NetworkPolicy closes its API to all pods but the routers.
func AdmitsOnlyRouters(i *v1alpha1.ClusterInstance) bool {
	return len(i.Spec.Template.AllowedSourceRanges) > 0 && !i.Status.Exposure.IsService()
}

// ExposureConflict returns the setting of a template that an exposure cannot honour, or "".
func ExposureConflict(exposure v1alpha1.ExposureType, t *v1alpha1.ClusterTemplate) string {
	switch restricted := len(t.AllowedSourceRanges) > 0; {
	case exposure == v1alpha1.ExposureRoute:
	case restricted && exposure == v1alpha1.ExposureExternal:
		return "template.allowedSourceRanges has no effect with exposure External: remove it, and restrict access in the provisioning Pipeline"
	case restricted && exposure != v1alpha1.ExposureLoadBalancer:
		return fmt.Sprintf("template.allowedSourceRanges cannot be enforced with exposure %s: set template.exposure.type to Route or LoadBalancer, or remove the ranges", exposure)
	case t.AppsRoutes != "":
		return fmt.Sprintf("template.appsRoutes cannot be used with exposure %s: remove it, or set template.exposure.type to Route", exposure)
	case exposure == v1alpha1.ExposureClusterIP && NodesUseEndpoint(t.Host):
		return "template.host has several API servers, and its nodes cannot reach them through a ClusterIP: " +
			"set template.exposure.type to LoadBalancer or NodePort, or set template.host.controlPlaneEndpoint"
	}
	return ""
}

// NodesUseEndpoint reports whether hosts reach their API servers through the instance's endpoint.
func NodesUseEndpoint(t *v1alpha1.HostTemplate) bool {
	return t != nil && t.ControlPlaneEndpoint == "" && SeveralAPIServers(t)
}

// SeveralAPIServers counts the temporary one.
func SeveralAPIServers(t *v1alpha1.HostTemplate) bool {
	return t.Pivots() || (t.ControlPlane != nil && t.ControlPlane.Replicas != nil && *t.ControlPlane.Replicas > 1)
}

func exposureProblem(t *v1alpha1.ClusterTemplate) string {
	if t.Exposure == nil {
		return ""
	}
	return cmp.Or(addressProblem("template.exposure.address", t.Exposure.Address, "use one that pods can reach, or use ClusterIP with kubectl port-forward"), ExposureConflict(t.Exposure.Type, t))
}

func addressProblem(field, address, ifLocal string) string {
	switch ip, err := netip.ParseAddr(address); {
	case address == "":
	case strings.HasSuffix("."+address, ".localhost") || (err == nil && (ip.Zone() != "" || !ip.IsGlobalUnicast())):
		return fmt.Sprintf("%s %q is a local address: %s", field, address, ifLocal)
	case err != nil && (len(validation.IsDNS1123Subdomain(address)) > 0 || strings.Trim(address, "0123456789.") == ""):
		return fmt.Sprintf("%s %q is invalid: write a lowercase DNS name or an IP address, without scheme, port or brackets", field, address)
	}
	return ""
}
