package instance

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOperandBlockage(t *testing.T) {
	for name, row := range map[string]struct{ kind, phase, condition, reason, message, want string }{
		"a denied launcher pod":   {"VirtualMachineInstance", "Pending", "Synchronized", "FailedCreate", "pods is forbidden: exceeded quota", "exceeded quota"},
		"a launcher image":        {"VirtualMachineInstance", "Scheduling", "Synchronized", "ErrImagePull", "no such image", "no such image"},
		"a disk that is filled":   {"DataVolume", "CloneInProgress", "Ready", "TransferRunning", "", ""},
		"a disk without a PVC":    {"DataVolume", "", "Bound", "NotFound", "No PVC found", "cdi-deployment"},
		"a denied importer pod":   {"DataVolume", "ImportScheduled", "Running", "ErrStartingPod", "Error starting pod 'importer-a'", "importer-a"},
		"no storage class":        {"DataVolume", "", "Bound", "ErrClaimNotValid", "no storageClass to choose profile", "no storageClass"},
		"a worker without a node": {"NodePool", "", "AllMachinesReady", "Unschedulable", "1 of 1 machines", "1 of 1 machines"},
		"a pod in the guest":      {"HostedCluster", "", "ClusterVersionSucceeding", "Degraded", "router: Unschedulable", ""},
	} {
		var o operand
		o.Kind, o.Status.Phase = row.kind, row.phase
		o.Status.Conditions = []metav1.Condition{{Type: row.condition, Reason: row.reason, Message: row.message}}
		if got := o.blockage(worldNow); !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
