package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ReasonDeadlock is on a lease that fails because its run and others wait for each other's clusters.
const ReasonDeadlock Reason = "Deadlock"

// ConditionHoldable is present, and False, on the other leases of that run. A hold would keep the others waiting.
const ConditionHoldable = "Holdable"

// HoldRefusal says why the lease gets no hold. It is empty if the condition Holdable is absent.
func (s *ClusterLeaseStatus) HoldRefusal() string {
	if c := meta.FindStatusCondition(s.Conditions, ConditionHoldable); c != nil {
		return c.Message
	}
	return ""
}

// MarkHoldRefusal sets that text.
func (l *ClusterLease) MarkHoldRefusal(cause string) {
	setCondition(&l.Status.Conditions, l.statusGeneration(), ConditionHoldable, metav1.ConditionFalse, ReasonDeadlock, cause)
}
