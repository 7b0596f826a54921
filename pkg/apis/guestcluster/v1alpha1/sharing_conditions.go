package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// ConditionMachineUnique is False when a Host of another namespace reports the
	// same machine. It does not prevent allocation.
	ConditionMachineUnique = "MachineUnique"
	// ConditionProgressing is False while the preparation of a bundle is blocked, and after it has failed.
	ConditionProgressing = "Progressing"
)

// ReasonBundleLimitReached is for a pool whose namespace may create no further CRCBundle.
const ReasonBundleLimitReached Reason = "BundleLimitReached"

// MarkSharedMachine sets the condition MachineUnique to False, or removes it for an empty message.
func (h *Host) MarkSharedMachine(message string) {
	if message == "" {
		meta.RemoveStatusCondition(&h.Status.Conditions, ConditionMachineUnique)
		return
	}
	setCondition(&h.Status.Conditions, h.Generation, ConditionMachineUnique, metav1.ConditionFalse, ReasonDuplicateHost, message)
}

// MarkStalled sets the condition Progressing to False, with the reason of Ready. An earlier transition time stays.
func (b *CRCBundle) MarkStalled() {
	setCondition(&b.Status.Conditions, b.Generation, ConditionProgressing, metav1.ConditionFalse, b.ReadyReason(), "the condition Ready has the cause")
}
