package broker_test

import (
	"errors"
	"net/http"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
	"opdev.io/guestcluster/test/internal/broker"
)

// Deleting the CRD, or a Machine in the foreground, deletes the SSHMachine before its Node is drained.
func TestClusterAPIKeepsAHostUntilItIsDrained(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		m := w.provisioned("cp", hostA)
		w.remove("SSHMachine", "cp")
		w.machineIs("cp", infrav1.ReasonWaitingForOwner, "delete Machine cp")
		for _, stage := range []string{"NotDeleting", "DrainingNode", "WaitingForPreTerminateHook"} {
			w.deleteOwner("cp", stage)
			w.machineIs("cp", infrav1.ReasonWaitingForOwner, stage)
			w.inUse(hostA)
			w.routed(hostA)
		}
		w.deleteOwner("cp", "WaitingForInfrastructureDeletion")
		w.machineGone(m)
		w.free(hostA)
	})
}

func TestClusterAPIRetriesAFailedDownload(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, func(string, string) broker.Act {
			return broker.Act{Fail: true, ExitCode: runs.ExitInfrastructure, Message: "download kubelet: 503"}
		}, hostA)
		w.machine("worker", cloudConfig)
		if m := w.machineIs("worker", v1alpha1.ReasonRunFailed, "download kubelet: 503"); m.Status.Run.Attempt != 2 {
			t.Errorf("failed after %d attempts, want 3", m.Status.Run.Attempt+1)
		}
	})
}

func TestClusterAPIReportsAFailedNodeWrite(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		healthy := w.guests.Nodes.Load()
		readOnly := *healthy
		readOnly.Transport = failWrites{healthy.Transport}
		w.guests.Nodes.Store(&readOnly)
		w.register(hostA, "")
		w.machine("worker", cloudConfig)
		w.machineIs("worker", v1alpha1.ReasonGuestAPIUnreachable, "set providerID")
		w.guests.Nodes.Store(healthy)
		w.machineIs("worker", v1alpha1.ReasonProvisioned)
	})
}

type failWrites struct{ next http.RoundTripper }

func (f failWrites) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet {
		return nil, errors.New("etcd has no leader")
	}
	return f.next.RoundTrip(r)
}
