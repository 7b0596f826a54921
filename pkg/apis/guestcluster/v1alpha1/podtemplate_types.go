package v1alpha1

// PodTemplate describes a kubeadm cluster whose nodes are privileged pods of the management cluster.
type PodTemplate struct {
	// Image of the nodes, such as docker.io/kindest/node:v1.35.0. It determines the version of Kubernetes, which must be 1.33 or later.
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9][-A-Za-z0-9._:/]*(@sha(256|512):[0-9a-f]+)?$') && !self.contains('://')",message="must be an image without a scheme, such as docker.io/kindest/node:v1.35.0"
	Image string `json:"image"`
	// Workers is the number of nodes besides the control plane; default 0. Pods run on all nodes.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=253
	Workers int32 `json:"workers,omitempty"`
	// PodCIDR is the pod network; default 198.18.0.0/16. It must not overlap the networks of the management cluster.
	// +optional
	// +kubebuilder:validation:MaxLength=43
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')",message="must be an IPv4 CIDR such as 198.18.0.0/16"
	PodCIDR string `json:"podCIDR,omitempty"`
	// ServiceCIDR is the Service network; default 198.19.0.0/17. It must not overlap the networks of the management cluster.
	// +optional
	// +kubebuilder:validation:MaxLength=43
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')",message="must be an IPv4 CIDR such as 198.19.0.0/17"
	ServiceCIDR string `json:"serviceCIDR,omitempty"`
	// CNI is the pod network; default Routed, which does not enforce NetworkPolicies. None leaves the pod network to manifestsRef.
	// +optional
	CNI PodCNI `json:"cni,omitempty"`
	// Storage selects the cluster's default StorageClass; default LocalPath, whose volumes are folders on the nodes.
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
	// RuntimeClassName is the RuntimeClass of the node pods; default is the management cluster's runtime.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`
	RuntimeClassName string `json:"runtimeClassName,omitempty"`
	// PublicEgress says whether the NetworkPolicy of the node pods allows connections to public addresses; default Allow.
	// +optional
	PublicEgress PublicEgress `json:"publicEgress,omitempty"`
}

// PublicEgress controls the connections from a cluster of type pod to public addresses.
// +kubebuilder:validation:Enum=Allow;Deny
type PublicEgress string

const (
	// PublicEgressAllow lets the cluster reach every public address.
	PublicEgressAllow PublicEgress = "Allow"
	// PublicEgressDeny leaves only DNS, the template's proxies and mirrors on private addresses, and what other NetworkPolicies allow.
	PublicEgressDeny PublicEgress = "Deny"
)

// PodCNI selects the pod network of a cluster of type pod.
// +kubebuilder:validation:Enum=Routed;None
type PodCNI string

const (
	// PodCNIRouted routes pod traffic between the nodes, which share a VXLAN segment on UDP port 8473.
	PodCNIRouted PodCNI = "Routed"
	// PodCNINone leaves the pod network to the template's manifests.
	PodCNINone PodCNI = "None"
)

// ClusterStorage selects the default StorageClass of a kubeadm cluster.
// +kubebuilder:validation:Enum=LocalPath;None
type ClusterStorage string

const (
	// StorageLocalPath provisions each volume as a folder on the node of its first pod.
	StorageLocalPath ClusterStorage = "LocalPath"
	// StorageNone installs no StorageClass.
	StorageNone ClusterStorage = "None"
)
