package binding

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOnlyUpdatesOfServedLeasesAreSkipped(t *testing.T) {
	in := func(phase v1alpha1.LeasePhase, instance string) *v1alpha1.ClusterLease {
		l := &v1alpha1.ClusterLease{Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: "pool"}}}
		if instance != "" {
			l.MarkClaiming(v1alpha1.ObjectReference{Name: instance}, metav1.Now())
		}
		l.Status.Phase = phase
		return l
	}
	waiting, reserved, bound := in(v1alpha1.LeasePending, ""), in(v1alpha1.LeasePending, "a"), in(v1alpha1.LeaseBound, "a")
	for name, c := range map[string]struct {
		before, after *v1alpha1.ClusterLease
		ours, skipped bool
	}{
		"reserved by a pass":         {waiting, reserved, true, true},
		"bound":                      {reserved, bound, false, true},
		"reserved by another leader": {waiting, reserved, false, false},
		"told":                       {waiting, waiting, false, false},
		"reservation lost":           {reserved, waiting, false, false},
		"another instance":           {reserved, in(v1alpha1.LeasePending, "b"), false, false},
		"ended":                      {bound, in(v1alpha1.LeaseReleased, "a"), false, false},
	} {
		r := &Reconciler{}
		if c.ours {
			r.claimed.AddNote(c.before, "2", "pool")
		}
		if skipped := r.alreadyServed(c.before, c.after); skipped != c.skipped {
			t.Errorf("%s: skipped is %t", name, skipped)
		}
	}
}
