package broker

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAuditOfHoldsAndHeartbeats(t *testing.T) {
	type history = []*v1alpha1.ClusterLease
	revision := func(uid types.UID, phase v1alpha1.LeasePhase, reason v1alpha1.Reason) *v1alpha1.ClusterLease {
		l := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{UID: uid}}
		l.Spec.HoldOnFailure = &v1alpha1.Duration{}
		l.Status = v1alpha1.ClusterLeaseStatus{Phase: phase, InstanceRef: &v1alpha1.ObjectReference{UID: uid},
			Conditions: []metav1.Condition{{Type: v1alpha1.ConditionBound, Reason: string(reason)}}}
		if reason == v1alpha1.ReasonHeldOnFailure {
			l.Status.HeldUntil = &metav1.Time{}
		}
		return l
	}
	ends := func(reason v1alpha1.Reason) *v1alpha1.ClusterLease {
		return revision("a", v1alpha1.LeaseReleasing, reason)
	}
	boundA, heldA := revision("a", v1alpha1.LeaseBound, ""), revision("a", v1alpha1.LeaseBound, v1alpha1.ReasonHeldOnFailure)
	boundB, heldB := revision("b", v1alpha1.LeaseBound, ""), revision("b", v1alpha1.LeaseBound, v1alpha1.ReasonHeldOnFailure)
	for want, revisions := range map[string]history{
		"":                    {boundA, boundB, heldA, ends(v1alpha1.ReasonHoldExpired), heldB},
		"2 leases are held":   {boundA, boundB, heldA, heldB},
		"ended with Expired":  {boundA, heldA, ends(v1alpha1.ReasonExpired)},
		"but was not Bound":   {revision("a", v1alpha1.LeasePending, ""), heldA},
		"needed no heartbeat": {boundA, ends(v1alpha1.ReasonHeartbeatLost)},
	} {
		audit, got := NewAudit(), ""
		for _, l := range revisions {
			audit.seeLease(l, false)
		}
		for _, breach := range audit.Breaches() {
			if strings.Contains(breach, ": hold: ") || strings.Contains(breach, ": heartbeat: ") {
				got += breach
			}
		}
		if !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("breaches %q, want %q", got, want)
		}
	}
}
