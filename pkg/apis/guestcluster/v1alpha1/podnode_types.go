package v1alpha1

import corev1 "k8s.io/api/core/v1"

// PodNode holds the settings of one node of a cluster of type pod.
type PodNode struct {
	// Name of the Node: control-plane, worker-1, worker-2 and so on.
	// +kubebuilder:validation:MaxLength=13
	// +kubebuilder:validation:Pattern=`^(control-plane|worker-[1-9][0-9]{0,2})$`
	Name string `json:"name"`
	// Labels are added to the Node.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Labels map[string]LabelValue `json:"labels,omitempty"`
	// Taints are added to the Node.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Taints []NodeTaint `json:"taints,omitempty"`
	// KubeadmPatches follow those of the template, for this node only. A worker takes patches of JoinConfiguration,
	// and the control plane those of all other kinds.
	// +optional
	// +kubebuilder:validation:MaxLength=16384
	KubeadmPatches string `json:"kubeadmPatches,omitempty"`
	// Files are written to this node after those of the template.
	// +optional
	// +listType=map
	// +listMapKey=path
	// +kubebuilder:validation:MaxItems=16
	Files []NodeFile `json:"files,omitempty"`
}

// NodeTaint has the fields of a Node's taint, with bounds.
type NodeTaint struct {
	// Key of the taint.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=317
	Key string `json:"key"`
	// Value of the taint.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Value string `json:"value,omitempty"`
	// Effect of the taint.
	// +kubebuilder:validation:Enum=NoSchedule;PreferNoSchedule;NoExecute
	Effect corev1.TaintEffect `json:"effect"`
}

// NodeFile puts data of a ConfigMap or Secret of the pool's namespace on a node. Every lessee can read it.
// +kubebuilder:validation:XValidation:rule="has(self.configMapRef) != has(self.secretRef)",message="set either configMapRef or secretRef"
type NodeFile struct {
	// Path is the absolute path of the file. Without a key, it is a directory that gets a file for each key.
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^/.+`
	Path string `json:"path"`
	// ConfigMapRef names the ConfigMap with the data.
	// +optional
	ConfigMapRef *LocalReference `json:"configMapRef,omitempty"`
	// SecretRef names the Secret with the data.
	// +optional
	SecretRef *LocalReference `json:"secretRef,omitempty"`
	// Key selects one value of the ConfigMap or Secret.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[-._a-zA-Z0-9]+$`
	Key string `json:"key,omitempty"`
	// Mode holds the permission bits, such as 0755 in YAML or 493 in JSON; default 0644.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=511
	Mode *int32 `json:"mode,omitempty"`
}
