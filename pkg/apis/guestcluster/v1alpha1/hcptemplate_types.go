package v1alpha1

// HCPTemplate holds the network settings of a hosted cluster.
//
// +kubebuilder:validation:XValidation:rule="!has(self.nodePortAddress) || (has(self.apiPublishing) && self.apiPublishing == 'NodePort')",message="nodePortAddress needs apiPublishing NodePort"
type HCPTemplate struct {
	// PodCIDR is the pod network; default 10.132.0.0/14. It must not overlap the networks of the management cluster.
	// +optional
	// +kubebuilder:validation:MaxLength=43
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')",message="must be an IPv4 CIDR such as 10.132.0.0/14"
	PodCIDR string `json:"podCIDR,omitempty"`
	// ServiceCIDR is the Service network; default 172.31.0.0/16. It must not overlap the networks of the management cluster.
	// +optional
	// +kubebuilder:validation:MaxLength=43
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')",message="must be an IPv4 CIDR such as 172.31.0.0/16"
	ServiceCIDR string `json:"serviceCIDR,omitempty"`
	// APIPublishing is how the cluster's own nodes reach its API; default LoadBalancer. Lessees use a Route in both cases.
	// +optional
	APIPublishing APIPublishing `json:"apiPublishing,omitempty"`
	// NodePortAddress is the DNS name or IP address at which the cluster's nodes reach node ports of the management cluster;
	// default is the InternalIP of a Ready node.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	NodePortAddress string `json:"nodePortAddress,omitempty"`
	// Catalogs says where Red Hat's operator catalogs run; default Management, where the cluster is not ready until
	// they are pulled from registry.redhat.io.
	// +optional
	Catalogs Catalogs `json:"catalogs,omitempty"`
}

// Catalogs is where a cluster's default operator catalogs run.
// +kubebuilder:validation:Enum=Management;Guest;None
type Catalogs string

const (
	// CatalogsManagement runs them in the control plane.
	CatalogsManagement Catalogs = "Management"
	// CatalogsGuest runs them on the cluster's nodes.
	CatalogsGuest Catalogs = "Guest"
	// CatalogsNone disables them.
	CatalogsNone Catalogs = "None"
)

// APIPublishing is the type of the Service in front of a hosted cluster's API server.
// +kubebuilder:validation:Enum=LoadBalancer;NodePort
type APIPublishing string

const (
	// PublishLoadBalancer needs an implementation of load balancers, such as MetalLB.
	PublishLoadBalancer APIPublishing = "LoadBalancer"
	// PublishNodePort opens a port on the nodes of the management cluster.
	PublishNodePort APIPublishing = "NodePort"
)
