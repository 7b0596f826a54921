package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Workspace binds a workspace of a Pipeline, with a subset of the fields of a PipelineRun's workspaces.
// +kubebuilder:validation:XValidation:rule="[has(self.secret), has(self.configMap), has(self.emptyDir), has(self.volumeClaimTemplate)].exists_one(set, set)",message="set exactly one of secret, configMap, emptyDir and volumeClaimTemplate"
type Workspace struct {
	// Name of the workspace in the Pipeline.
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_][-.A-Za-z0-9_]*$`
	// +kubebuilder:validation:XValidation:rule="self != 'kubeconfig'",message="the name kubeconfig is reserved for the new cluster's kubeconfig: give the Pipeline's workspace another name"
	Name string `json:"name"`
	// Secret mounts a Secret of the pool's namespace.
	// +optional
	Secret *WorkspaceSecret `json:"secret,omitempty"`
	// ConfigMap mounts a ConfigMap of the pool's namespace.
	// +optional
	ConfigMap *WorkspaceConfigMap `json:"configMap,omitempty"`
	// EmptyDir gives each Task an empty directory of its own.
	// +optional
	EmptyDir *WorkspaceEmptyDir `json:"emptyDir,omitempty"`
	// VolumeClaimTemplate gives each run a new PersistentVolumeClaim, which its Tasks share.
	// +optional
	VolumeClaimTemplate *WorkspaceClaim `json:"volumeClaimTemplate,omitempty"`
}

// ObjectName is the name of a Secret, ConfigMap or StorageClass.
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
type ObjectName string

// WorkspaceSecret names a Secret.
type WorkspaceSecret struct {
	// SecretName is the name of the Secret.
	SecretName ObjectName `json:"secretName"`
}

// WorkspaceConfigMap names a ConfigMap.
type WorkspaceConfigMap struct {
	// Name of the ConfigMap.
	Name ObjectName `json:"name"`
}

// WorkspaceEmptyDir has no settings.
type WorkspaceEmptyDir struct{}

// WorkspaceClaim is the template of a PersistentVolumeClaim.
type WorkspaceClaim struct {
	// Spec of the PersistentVolumeClaim.
	Spec WorkspaceClaimSpec `json:"spec"`
}

// WorkspaceClaimSpec is a subset of a PersistentVolumeClaim's spec.
type WorkspaceClaimSpec struct {
	// AccessModes of the PersistentVolumeClaim, such as ReadWriteOnce.
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=3
	// +kubebuilder:validation:items:Enum=ReadWriteOnce;ReadOnlyMany;ReadWriteMany;ReadWriteOncePod
	AccessModes []corev1.PersistentVolumeAccessMode `json:"accessModes"`
	// Resources has the size of the PersistentVolumeClaim.
	Resources WorkspaceClaimResources `json:"resources"`
	// StorageClassName of the PersistentVolumeClaim; default is the cluster's default class.
	// +optional
	StorageClassName ObjectName `json:"storageClassName,omitempty"`
}

// WorkspaceClaimResources are the resources of a PersistentVolumeClaim.
type WorkspaceClaimResources struct {
	// Requests has the size of the PersistentVolumeClaim.
	Requests WorkspaceClaimRequests `json:"requests"`
}

// The CEL rule of our other quantities would exceed the API server's cost limit in a list,
// so a pattern accepts the same positive quantities here.

// WorkspaceClaimRequests are the requests of a PersistentVolumeClaim.
type WorkspaceClaimRequests struct {
	// Storage is the size of the PersistentVolumeClaim, a positive quantity such as 1Gi.
	// +kubebuilder:validation:XIntOrString
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^[+]?(0*[1-9][0-9]*([.][0-9]*)?|0*[.]0*[1-9][0-9]*)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]{1,2})?$`
	// +kubebuilder:validation:XValidation:rule="type(self) == string || int(self) > 0",message="must be a positive quantity such as 1Gi"
	Storage resource.Quantity `json:"storage"`
}
