package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ConditionAllocationAllowed is present, and False, on a HostInventory while its Hosts cannot be reserved or claimed.
// It is True, with ReasonHostsWithheld, while some are kept for one consumer.
const ConditionAllocationAllowed = "AllocationAllowed"

// ReasonHostsWithheld means that Available Hosts are kept for the consumer that has waited longest.
const ReasonHostsWithheld Reason = "HostsWithheld"

// Reasons for waits that need an administrator and clear when their cause is removed.
const (
	ReasonRunBlocked      Reason = "RunBlocked"
	ReasonInstanceBlocked Reason = "InstanceBlocked"
)

// MarkDegraded reports a problem of a bound or ending lease in Ready. Bound keeps
// its reason, which decides the lease's outcome.
func (l *ClusterLease) MarkDegraded(reason Reason, message string) {
	setCondition(&l.Status.Conditions, l.statusGeneration(), ConditionReady, metav1.ConditionFalse, reason, message)
}

// MarkRecovered undoes MarkDegraded.
func (l *ClusterLease) MarkRecovered() {
	if c := meta.FindStatusCondition(l.Status.Conditions, ConditionBound); c != nil {
		setCondition(&l.Status.Conditions, c.ObservedGeneration, ConditionReady, c.Status, Reason(c.Reason), c.Message)
	}
}
