package v1alpha1

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Conditions of instances that have a setup or a deprovision Pipeline.
const (
	ConditionSetupSucceeded = "SetupSucceeded"
	ConditionDeprovisioned  = "Deprovisioned"
)

// Reasons of those conditions.
const (
	ReasonSetupRunning         Reason = "SetupRunning"
	ReasonSetupSucceeded       Reason = "SetupSucceeded"
	ReasonSetupFailed          Reason = "SetupFailed"
	ReasonSetupTimeout         Reason = "SetupTimeout"
	ReasonDeprovisioning       Reason = "Deprovisioning"
	ReasonDeprovisioned        Reason = "Deprovisioned"
	ReasonDeprovisionBlocked   Reason = "DeprovisionBlocked"
	ReasonDeprovisionFailed    Reason = "DeprovisionFailed"
	ReasonDeprovisionAbandoned Reason = "DeprovisionAbandoned"
)

// SetupName is the name of the ServiceAccount of the setup runs.
func (i *ClusterInstance) SetupName() string { return i.DerivedName() + "-setup" }

// SetupRunName is the name of the setup run of an attempt.
func (i *ClusterInstance) SetupRunName(attempt int32) string {
	return fmt.Sprintf("%s-%d", i.SetupName(), attempt)
}

// DeprovisionName is the name of the ServiceAccount, Role and RoleBinding of the deprovision runs.
func (i *ClusterInstance) DeprovisionName() string { return i.DerivedName() + "-deprovision" }

// DeprovisionRunName is the name of the deprovision run of an attempt.
func (i *ClusterInstance) DeprovisionRunName(attempt int32) string {
	return fmt.Sprintf("%s-%d", i.DeprovisionName(), attempt)
}

// StateSecretName is the name of the Secret in which provisioning leaves state for deprovisioning.
func (i *ClusterInstance) StateSecretName() string { return i.DerivedName() + "-state" }

// IsAssigned reports whether the exposure is fixed. No child exists before that.
func (i *ClusterInstance) IsAssigned() bool {
	return i.Status.APIEndpoint != "" || i.Status.Exposure != ""
}

// MarkExposure records how the API is served, and its endpoint if that is known.
func (i *ClusterInstance) MarkExposure(exposure ExposureType, endpoint string) {
	i.Status.Exposure, i.Status.APIEndpoint = exposure, endpoint
}

// InSetup reports whether the setup has begun and has not succeeded.
func (i *ClusterInstance) InSetup() bool {
	return i.Status.SetupRun != nil && i.needsSetup()
}

func (i *ClusterInstance) needsSetup() bool {
	return i.Spec.Template.Setup != nil && !isTrue(i.Status.Conditions, ConditionSetupSucceeded)
}

// MarkSetup records the current setup run and what it is waiting for.
func (i *ClusterInstance) MarkSetup(run RunStatus, reason Reason, message string) {
	i.Status.SetupRun = &run
	i.set(ConditionSetupSucceeded, metav1.ConditionUnknown, reason, message)
	i.set(ConditionReady, metav1.ConditionUnknown, reason, message)
}

// MarkSetupSucceeded ends the setup. The next successful probe sets Ready.
func (i *ClusterInstance) MarkSetupSucceeded() {
	i.set(ConditionSetupSucceeded, metav1.ConditionTrue, ReasonSetupSucceeded, "")
	i.set(ConditionReady, metav1.ConditionUnknown, ReasonProbing, "setup succeeded; waiting for the guest API at "+i.Status.APIEndpoint)
}

// DeprovisionEnded reports whether deprovisioning succeeded or was abandoned.
func (i *ClusterInstance) DeprovisionEnded() bool {
	reason := reasonOf(i.Status.Conditions, ConditionDeprovisioned)
	return reason == ReasonDeprovisioned || reason == ReasonDeprovisionAbandoned
}

// MarkDeprovisionRequired records that a provisioning run may start.
func (i *ClusterInstance) MarkDeprovisionRequired(pipeline string) {
	i.Status.Deprovision = &DeprovisionStatus{Pipeline: pipeline}
}

// MarkDeprovision records the progress of deprovisioning.
func (i *ClusterInstance) MarkDeprovision(progress DeprovisionStatus, reason Reason, message string) {
	status := metav1.ConditionFalse
	switch reason {
	case ReasonDeprovisioning:
		status = metav1.ConditionUnknown
	case ReasonDeprovisioned:
		status = metav1.ConditionTrue
	}
	i.Status.Deprovision = &progress
	i.set(ConditionDeprovisioned, status, reason, message)
}
