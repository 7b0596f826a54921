package v1alpha1

// ConditionKept is True on a failed instance whose guest stays until the instance is deleted.
const ConditionKept = "Kept"

// ReasonKeepFailed means that the pool had provisioning.keepFailed, and kept no other guest, when the instance failed.
const ReasonKeepFailed Reason = "KeepFailed"

// IsKept reports whether the guest of a failed instance is not being deleted.
func (i *ClusterInstance) IsKept() bool {
	stays := i.DeletionTimestamp == nil && i.Spec.ClaimRef == nil
	return stays && isTrue(i.Status.Conditions, ConditionKept)
}
