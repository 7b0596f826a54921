package instance

import (
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// After the write of the failure, one reconcile can still see the instance provisioning, and repair its network.
func TestARecentRepairDoesNotDelayTheEndOfAKeptInstancesRun(t *testing.T) {
	i := provisioning()
	i.Status.Run = &v1alpha1.RunStatus{Name: i.RunName(0)}
	run := asChild(i, runGVR.GroupVersion(), "PipelineRun", i.RunName(0))
	w := newWorld(t, []runtime.Object{i}, []runtime.Object{run})
	err := w.repairSometimes(w.ctx, i)
	if err == nil {
		_, err = w.keepGuest(w.ctx, i)
	}
	got := deletions(w.dynamic.Actions(), runGVR.Resource)
	if err != nil || len(got) != 1 {
		t.Errorf("got %d deletions of the run and %v, want one", len(got), err)
	}
}
