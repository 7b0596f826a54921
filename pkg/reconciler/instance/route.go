package instance

import (
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// withRouteHint adds possible causes in the Route to a message about the instance's endpoint.
func (r *Reconciler) withRouteHint(i *v1alpha1.ClusterInstance, message string) string {
	if i.Status.Exposure.IsService() && len(i.Spec.Template.AllowedSourceRanges) > 0 && strings.Contains(message, i.Status.APIEndpoint) {
		return message + "; template.allowedSourceRanges, or route-source-ranges in the ConfigMap config-controller, must include the controller's address, and the load balancer must work without node ports"
	}
	for _, namespace := range []string{i.Namespace, i.ControlPlaneNamespace()} {
		if route := r.kinds.get(provider.Routes, namespace, i.DerivedName()); route != nil && strings.Contains(message, provider.EndpointHost(i)) {
			return message + expose.RouteHint(route)
		}
	}
	return message
}
