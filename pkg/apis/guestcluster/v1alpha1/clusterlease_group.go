package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Reasons of leases that have a groupSize.
const (
	// ReasonWaitingForGroup means that the lease's group is not admitted to the queue, or still lacks an instance.
	ReasonWaitingForGroup Reason = "WaitingForGroup"
	// ReasonGroupAdmitted is the reason of the condition GroupAdmitted while that is True.
	ReasonGroupAdmitted Reason = "GroupAdmitted"
	// ReasonGroupFailed means that the lease's group can never get all of its clusters.
	ReasonGroupFailed Reason = "GroupFailed"
)

// ConditionGroupAdmitted is True while a lease with a groupSize may get a cluster.
// It is absent before the first admission, and False if the group has had to leave the queue since.
const ConditionGroupAdmitted = "GroupAdmitted"

// MarkGroupAdmitted sets the condition GroupAdmitted.
func (l *ClusterLease) MarkGroupAdmitted(admitted bool, message string) {
	status, reason := metav1.ConditionFalse, ReasonWaitingForGroup
	if admitted {
		status, reason = metav1.ConditionTrue, ReasonGroupAdmitted
	}
	setCondition(&l.Status.Conditions, l.statusGeneration(), ConditionGroupAdmitted, status, reason, message)
}
