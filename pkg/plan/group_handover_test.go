package plan

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestWhenAMemberIsHandedOver(t *testing.T) {
	claimed := func(l *v1alpha1.ClusterLease) { l.Status.InstanceRef = &v1alpha1.ObjectReference{Name: "claimed"} }
	reserved := func(l *v1alpha1.ClusterLease) { l.Status.InstanceRef = &v1alpha1.ObjectReference{Name: "reserved"} }
	waits := func(*v1alpha1.ClusterLease) {}
	bound := func(l *v1alpha1.ClusterLease) {
		claimed(l)
		l.MarkBound(v1alpha1.BoundFacts{TTL: span(time.Hour)}, metav1.NewTime(ago(time.Minute)))
	}
	released := func(l *v1alpha1.ClusterLease) { bound(l); l.Spec.Release = true }
	hasClaim := func(l *v1alpha1.ClusterLease) bool {
		return l.Status.InstanceRef != nil && l.Status.InstanceRef.Name == "claimed"
	}

	for name, tt := range map[string]struct {
		own, other leaseChange
		want       LeaseStep
	}{
		"the other waits":                       {claimed, waits, LeaseAwaitGroup},
		"the other may still lose its instance": {claimed, reserved, LeaseAwaitGroup},
		"the other has claimed one too":         {claimed, claimed, LeaseHandOver},
		"the other is bound":                    {claimed, bound, LeaseHandOver},
		"the other is released already":         {claimed, released, LeaseHandOver},
		"an earlier release has bound it":       {bound, waits, LeaseKeep},
	} {
		own := newLease(inGroup("a", 2), wasAdmitted, tt.own)
		own.Spec.TTL = span(time.Hour)
		facts := LeaseFacts{Lease: own, Instance: InstanceOurs}
		if IsUnboundMember(own) {
			other := newLease(inGroup("a", 2), wasAdmitted, tt.other)
			facts.Group = StateOfGroup([]*v1alpha1.ClusterLease{own, other}, hasClaim)
		}
		if got := Lease(facts, noon); got.Step != tt.want {
			t.Errorf("%s: got %+v, want step %d", name, got, tt.want)
		}
	}
}
