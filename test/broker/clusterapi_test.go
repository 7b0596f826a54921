package broker_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/runs"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestClusterAPIInstalledLater(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newCAPIWorld(t, nil)
		var ours, theirs atomic.Bool
		w.start(func(next http.RoundTripper) http.RoundTripper {
			next = hideGroup{next, infrav1.SchemeGroupVersion.Group, func() bool { return !ours.Load() }}
			return hideGroup{next, clusterapi.GroupVersion.Group, func() bool { return !theirs.Load() }}
		})
		w.leased(hostA)
		w.sshCluster()
		ours.Store(true)
		w.clusterIs(infrav1.ReasonWaitingForOwner, "Cluster API")
		w.cluster()
		theirs.Store(true)
		w.connect()

		// The pool and the machine take turns on the one host.
		w.machine("worker", cloudConfig)
		w.machineIs("worker", v1alpha1.ReasonWaitingForHosts, "Worker needs 1", "1 InUse")
		w.release("job")
		w.machineIs("worker", infrav1.ReasonWaitingForNode)
		w.lease("next", nil)
		w.deleteMachine("worker")
		w.bound("next")
		w.counted(hostA, 3, 2)
	})
}

func TestClusterAPILifecycle(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		c := w.clusterIs(v1alpha1.ReasonProvisioned)
		if s := c.Status; !s.Initialization.Provisioned || len(s.FailureDomains) != 1 || !*s.FailureDomains[0].ControlPlane {
			t.Errorf("SSHCluster has status %+v", s)
		}
		w.machine("cp", cloudConfig, "version: v1.35.2", "failureDomain: a")
		w.machineIs("cp", v1alpha1.ReasonWaitingForHosts, "in zone a", "no host matches")
		w.edit(func(s *v1alpha1.HostInventorySpec) { s.Hosts[0].Labels = map[string]v1alpha1.LabelValue{"zone": "a"} })
		if m := w.machineIs("cp", infrav1.ReasonWaitingForNode); m.Status.Initialization.Provisioned {
			t.Error("provisioned without a Node")
		}
		w.routed(hostA)
		w.register(hostB, "")
		node := w.register(hostA, "")
		m := w.machineIs("cp", v1alpha1.ReasonProvisioned)
		node, err := w.server.Kube.CoreV1().Nodes().Get(t.Context(), node.Name, metav1.GetOptions{})
		w.must(err)
		if want := hostjob.ProviderID(w.inUse(hostA).Spec.MachineID); node.Spec.ProviderID != want || m.Spec.ProviderID != want {
			t.Errorf("Node has %q and SSHMachine %q, want %q", node.Spec.ProviderID, m.Spec.ProviderID, want)
		}
		if s := m.Status; !s.Initialization.Provisioned || s.FailureDomain != "a" || !slices.Contains(s.Addresses, infrav1.MachineAddress{Type: "InternalIP", Address: hostA}) {
			t.Errorf("SSHMachine has status %+v", s)
		}
		run, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Get(t.Context(), m.Status.Run.Name, metav1.GetOptions{})
		w.must(err)
		text, _ := json.Marshal(run)
		if strings.Contains(string(text), broker.Canary) || !strings.Contains(string(runs.HostJob(run)), "v1.35.2") || run.Spec.Workspaces[1].Secret.SecretName != "cp" || plan.Names(run).Proof != plan.ProofNone {
			t.Errorf("the run must have the Machine's version, mount its data without a copy, and name no instance: %s", text)
		}

		w.remove("SSHCluster", workload)
		w.clusterIs(infrav1.ReasonWaitingForMachines, "cp")
		w.routed(hostA)
		w.deleteMachine("cp")
		broker.Gone(t, w.api.Clusters(w.namespace), c)
		w.free(hostA)
		w.counted(hostA, 1, 1)
		w.routed()
	})
}

func TestClusterAPIEndpointFollowsControlPlanes(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const second = "192.0.2.2"
		w := runningCluster(t, nil, hostA)
		w.provisioned("cp-1", hostA)
		w.list(hostA, second)
		w.provisioned("cp-2", second)
		w.routed(hostA, second)
		w.guests.Silence(second, true)
		w.routed(hostA)
		w.guests.Silence(second, false)
		w.patch("Machine", "cp-1", "metadata: {finalizers: [example.com/drain]}")
		w.remove("Machine", "cp-1")
		w.routed(second)
	})
}

func TestClusterAPIRefusesBeforeReserving(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		before := w.free(hostA)
		w.machine("ignition", `{"ignition": {"version": "3.1.0"}}`)
		w.machineIs("ignition", infrav1.ReasonUnsupportedBootstrapData, "Ignition")
		w.machine("module", cloudConfig+"puppet: {install: true}\n")
		w.machineIs("module", infrav1.ReasonUnsupportedBootstrapData, "puppet")
		w.machine("empty", "")
		w.machineIs("empty", infrav1.ReasonWaitingForBootstrapData, "key value")
		w.machine("old", cloudConfig, "version: v1.20.0")
		w.machineIs("old", infrav1.ReasonInvalidMachine, "v1.20.0")
		w.patch("SSHCluster", workload, "spec: {inventoryRef: {name: lba}}")
		w.machineIs("old", v1alpha1.ReasonInventoryNotFound, "lba", "of SSHCluster "+workload)
		w.patch("SSHMachine", "old", "spec: {inventoryRef: {name: other}}")
		w.machineIs("old", v1alpha1.ReasonInventoryNotFound, "other", "of this SSHMachine")
		w.wrote(w.server.Kube.CoreV1().Namespaces().Patch(t.Context(), w.namespace, types.MergePatchType, []byte(`{"metadata":{"labels":null}}`), metav1.PatchOptions{}))
		m := w.machineIs("old", v1alpha1.ReasonNamespaceDisabled)
		w.remove("SSHMachine", "old")
		w.machineGone(m)
		if w.free(hostA).Generation != before.Generation {
			t.Error("the host was reserved")
		}
	})
}

func TestClusterAPIFailedBootstrapAndReset(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, func(_, attempt string) broker.Act {
			if attempt == "0" {
				return broker.Act{Fail: true, ExitCode: 137}
			}
			return broker.Act{Fail: true, ExitCode: runs.ExitUser, Message: "runcmd failed"}
		}, hostA)
		w.machine("worker", cloudConfig)
		m := w.machineIs("worker", v1alpha1.ReasonRunFailed, "runcmd failed", "delete the Machine")
		if m.Status.Run.Attempt != 1 {
			t.Errorf("attempt %d: only the killed pod is retried", m.Status.Run.Attempt)
		}
		w.inUse(hostA)
		w.lab.Change(hostA, func(m *broker.Machine) { m.Leftover = "a listener" })
		w.deleteMachine("worker")
		w.machineIs("worker", v1alpha1.ReasonResetFailed, "ignoreResetError", "a listener")
		w.patch("SSHMachine", "worker", "spec: {ignoreResetError: true}")
		w.machineGone(m)
		w.hostIs(hostA, v1alpha1.HostQuarantined, v1alpha1.ReasonVerificationFailed)
	})
}

func TestClusterAPIDeletionDuringBootstrap(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, func(string, string) broker.Act { return broker.Act{Hang: true} }, hostA)
		w.patch("Cluster", workload, "status: {initialization: {controlPlaneInitialized: true}}")
		w.machine("worker", cloudConfig)
		m, node := w.machineIs("worker", v1alpha1.ReasonRunRunning), w.register(hostA, "")
		run, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Get(t.Context(), m.Status.Run.Name, metav1.GetOptions{})
		w.must(err)
		pods := w.server.Kube.CoreV1().Pods(w.namespace)
		w.wrote(pods.Create(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "step", Labels: run.Labels}, Spec: corev1.PodSpec{
			ServiceAccountName: run.Spec.TaskRunTemplate.ServiceAccountName, Containers: []corev1.Container{{Name: "step", Image: "step"}},
		}}, metav1.CreateOptions{}))
		w.deleteMachine("worker")
		w.machineIs("worker", v1alpha1.ReasonHostResetting, "pod step")
		w.counted(hostA, 1, 0)
		w.must(pods.Delete(t.Context(), "step", metav1.DeleteOptions{}))
		w.machineGone(m)
		w.free(hostA)
		broker.Gone(t, w.server.Kube.CoreV1().Nodes(), node)
	})
}

func TestClusterAPIReusedHost(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		w.provisioned("old", hostA)
		w.patch("Machine", "old", fmt.Sprintf("status: {nodeInfo: {machineID: %q}}", w.inUse(hostA).Spec.MachineID))
		w.patch("Cluster", workload, "status: {initialization: {controlPlaneInitialized: true}}")
		w.machine("new", cloudConfig)
		w.deleteMachine("old")
		w.machineIs("new", infrav1.ReasonWaitingForNodeRemoval, "Machine old")
		w.patch("Machine", "old", "metadata: {finalizers: []}")
		w.machineIs("new", infrav1.ReasonWaitingForNode, "no Node")
		w.register(hostA, "metal://own")
		if got := w.machineIs("new", v1alpha1.ReasonProvisioned).Spec.ProviderID; got != "metal://own" {
			t.Errorf("providerID is %q, want that of the new Node", got)
		}
	})
}

func TestClusterAPIPause(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		m := w.provisioned("worker", hostA)
		w.patch("Cluster", workload, "spec: {paused: true}")
		w.deleteMachine("worker")
		w.machinePaused("worker")
		if c := w.clusterIs(v1alpha1.ReasonPaused); meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ConditionReady) || !c.Status.Initialization.Provisioned {
			t.Errorf("a paused SSHCluster has status %+v", c.Status)
		}
		w.inUse(hostA)
		w.patch("Cluster", workload, "spec: {paused: false}")
		w.machineGone(m)
		w.free(hostA)

		// An externally managed SSHCluster is left to its manager.
		w.patch("SSHCluster", workload, "metadata: {annotations: {"+clusterapi.ManagedByAnnotation+": ''}}")
		broker.Await(t, w.api.Clusters(w.namespace), workload, func(c *infrav1.SSHCluster, _ bool) string { return strings.Join(c.Finalizers, " ") })
	})
}

// The steps are those of deleteSourceObject in cluster-api's cmd/clusterctl/client/cluster/mover.go.
func TestClusterAPIMoveResetsNoHost(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		m := w.provisioned("worker", hostA)
		if !blocksMove(m) {
			t.Error("the SSHMachine does not block a move")
		}
		w.patch("Cluster", workload, "spec: {paused: true}")
		w.patch("SSHMachine", "worker", "metadata: {annotations: {"+clusterapi.DeleteForMoveAnnotation+": ''}}")
		w.remove("SSHMachine", "worker")
		w.machinePaused("worker")
		w.patch("SSHMachine", "worker", "metadata: {finalizers: []}")
		w.hostIs(hostA, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost)
		w.counted(hostA, 1, 0)
	})
}
