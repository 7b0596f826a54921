package plan

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// statusGrace is how long a new instance may have no status.
const statusGrace = 20 * time.Second

// blocking are the reasons of waits that need an administrator.
var blocking = []v1alpha1.Reason{
	v1alpha1.ReasonRequestRefused, v1alpha1.ReasonRunBlocked, v1alpha1.ReasonForeignObject,
	v1alpha1.ReasonRouteAPIMissing, v1alpha1.ReasonIngressDomainMissing,
	v1alpha1.ReasonDeprovisionBlocked, v1alpha1.ReasonDeprovisionFailed,
}

// blockage quotes a condition that has a blocking reason.
func blockage(conditions []metav1.Condition, kind string) string {
	if c := meta.FindStatusCondition(conditions, kind); c != nil && slices.Contains(blocking, v1alpha1.Reason(c.Reason)) {
		return c.Reason + ": " + c.Message
	}
	return ""
}

// InstanceBlockage says what an administrator must resolve for an instance; empty if nothing.
// The leases that name it report a refused claim or deletion. A refused access Secret
// concerns only the lease's namespace, and is left out.
func InstanceBlockage(i *v1alpha1.ClusterInstance, leases []*v1alpha1.ClusterLease) string {
	for _, l := range leases {
		if cause := blockage(l.Status.Conditions, v1alpha1.ConditionReady); cause != "" && i.DeletionTimestamp == nil && (i.Spec.ClaimRef == nil || !l.Wanted()) {
			return cause
		}
	}
	if c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionProvisioningAllowed); c != nil && c.Status == metav1.ConditionFalse {
		return c.Reason + ": " + c.Message
	}
	if cause := blockage(i.Status.Conditions, v1alpha1.ConditionDeprovisioned); cause != "" || i.DeletionTimestamp != nil {
		return cause
	}
	return blockage(i.Status.Conditions, v1alpha1.ConditionReady)
}

// reportBlockage changes only ProvisioningHealthy, so a blocked pool still creates and deletes instances.
func (p *poolPlanner) reportBlockage() {
	blocked := p.firstBlocked()
	switch {
	case p.breakerOpen && blocked != "":
		p.plan.Healthy.Message = quote(blocked) + "; " + p.plan.Healthy.Message
	case p.breakerOpen:
	case blocked != "":
		p.plan.Healthy = v1alpha1.Verdict{Reason: v1alpha1.ReasonInstanceBlocked, Message: blocked}
	case p.Allowed.Reason == v1alpha1.ReasonWaitingForHosts:
		p.plan.Healthy = v1alpha1.Verdict{Reason: p.Allowed.Reason, Message: p.Allowed.Message}
	}
}

// firstBlocked describes the blocked instance in the lowest slot.
func (p *poolPlanner) firstBlocked() string {
	var first PoolInstance
	for _, i := range p.Instances {
		if !i.NoStatusSince.IsZero() {
			left := statusGrace - p.now.Sub(i.NoStatusSince)
			p.lookAgain(left)
			if left <= 0 {
				i.Blocked = "it has no status; a refused status write is reported in kubectl events -n " + p.Namespace + " --for clusterinstance/" + i.Name
			}
		}
		if !i.Foreign && i.Blocked != "" && (first.Blocked == "" || i.Slot < first.Slot) {
			first = i
		}
	}
	if first.Blocked == "" {
		return ""
	}
	return "instance " + first.Name + ": " + first.Blocked
}

// causeChanged compares a message of WaitFor with the next without their numbers,
// which for a wait for hosts include the counts of Hosts.
func causeChanged(before string, after Wait) bool {
	was, _, hadNumbers := strings.Cut(before, "; position ")
	is, _, hasNumbers := strings.Cut(after.Message, "; position ")
	return hadNumbers && hasNumbers && was != is && (after.Reason != v1alpha1.ReasonWaitingForHosts || !denial.Similar(was, is))
}
