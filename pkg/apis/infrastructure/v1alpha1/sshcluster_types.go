package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// SSHCluster provides the API endpoint and the failure domains of a Cluster on SSH hosts.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=sshc,categories=cluster-api
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.metadata.labels['cluster\.x-k8s\.io/cluster-name']`
// +kubebuilder:printcolumn:name="Endpoint",type=string,JSONPath=`.spec.controlPlaneEndpoint.host`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.exposure) || (has(oldSelf.spec.exposure) ? has(self.spec.exposure) && self.spec.exposure == oldSelf.spec.exposure : !has(self.spec.exposure) || (self.spec.exposure.type == oldSelf.status.exposure && !has(self.spec.exposure.address)))",message="spec.exposure is immutable once the endpoint is published"
type SSHCluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// +kubebuilder:default={}
	// +kubebuilder:validation:XValidation:rule="!has(oldSelf.controlPlaneEndpoint) || (has(self.controlPlaneEndpoint) && self.controlPlaneEndpoint == oldSelf.controlPlaneEndpoint)",message="controlPlaneEndpoint is immutable once set"
	Spec   SSHClusterSpec   `json:"spec,omitempty"`
	Status SSHClusterStatus `json:"status,omitempty"`
}

// SSHClusterSpec holds what the machines of a cluster share.
type SSHClusterSpec struct {
	// InventoryRef names the HostInventory of the machines that name none.
	// +optional
	InventoryRef *v1alpha1.LocalReference `json:"inventoryRef,omitempty"`
	// ControlPlaneEndpoint is your load balancer or virtual IP. If neither this nor the
	// Cluster has one, the controller creates one as exposure specifies and writes its address here.
	// +optional
	ControlPlaneEndpoint *APIEndpoint `json:"controlPlaneEndpoint,omitempty"`
	// Exposure selects the endpoint that the controller creates; default Route.
	// With External it waits for a controlPlaneEndpoint. Immutable once the endpoint is published.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self.type != 'ClusterIP'",message="hosts cannot reach a ClusterIP: use NodePort, LoadBalancer or Route"
	Exposure *v1alpha1.Exposure `json:"exposure,omitempty"`
	// AllowedSourceRanges are the addresses and CIDRs that may use the Route or load balancer, besides the cluster's hosts; default all.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=60
	// +kubebuilder:validation:items:MaxLength=49
	AllowedSourceRanges []string `json:"allowedSourceRanges,omitempty"`
	// FailureDomains are the zones over which Cluster API spreads machines.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=100
	FailureDomains []FailureDomain `json:"failureDomains,omitempty"`
}

// APIEndpoint is the address of a cluster's API.
type APIEndpoint struct {
	// Host is a DNS name or an IP address.
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-zA-Z0-9]([-.a-zA-Z0-9]*[a-zA-Z0-9])?|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F.]*)$')",message="must be a DNS name or an IP address, without scheme, brackets or port"
	Host string `json:"host"`
	// Port of the endpoint.
	// +optional
	// +kubebuilder:default=6443
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port,omitempty"`
}

// FailureDomain is a zone of hosts.
type FailureDomain struct {
	// Name is a value of the Hosts' label topology.kubernetes.io/zone, or else zone.
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$`
	Name string `json:"name"`
	// ControlPlane allows control-plane machines in the zone.
	// +optional
	// +kubebuilder:default=true
	ControlPlane *bool `json:"controlPlane,omitempty"`
}

// Initialization tells Cluster API that it can proceed.
type Initialization struct {
	// Provisioned stays true once it is set.
	// +optional
	Provisioned bool `json:"provisioned,omitempty"`
}

// SSHClusterStatus is the observed cluster infrastructure.
type SSHClusterStatus struct {
	// Initialization is provisioned when the endpoint is published.
	// +optional
	Initialization Initialization `json:"initialization,omitempty,omitzero"`
	// Exposure is the type of the published endpoint; External for your own.
	// +optional
	Exposure v1alpha1.ExposureType `json:"exposure,omitempty"`
	// FailureDomains are those of the spec.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=100
	FailureDomains []FailureDomain `json:"failureDomains,omitempty"`
	// Conditions are Ready and Paused, and the warnings ExposureValid and EndpointIndependent.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// SSHClusterList is a list of SSHClusters.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type SSHClusterList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []SSHCluster `json:"items"`
}
