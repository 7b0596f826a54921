package plan

import (
	"cmp"
	"fmt"
	"slices"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// ClusterExposure returns how the endpoint of an SSHCluster is served. The default is a Route even
// without the Route API: the endpoint is immutable, and a user or another controller may still supply one.
func ClusterExposure(c *infrav1.SSHCluster) v1alpha1.Exposure {
	exposure := *cmp.Or(c.Spec.Exposure, &v1alpha1.Exposure{})
	_, routed := c.Annotations[infrav1.RouteAnnotation]
	switch service := v1alpha1.ExposureType(c.Annotations[infrav1.ServiceAnnotation]); {
	case c.Spec.ControlPlaneEndpoint == nil:
		exposure.Type = cmp.Or(exposure.Type, v1alpha1.ExposureRoute)
	case routed:
		exposure.Type = v1alpha1.ExposureRoute
	case service == v1alpha1.ExposureNodePort || service == v1alpha1.ExposureLoadBalancer:
		exposure.Type = service
	default:
		exposure.Type = cmp.Or(c.Status.Exposure, v1alpha1.ExposureExternal)
	}
	return exposure
}

// hostedControlPlanes are the kinds that run on no machines and supply the endpoint.
var hostedControlPlanes = []string{"KamajiControlPlane", "StewardControlPlane", "K0smotronControlPlane", "HostedControlPlane"}

// AwaitedEndpoint says why an SSHCluster does not get the default endpoint; empty if it may. Cluster API keeps the first
// endpoint that it sees, and ours leads only to SSHMachines. So a hosted control plane goes first.
func AwaitedEndpoint(c *infrav1.SSHCluster, cluster *clusterapi.Cluster) string {
	switch kind := cluster.Spec.ControlPlaneRef.Kind; {
	case c.Spec.ControlPlaneEndpoint != nil || c.Spec.Exposure != nil:
	case kind == "" && cluster.Spec.Topology != nil:
		return fmt.Sprintf("waiting for the ClusterClass to set spec.controlPlaneRef of Cluster %s; if this lasts, read the Cluster's condition TopologyReconciled", cluster.Name)
	case slices.Contains(hostedControlPlanes, kind):
		return fmt.Sprintf("waiting for the %s to supply the endpoint of Cluster %s; if this lasts, read its conditions, "+
			"or set spec.controlPlaneEndpoint of this SSHCluster", kind, cluster.Name)
	}
	return ""
}

// ClusterExposureProblem returns the field of an SSHCluster that its exposure cannot honour, or "".
func ClusterExposureProblem(spec *infrav1.SSHClusterSpec, exposure v1alpha1.ExposureType) string {
	_, invalid := SourceRanges(spec.AllowedSourceRanges)
	asked, restricted := cmp.Or(spec.Exposure, &v1alpha1.Exposure{Type: exposure}), len(spec.AllowedSourceRanges) > 0
	switch {
	case asked.Type != exposure && exposure == v1alpha1.ExposureExternal:
		return "spec.exposure has no effect, because this SSHCluster or its Cluster was given a controlPlaneEndpoint: remove spec.exposure"
	case asked.Type != exposure:
		return fmt.Sprintf("spec.exposure.type cannot change after the endpoint is published: set it to %s", exposure)
	case restricted && exposure == v1alpha1.ExposureExternal:
		return "spec.allowedSourceRanges has no effect on your own controlPlaneEndpoint: remove it, and restrict access at your load balancer"
	case restricted && exposure == v1alpha1.ExposureNodePort:
		return "spec.allowedSourceRanges cannot be enforced with exposure NodePort: remove it, or use spec.exposure.type LoadBalancer"
	case invalid != nil:
		return "spec.allowedSourceRanges: " + invalid.Error()
	}
	return addressProblem("spec.exposure.address", asked.Address, "use one that hosts and pods can reach")
}
