package v1alpha1

// Reasons for an endpoint that is a node port or a load balancer.
const (
	ReasonEndpointPending Reason = "EndpointPending"
	ReasonEndpointLost    Reason = "EndpointLost"
)

// IsService reports whether clients connect directly to a Service of this type.
func (t ExposureType) IsService() bool {
	return t == ExposureClusterIP || t == ExposureNodePort || t == ExposureLoadBalancer
}

// TLSServerName is the DNS name of the Service that exposes the API; empty for Route and External.
// It omits the cluster domain, which every pod has in its search path.
func (i *ClusterInstance) TLSServerName() string {
	if !i.Status.Exposure.IsService() {
		return ""
	}
	return i.DerivedName() + "." + i.Namespace + ".svc"
}

// ProvisioningEndpoint is the URL at which the provisioning run reaches the API.
func (i *ClusterInstance) ProvisioningEndpoint() string {
	if name := i.TLSServerName(); name != "" {
		return "https://" + name
	}
	return i.Status.APIEndpoint
}
