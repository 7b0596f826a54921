package lessee

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Tekton's variable tasks.status is Failed for a cancelled run too, which the controller gives no hold.
func TestAReleaseInFinallyPromisesNoHoldToACancelledRun(t *testing.T) {
	holder := Holder{Namespace: "ci", PipelineRun: "run", PipelineRunUID: "uid", Finally: true, TestFailed: true}
	lease := (&Order{Holder: holder, Pool: "pool", HoldOnFailure: "1h"}).Lease()
	lease.Status.Phase = v1alpha1.LeaseBound
	text := holder.Release(lease).Text
	if !strings.Contains(text, "If the run was cancelled") {
		t.Errorf("got %q", text)
	}
}

func TestHoldInstructionsSuitTheEndpoint(t *testing.T) {
	for _, tt := range []struct{ endpoint, topology, want, wrong string }{
		{"https://api.example.com", "pod", "kubectl --kubeconfig", "NodePort"},
		{"https://api.clusters.svc", "pod", "--lease", "kubectl --kubeconfig"},
		{"https://api.clusters.svc", "host", "NodePort", "--lease"},
		{"https://api.clusters.svc", "crc", "allowedSourceRanges", "NodePort"},
	} {
		got := HoldInstructions(&v1alpha1.ClusterLease{Status: v1alpha1.ClusterLeaseStatus{APIEndpoint: tt.endpoint, Topology: tt.topology}})
		if !strings.Contains(got, tt.want) || strings.Contains(got, tt.wrong) || strings.Contains(got, "%!") {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
