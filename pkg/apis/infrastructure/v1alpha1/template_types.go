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
type SSHMachineTemplate struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec SSHMachineTemplateSpec `json:"spec"`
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
