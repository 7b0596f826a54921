package broker_test

import (
	"sync/atomic"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const initializedCluster = "status: {initialization: {controlPlaneInitialized: true}}"

// deleteOwningCluster deletes the Cluster. A finalizer keeps it terminating, as Cluster API does while it has Machines.
func (w *capiWorld) deleteOwningCluster() {
	w.t.Helper()
	w.patch("Cluster", workload, "metadata: {finalizers: [example.com/cluster]}")
	w.remove("Cluster", workload)
}

func TestTheLastControlPlaneIsNotReset(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*capiWorld){
		"until the Cluster is deleted":           (*capiWorld).deleteOwningCluster,
		"until another control plane has a Node": func(w *capiWorld) { w.managers.ControlPlaneElsewhere("cp-2") },
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := runningCluster(t, nil, hostA)
			m := w.provisioned("cp-1", hostA)
			w.patch("Cluster", workload, initializedCluster)
			w.patch("SSHMachine", "cp-1", "spec: {ignoreResetError: true}")
			w.deleteMachine("cp-1")
			w.machineIs("cp-1", infrav1.ReasonLastControlPlane, "only copy of etcd", "delete the Cluster")
			time.Sleep(3 * time.Hour) // A reset must begin within two hours of its request, and this wait must not count.
			w.inUse(hostA)
			w.routed(hostA)
			w.counted(hostA, 1, 0)

			ended := time.Now()
			end(w)
			w.machineGone(m)
			if waited := time.Since(ended); waited > 10*time.Second {
				t.Errorf("the release took %s, so no event has started it", waited)
			}
			w.free(hostA)
			w.counted(hostA, 1, 1)
		})
	}
}

func TestAStaleCacheOfMachinesResetsNoLastControlPlane(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newCAPIWorld(t, nil)
		var stale atomic.Bool
		w.start(broker.Withhold(func(resource, name string) bool {
			return stale.Load() && resource == "machines" && name == "cp-2"
		}, t.Context().Done()))
		w.inventory(hostA)
		w.sshCluster()
		w.cluster()
		w.connect()
		w.managers.ControlPlaneElsewhere("cp-2")
		w.provisioned("cp-1", hostA)
		w.patch("Cluster", workload, initializedCluster)
		time.Sleep(time.Minute)

		stale.Store(true)
		w.deleteOwner("cp-2", "WaitingForPreTerminateHook")
		w.deleteMachine("cp-1")
		w.machineIs("cp-1", infrav1.ReasonLastControlPlane)
		w.inUse(hostA)
		w.counted(hostA, 1, 0)
	})
}

func TestAFailedOnlyControlPlaneSaysThatNothingReplacesIt(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, byAttempt(map[string]broker.Act{"0": {Fail: true, ExitCode: 10}}), hostA)
		w.machine("cp", cloudConfig)
		w.machineIs("cp", v1alpha1.ReasonRunFailed, "delete the Machine")
		w.patch("Cluster", workload, initializedCluster)
		w.machineIs("cp", v1alpha1.ReasonRunFailed, "only control plane", "create the Cluster again")
	})
}
