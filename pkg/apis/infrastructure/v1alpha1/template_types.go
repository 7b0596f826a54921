package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Templates are mutable. ClusterClass detects changes by a dry-run update that
// it marks with an annotation, and a CEL rule cannot read annotations.

// SSHClusterTemplate is what Cluster API creates SSHClusters from.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=sshct,categories=cluster-api
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
type SSHClusterTemplate struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec SSHClusterTemplateSpec `json:"spec"`
}

// SSHClusterTemplateSpec holds the template.
type SSHClusterTemplateSpec struct {
	Template SSHClusterTemplateResource `json:"template"`
}

// SSHClusterTemplateResource describes an SSHCluster.
type SSHClusterTemplateResource struct {
	// +optional
	Metadata TemplateMetadata `json:"metadata,omitempty,omitzero"`
	Spec     SSHClusterSpec   `json:"spec"`
}

// SSHClusterTemplateList is a list of SSHClusterTemplates.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type SSHClusterTemplateList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []SSHClusterTemplate `json:"items"`
}

// SSHMachineTemplate is what Cluster API creates SSHMachines from.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=sshmt,categories=cluster-api
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="CPU",type=string,JSONPath=`.status.capacity.cpu`
// +kubebuilder:printcolumn:name="Memory",type=string,JSONPath=`.status.capacity.memory`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type SSHMachineTemplate struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   SSHMachineTemplateSpec   `json:"spec"`
	Status SSHMachineTemplateStatus `json:"status,omitempty,omitzero"`
}

// SSHMachineTemplateSpec holds the template.
type SSHMachineTemplateSpec struct {
	Template SSHMachineTemplateResource `json:"template"`
}

// SSHMachineTemplateResource describes an SSHMachine.
type SSHMachineTemplateResource struct {
	// +optional
	Metadata TemplateMetadata `json:"metadata,omitempty,omitzero"`
	// +kubebuilder:validation:XValidation:rule="!has(self.providerID)",message="a template cannot have a providerID: select a host with hostSelector"
	Spec SSHMachineSpec `json:"spec"`
}

// SSHMachineTemplateStatus describes a future Node, so that the cluster autoscaler can scale from zero.
// It is empty while no checked Host matches the template.
type SSHMachineTemplateStatus struct {
	// Capacity has the smallest value of each resource among the matching Hosts.
	// +optional
	Capacity MachineCapacity `json:"capacity,omitempty,omitzero"`
	// NodeInfo has what all matching Hosts share.
	// +optional
	NodeInfo MachineNodeInfo `json:"nodeInfo,omitempty,omitzero"`
}

// MachineCapacity holds quantities, as the capacity of a Node does.
type MachineCapacity struct {
	// CPU is the number of logical processors.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	CPU string `json:"cpu,omitempty"`
	// Memory is the total memory.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Memory string `json:"memory,omitempty"`
	// EphemeralStorage is the size of the kubelet's file system.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	EphemeralStorage string `json:"ephemeral-storage,omitempty"`
}

// MachineNodeInfo is the platform of a Node.
type MachineNodeInfo struct {
	// Architecture is amd64 or arm64; absent if the Hosts differ.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Architecture string `json:"architecture,omitempty"`
	// OperatingSystem is linux.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	OperatingSystem string `json:"operatingSystem,omitempty"`
}

// SSHMachineTemplateList is a list of SSHMachineTemplates.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type SSHMachineTemplateList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []SSHMachineTemplate `json:"items"`
}

// TemplateMetadata is copied to the objects that are created from a template.
type TemplateMetadata struct {
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	Labels map[string]v1alpha1.LabelValue `json:"labels,omitempty"`
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	Annotations map[string]v1alpha1.AnnotationValue `json:"annotations,omitempty"`
}
