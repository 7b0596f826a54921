package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Conditions besides Ready, which Cluster API mirrors as InfrastructureReady.
const (
	// ConditionPaused is True while the object or its Cluster is paused.
	ConditionPaused = "Paused"
	// ConditionBootstrapped is set when the last run has ended, and is final.
	ConditionBootstrapped = "Bootstrapped"
	// ConditionExposureValid is False while the spec of a running SSHCluster has a setting that cannot be applied.
	ConditionExposureValid = "ExposureValid"
	// ConditionEndpointIndependent is False while the endpoint of an SSHCluster is the address of a Host.
	ConditionEndpointIndependent = "EndpointIndependent"
)

// Reason is shared with the kinds of guestcluster.opdev.io, whose reasons are used too.
type Reason = v1alpha1.Reason

// Reasons of SSHClusters and SSHMachines.
const (
	ReasonNotPaused                       Reason = "NotPaused"
	ReasonWaitingForOwner                 Reason = "WaitingForOwner"
	ReasonWaitingForClusterInfrastructure Reason = "WaitingForClusterInfrastructure"
	ReasonWaitingForBootstrapData         Reason = "WaitingForBootstrapData"
	ReasonUnsupportedBootstrapData        Reason = "UnsupportedBootstrapData"
	ReasonInvalidExposure                 Reason = "InvalidExposure"
	ReasonEndpointOnHost                  Reason = "EndpointOnHost"
	ReasonInvalidMachine                  Reason = "InvalidMachine"
	ReasonWaitingForNodeRemoval           Reason = "WaitingForNodeRemoval"
	ReasonWaitingForNode                  Reason = "WaitingForNode"
	ReasonHostLost                        Reason = "HostLost"
	ReasonWaitingForMachines              Reason = "WaitingForMachines"
	ReasonLastControlPlane                Reason = "LastControlPlane"
)

const maxMessage = 2048

// MarkReady sets the condition Ready, which is True for the reason Provisioned only.
func (c *SSHCluster) MarkReady(reason Reason, message string) {
	setCondition(&c.Status.Conditions, c.Generation, v1alpha1.ConditionReady, reason, message)
}

// MarkPaused sets the condition Paused.
func (c *SSHCluster) MarkPaused(paused bool) {
	setCondition(&c.Status.Conditions, c.Generation, ConditionPaused, pausedReason(paused), "")
}

// MarkReady sets the condition Ready, which is True for the reason Provisioned only.
func (m *SSHMachine) MarkReady(reason Reason, message string) {
	setCondition(&m.Status.Conditions, m.Generation, v1alpha1.ConditionReady, reason, message)
}

// MarkPaused sets the condition Paused.
func (m *SSHMachine) MarkPaused(paused bool) {
	setCondition(&m.Status.Conditions, m.Generation, ConditionPaused, pausedReason(paused), "")
}

// MarkBootstrapped records how the last run ended: with the reason Provisioned, or with that of its failure.
func (m *SSHMachine) MarkBootstrapped(reason Reason, message string) {
	setCondition(&m.Status.Conditions, m.Generation, ConditionBootstrapped, reason, message)
}

func pausedReason(paused bool) Reason {
	if paused {
		return v1alpha1.ReasonPaused
	}
	return ReasonNotPaused
}

func setCondition(list *[]metav1.Condition, generation int64, kind string, reason Reason, message string) {
	status := metav1.ConditionFalse
	if reason == v1alpha1.ReasonProvisioned || (kind == ConditionPaused && reason == v1alpha1.ReasonPaused) {
		status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(list, metav1.Condition{
		Type: kind, Status: status, Reason: string(reason), Message: v1alpha1.Truncate(message, maxMessage), ObservedGeneration: generation,
	})
}
