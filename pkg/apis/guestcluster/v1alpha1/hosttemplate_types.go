package v1alpha1

// HostTemplate describes a cluster that kubeadm installs on SSH hosts.
type HostTemplate struct {
	// InventoryRef names a HostInventory in the same namespace.
	InventoryRef LocalReference `json:"inventoryRef"`
	// KubernetesVersion of the cluster; default is the inventory's.
	// +optional
	KubernetesVersion ReleaseVersion `json:"kubernetesVersion,omitempty"`
	// ControlPlane selects the control-plane hosts; default is any one host.
	// They are spread over the values of the label topology.kubernetes.io/zone, or else zone.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.replicas) || self.replicas in [1, 2, 3, 5]",message="controlPlane.replicas must be 1, 2, 3 or 5"
	ControlPlane *HostGroup `json:"controlPlane,omitempty"`
	// Workers selects the worker hosts. Without workers, pods run on the control plane.
	// +optional
	Workers *HostGroup `json:"workers,omitempty"`
	// PodCIDR is the pod network; default 10.244.0.0/16.
	// +optional
	// +kubebuilder:validation:MaxLength=43
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')",message="must be an IPv4 CIDR such as 10.244.0.0/16"
	PodCIDR string `json:"podCIDR,omitempty"`
	// ServiceCIDR is the Service network; default 10.96.0.0/12.
	// +optional
	// +kubebuilder:validation:MaxLength=43
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')",message="must be an IPv4 CIDR such as 10.96.0.0/12"
	ServiceCIDR string `json:"serviceCIDR,omitempty"`
	// CNI is the pod network; default Bridge, which routes pod traffic if the hosts share a subnet and tunnels it otherwise.
	// VXLAN always tunnels it, on UDP port 8473. None leaves the pod network to manifestsRef.
	// +optional
	CNI HostCNI `json:"cni,omitempty"`
	// Storage selects the cluster's default StorageClass; default None. The volumes of LocalPath are folders on the hosts,
	// which the reset deletes.
	// +optional
	Storage ClusterStorage `json:"storage,omitempty"`
	// ManifestsRef names a ConfigMap whose values are applied to the cluster, in the order of their keys.
	// +optional
	ManifestsRef *LocalReference `json:"manifestsRef,omitempty"`
	// KubeadmPatches holds YAML documents. Each is a JSON merge patch for the configuration that its field kind names:
	// InitConfiguration, JoinConfiguration, ClusterConfiguration, KubeletConfiguration or KubeProxyConfiguration.
	// +optional
	// +kubebuilder:validation:MaxLength=16384
	KubeadmPatches string `json:"kubeadmPatches,omitempty"`
	// ControlPlaneEndpoint is the host[:port] of a load balancer through which nodes reach the API servers.
	// Default is the instance's API endpoint, or the control plane's address if it is the only API server.
	// +optional
	// +kubebuilder:validation:MaxLength=259
	// +kubebuilder:validation:Pattern=`^[a-zA-Z0-9]([-.a-zA-Z0-9]*[a-zA-Z0-9])?(:[0-9]{1,5})?$`
	ControlPlaneEndpoint string `json:"controlPlaneEndpoint,omitempty"`
	// Bootstrap selects where the first control plane starts.
	// +optional
	Bootstrap *HostBootstrap `json:"bootstrap,omitempty"`
}

// HostCNI selects the pod network.
// +kubebuilder:validation:Enum=Bridge;VXLAN;None
type HostCNI string

const (
	// HostCNIBridge uses a bridge on each host and routes between them. Hosts that do not share a subnet get VXLAN instead.
	HostCNIBridge HostCNI = "Bridge"
	// HostCNIVXLAN is Bridge with a tunnel between the hosts, on UDP port 8473. It suits networks that drop packets with pod addresses.
	HostCNIVXLAN HostCNI = "VXLAN"
	// HostCNINone leaves the pod network to the template's manifests.
	HostCNINone HostCNI = "None"
)

// HostGroup selects the hosts of one role.
type HostGroup struct {
	// Replicas is the number of hosts; default 1.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=999
	Replicas *int32 `json:"replicas,omitempty"`
	// HostSelector selects Hosts by label; default is all of the inventory.
	// +optional
	HostSelector *HostSelector `json:"hostSelector,omitempty"`
}

// HostSelector is a label selector over Hosts.
type HostSelector struct {
	// MatchLabels must all be present.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	MatchLabels map[string]LabelValue `json:"matchLabels,omitempty"`
	// MatchExpressions must all match.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	MatchExpressions []NamespaceRequirement `json:"matchExpressions,omitempty"`
}
