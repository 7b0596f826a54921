package hostjob

import (
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Keys of the ConfigMap that Provision.Progress names. It lives as long as the instance.
const (
	// ProgressKey holds a Progress as JSON. Only the step writes it.
	ProgressKey = "progress"
	// DrainedKey holds the name of the bootstrap host once that has left the
	// EndpointSlice, in answer to HostStageDrainingBootstrapHost. Only the controller writes it.
	DrainedKey = "drained"
)

// stepStages are the stages that the step reports, in order.
var stepStages = []v1alpha1.HostStage{
	v1alpha1.HostStageInstalling,
	v1alpha1.HostStageStartingControlPlane,
	v1alpha1.HostStageJoiningNodes,
	v1alpha1.HostStageWaitingForControlPlane,
	v1alpha1.HostStageDrainingBootstrapHost,
	v1alpha1.HostStageRemovingBootstrapHost,
	v1alpha1.HostStageWaitingForNodes,
}

// Progress is what the step provision-host reports. Each attempt reads it
// before it connects to a host, and keeps the times that are set.
type Progress struct {
	v1alpha1.HostProgress
	// Serving names the permanent control planes whose API server the step has seen
	// ready. They get the traffic if the controller cannot probe them.
	Serving []string `json:"serving,omitempty"`
}

// Reached says whether the step is in a stage or past it.
func (p *Progress) Reached(stage v1alpha1.HostStage) bool {
	at := slices.Index(stepStages, stage)
	return at >= 0 && slices.Index(stepStages, p.Stage) >= at
}

// Advance enters a stage, unless an earlier attempt came further.
func (p *Progress) Advance(stage v1alpha1.HostStage) {
	if !p.Reached(stage) {
		p.Stage = stage
	}
}

// BootstrapReleased says whether the bootstrap host has left the cluster. From
// then on no attempt connects to it or reads its state ConfigMap.
func (p *Progress) BootstrapReleased() bool { return p.Reached(v1alpha1.HostStageWaitingForNodes) }
