package lessee

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestALeaseThatGetsNoHoldIsReleasedAtOnce(t *testing.T) {
	holder := &Holder{PipelineRun: "run", PipelineRunUID: "uid"}
	lease := &v1alpha1.ClusterLease{Spec: v1alpha1.ClusterLeaseSpec{HolderRef: &v1alpha1.HolderReference{Name: "run", UID: "uid"}, HoldOnFailure: &v1alpha1.Duration{}}}
	lease.Status.Phase = v1alpha1.LeaseBound
	if got := holder.Release(lease); got.Release || got.Problem != nil {
		t.Errorf("a lease that may be held: %+v", got)
	}
	lease.MarkHoldRefusal("deadlock")
	if got := holder.Release(lease); !got.Release {
		t.Errorf("a lease that may not: %+v", got)
	}
}
