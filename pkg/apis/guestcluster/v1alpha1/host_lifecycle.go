package v1alpha1

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Tag returns the version with a leading v, or "" for no version.
func (v ReleaseVersion) Tag() string {
	if v == "" {
		return ""
	}
	return "v" + strings.TrimPrefix(string(v), "v")
}

// Error implements error.
func (p *HostProblem) Error() string { return string(p.Reason) + ": " + p.Message }

// StateName is the name of the ConfigMap in which runs store the host's
// baseline and reports. It has no UID in it, so that a restored Host finds it.
func (h *Host) StateName() string { return h.Name + "-state" }

// RequestReset detaches a claimed host from its consumer and asks for a reset.
func (h *Host) RequestReset(mode HostResetMode) {
	h.Spec.ConsumerRef = nil
	h.Spec.Reset = &HostReset{HostUID: h.UID, Generation: h.Generation, Mode: mode}
}

// ExpireCheck keeps the result of the last check, but requires another before the host is allocated.
func (h *Host) ExpireCheck() {
	if check := h.Status.LastCheck; check != nil {
		check.Inputs = ""
	}
}

// MarkPhase sets the phase and the condition Ready.
func (h *Host) MarkPhase(phase HostPhase, reason Reason, message string) {
	status := metav1.ConditionUnknown
	switch phase {
	case HostAvailable, HostInUse:
		status = metav1.ConditionTrue
	case HostUnavailable, HostQuarantined:
		status = metav1.ConditionFalse
	}
	h.Status.Phase = phase
	setCondition(&h.Status.Conditions, h.Generation, ConditionReady, status, reason, message)
}

// MarkDuplicateHostname sets the condition HostnameUnique to False, or removes it for an empty message.
func (h *Host) MarkDuplicateHostname(message string) {
	if message == "" {
		meta.RemoveStatusCondition(&h.Status.Conditions, ConditionHostnameUnique)
		return
	}
	setCondition(&h.Status.Conditions, h.Generation, ConditionHostnameUnique, metav1.ConditionFalse, ReasonDuplicateHostname, message)
}

// MarkLimited sets the condition Suitable to False, or removes it for an empty message.
func (h *Host) MarkLimited(message string) {
	if message == "" {
		meta.RemoveStatusCondition(&h.Status.Conditions, ConditionSuitable)
		return
	}
	setCondition(&h.Status.Conditions, h.Generation, ConditionSuitable, metav1.ConditionFalse, ReasonHostLimited, message)
}

// MarkRemovalPending says what the Host's deletion waits for.
func (h *Host) MarkRemovalPending(message string) {
	setCondition(&h.Status.Conditions, h.Generation, ConditionDeleting, metav1.ConditionTrue, ReasonRemovalPending, message)
}

// MarkReady sets the condition Ready, which is True for ReasonInventoryReady only.
func (v *HostInventory) MarkReady(reason Reason, message string) {
	status := metav1.ConditionFalse
	if reason == ReasonInventoryReady {
		status = metav1.ConditionTrue
	}
	setCondition(&v.Status.Conditions, v.Generation, ConditionReady, status, reason, message)
}

// OwnerReference is the controller reference of the inventory's children.
func (v *HostInventory) OwnerReference() metav1.OwnerReference {
	return controllerRef("HostInventory", v)
}

// OwnerReference is the controller reference of the Host's children.
func (h *Host) OwnerReference() metav1.OwnerReference { return controllerRef("Host", h) }

func controllerRef(kind string, owner metav1.Object) metav1.OwnerReference {
	return metav1.OwnerReference{APIVersion: SchemeGroupVersion.String(), Kind: kind, Name: owner.GetName(), UID: owner.GetUID(), Controller: new(true)}
}
