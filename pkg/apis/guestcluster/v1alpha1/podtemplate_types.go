package v1alpha1

import "k8s.io/apimachinery/pkg/api/resource"

// The lists and maps of PodTemplate are pointers, because Go programs may compare it with ==.

// PodTemplate describes a kubeadm cluster whose nodes are privileged pods of the management cluster.
type PodTemplate struct {
	// Image of the nodes, such as docker.io/kindest/node:v1.35.0. It determines the version of Kubernetes, which must be 1.33 or later.
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9][-A-Za-z0-9._:/]*(@sha(256|512):[0-9a-f]+)?$') && !self.contains('://')",message="must be an image without a scheme, such as docker.io/kindest/node:v1.35.0"
	Image string `json:"image"`
	// Workers is the number of nodes besides the control plane; default 0.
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
	// CNI is the pod network; default Routed. None leaves the pod network to manifestsRef.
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
	// Port 6443 of the namespace's other node pods stays open with Deny.
	// +optional
	PublicEgress PublicEgress `json:"publicEgress,omitempty"`
	// AllowedEgressRanges are further addresses and CIDRs that the nodes and their pods may connect to, such as a company's registry.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=60
	// +kubebuilder:validation:items:MaxLength=49
	AllowedEgressRanges *[]string `json:"allowedEgressRanges,omitempty"`
	// Nodes holds the settings of single nodes. A node that is not listed has none.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=32
	Nodes *[]PodNode `json:"nodes,omitempty"`
	// Files are written to every node before kubeadm runs.
	// +optional
	// +listType=map
	// +listMapKey=path
	// +kubebuilder:validation:MaxItems=16
	Files *[]NodeFile `json:"files,omitempty"`
	// FeatureGates are set for the API server, the controller manager, the scheduler, the kubelets and kube-proxy.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	FeatureGates *map[string]bool `json:"featureGates,omitempty"`
	// TaintControlPlane keeps pods that do not tolerate node-role.kubernetes.io/control-plane off the control plane. It needs a worker.
	// +optional
	TaintControlPlane bool `json:"taintControlPlane,omitempty"`
	// ContainerdPatches are TOML documents that are merged, in order, into /etc/containerd/config.toml of every node.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=8192
	ContainerdPatches *[]string `json:"containerdPatches,omitempty"`
	// PlainHTTPRegistries are the registries and mirrors, as HOST or HOST:PORT, that the nodes reach without TLS.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=253
	// +kubebuilder:validation:items:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?(:[0-9]{1,5})?$`
	PlainHTTPRegistries *[]string `json:"plainHTTPRegistries,omitempty"`
	// NetworkPolicies says whether the cluster enforces the NetworkPolicies that are created in it; default Ignore.
	// +optional
	NetworkPolicies PodNetworkPolicies `json:"networkPolicies,omitempty"`
	// CPURequest is the CPU that each node pod requests, at most template.cores; default 100m.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == string ? (self.size() <= 32 && self.matches('^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$') && isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))) : int(self) > 0",message="must be a positive quantity such as 2 or 1500m"
	CPURequest *resource.Quantity `json:"cpuRequest,omitempty"`
	// DiskLimit is the ephemeral storage of each node pod, for its images, logs and volumes; default no limit.
	// A node that exceeds it is evicted, which ends the cluster.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == string ? (self.size() <= 32 && self.matches('^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$') && isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))) : int(self) > 0",message="must be a positive quantity such as 20Gi"
	DiskLimit *resource.Quantity `json:"diskLimit,omitempty"`
}

// PodNetworkPolicies selects what a cluster of type pod does with NetworkPolicies.
// +kubebuilder:validation:Enum=Ignore;Enforce
type PodNetworkPolicies string

const (
	// NetworkPoliciesIgnore stores policies, which have no effect.
	NetworkPoliciesIgnore PodNetworkPolicies = "Ignore"
	// NetworkPoliciesEnforce runs kube-router's policy controller on every node.
	NetworkPoliciesEnforce PodNetworkPolicies = "Enforce"
)

// PublicEgress controls the connections from a cluster of type pod to public addresses.
// +kubebuilder:validation:Enum=Allow;Deny
type PublicEgress string

const (
	// PublicEgressAllow lets the cluster reach every public address.
	PublicEgressAllow PublicEgress = "Allow"
	// PublicEgressDeny leaves only DNS, the template's proxies and mirrors on private addresses, the APIs of the
	// namespace's other clusters of type pod, and what other NetworkPolicies allow.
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
