package v1alpha1

// Exposure configures how clients reach the API of a cluster.
//
// +kubebuilder:validation:XValidation:rule="self.type == 'NodePort' || !has(self.address)",message="address is for type NodePort only"
type Exposure struct {
	// Type of the endpoint. With External, the provisioning Pipeline reports the cluster's own address.
	Type ExposureType `json:"type"`
	// Address is the DNS name or IP address at which clients reach node ports; default is that of a Ready node.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Address string `json:"address,omitempty"`
}

// ExposureType is the kind of endpoint of a cluster's API.
// +kubebuilder:validation:Enum=Route;NodePort;LoadBalancer;ClusterIP;External
type ExposureType string

// The kinds of endpoint.
const (
	ExposureRoute        ExposureType = "Route"
	ExposureNodePort     ExposureType = "NodePort"
	ExposureLoadBalancer ExposureType = "LoadBalancer"
	ExposureClusterIP    ExposureType = "ClusterIP"
	ExposureExternal     ExposureType = "External"
)

// AppsRoutes selects the Routes of a crc cluster that are reachable from outside.
// +kubebuilder:validation:Enum=All;Console
type AppsRoutes string

const (
	// AppsRoutesAll exposes every TLS Route. The router must admit wildcard Routes.
	AppsRoutesAll AppsRoutes = "All"
	// AppsRoutesConsole exposes the web console and the OAuth server.
	AppsRoutesConsole AppsRoutes = "Console"
)
