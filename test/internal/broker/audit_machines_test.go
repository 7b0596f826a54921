package broker

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// machineHistory is hostHistory with an SSHMachine as the consumer.
func machineHistory(t *testing.T) (names []string, writes []Revision) {
	names, writes = hostHistory(t)
	for n, write := range writes {
		if write.Resource == "clusterinstances" {
			writes[n].Resource = "sshmachines"
			write.Object.SetFinalizers([]string{infrav1.MachineFinalizer})
		}
		if owner := metav1.GetControllerOf(write.Object); owner != nil && owner.Kind == "ClusterInstance" {
			owner.Kind = infrav1.MachineKind
			write.Object.SetOwnerReferences([]metav1.OwnerReference{*owner})
		}
	}
	// Unlike an instance, an SSHMachine waits for the reset.
	gone, after := slices.Index(names, "instance gone"), slices.Index(names, "free")+1
	names, writes = slices.Insert(names, after, "machine gone"), slices.Insert(writes, after, writes[gone])
	return slices.Delete(names, gone, gone+1), slices.Delete(writes, gone, gone+1)
}

func TestAuditFindsAMissingWriteOfAMachine(t *testing.T) {
	names, writes := machineHistory(t)
	for omitted, want := range map[string]string{
		"":         "^$",
		"instance": "8: run provision",
		"delete":   "15: .* no consumer released it",
		"claim":    "17: run provision starts with 0 of 1",
		"run gone": "19: ",
		"free":     "8: SSHMachine i is gone before the reset",
	} {
		audit, skip := NewAudit(), slices.Index(names, omitted)
		for n, write := range writes {
			if n != skip {
				audit.See(write)
			}
		}
		if got := strings.Join(audit.Breaches(), "; "); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("without %q: got %q, want %q", omitted, got, want)
		}
	}
}
