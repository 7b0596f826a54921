package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// HostBootstrapMode selects where the first control plane starts.
// +kubebuilder:validation:Enum=InPlace;Temporary
type HostBootstrapMode string

const (
	// HostBootstrapInPlace starts it on one of the control-plane hosts.
	HostBootstrapInPlace HostBootstrapMode = "InPlace"
	// HostBootstrapTemporary starts it on an extra host, which is reset before the instance is Ready.
	HostBootstrapTemporary HostBootstrapMode = "Temporary"
)

// HostBootstrap configures the start of a cluster.
//
// +kubebuilder:validation:XValidation:rule="(has(self.mode) && self.mode == 'Temporary') || !(has(self.hostSelector) || has(self.requiredPods) || has(self.tearDownDelaySeconds))",message="hostSelector, requiredPods and tearDownDelaySeconds need mode Temporary"
type HostBootstrap struct {
	// Mode is InPlace, the default, or Temporary, which needs one more host during provisioning.
	// +optional
	Mode HostBootstrapMode `json:"mode,omitempty"`
	// HostSelector selects the bootstrap host; default is any host of the inventory.
	// +optional
	HostSelector *HostSelector `json:"hostSelector,omitempty"`
	// RequiredPods must be Ready before the temporary control plane stops. Each is <namespace>/<prefix of a pod's name>.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=317
	// +kubebuilder:validation:items:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?/[a-z0-9][-.a-z0-9]*$`
	RequiredPods []string `json:"requiredPods,omitempty"`
	// TearDownDelaySeconds gives a load balancer time to find the permanent control planes.
	// With three or more of them the delay is at least 30 seconds.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=600
	TearDownDelaySeconds int32 `json:"tearDownDelaySeconds,omitempty"`
}

// Pivots says whether the cluster starts on a bootstrap host.
func (t *HostTemplate) Pivots() bool {
	return t.Bootstrap != nil && t.Bootstrap.Mode == HostBootstrapTemporary
}

// HostStage is how far the creation of a cluster on SSH hosts has come.
// +kubebuilder:validation:MaxLength=63
type HostStage string

// Stages, in order. Those that name the bootstrap host need mode Temporary.
const (
	HostStageInstalling             HostStage = "Installing"
	HostStageStartingControlPlane   HostStage = "StartingControlPlane"
	HostStageJoiningNodes           HostStage = "JoiningNodes"
	HostStageWaitingForControlPlane HostStage = "WaitingForControlPlane"
	HostStageDrainingBootstrapHost  HostStage = "DrainingBootstrapHost"
	HostStageRemovingBootstrapHost  HostStage = "RemovingBootstrapHost"
	HostStageWaitingForNodes        HostStage = "WaitingForNodes"
	HostStageResettingBootstrapHost HostStage = "ResettingBootstrapHost"
	HostStageComplete               HostStage = "Complete"
)

// HostProgress is the stage of a cluster, and when it reached its milestones.
type HostProgress struct {
	// Stage is Installing, StartingControlPlane, JoiningNodes, WaitingForControlPlane, DrainingBootstrapHost,
	// RemovingBootstrapHost, WaitingForNodes, ResettingBootstrapHost or Complete. A failed instance keeps its last stage.
	// +optional
	Stage HostStage `json:"stage,omitempty"`
	// StartTime is when the step of the first attempt started.
	// +optional
	StartTime *metav1.Time `json:"startTime,omitempty"`
	// TemporaryControlPlaneTime is when the API server of the bootstrap host became ready.
	// +optional
	TemporaryControlPlaneTime *metav1.Time `json:"temporaryControlPlaneTime,omitempty"`
	// PermanentControlPlaneTime is when the permanent control plane became available.
	// +optional
	PermanentControlPlaneTime *metav1.Time `json:"permanentControlPlaneTime,omitempty"`
}

// HostClusterStatus is the state of a cluster on SSH hosts.
type HostClusterStatus struct {
	HostProgress `json:",inline"`
	// ReleasedHost is the bootstrap host, from the moment at which the instance no longer needs it.
	// +optional
	ReleasedHost *HostReference `json:"releasedHost,omitempty"`
	// UnreadyControlPlanes names the Hosts of a provisioned cluster that get no API traffic because their /readyz fails.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=5
	// +kubebuilder:validation:items:MaxLength=253
	UnreadyControlPlanes []string `json:"unreadyControlPlanes,omitempty"`
}

// HostReference identifies a Host in the same namespace.
type HostReference struct {
	// Name of the Host.
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// UID of the Host.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid"`
}
