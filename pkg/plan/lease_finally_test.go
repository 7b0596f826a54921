package plan

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAReleaseInFinallyTakesEffectWhenNoOtherTaskIsLeft(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now := time.Unix(1e9, 0)
		l := &v1alpha1.ClusterLease{Spec: v1alpha1.ClusterLeaseSpec{HolderRef: &v1alpha1.HolderReference{Name: "run"}}}
		l.Annotations = map[string]string{guestcluster.ReleasedByAnnotation: "release"}
		l.Status.InstanceRef = &v1alpha1.ObjectReference{Name: "pool-0"}
		l.MarkBound(v1alpha1.BoundFacts{}, metav1.NewTime(now))
		failed := rapid.Bool().Draw(t, "failed")
		if failed {
			l.Spec.HolderFailed, l.Spec.HoldOnFailure = true, &v1alpha1.Duration{Duration: metav1.Duration{Duration: time.Hour}}
		}
		f := LeaseFacts{Lease: l, Instance: InstanceOurs, Holder: rapid.SampledFrom([]Holder{HolderRunning, HolderDone}).Draw(t, "holder")}
		f.OnlyReleases = f.Holder == HolderRunning && rapid.Bool().Draw(t, "only releases")

		want := LeasePlan{Step: LeaseEnd, Reason: v1alpha1.ReasonReleased}
		switch {
		case f.Holder == HolderRunning && !f.OnlyReleases:
			want = LeasePlan{Step: LeaseKeep}
		case failed:
			want = LeasePlan{Step: LeaseRequestHold}
		}
		if got := Lease(f, now); got.Step != want.Step || got.Reason != want.Reason {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
