package broker_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// literalID is what every kubelet registers if nothing replaces the placeholder of Tinkerbell's template.
const literalID = "PROVIDER_ID"

// awaitingNodes has a control plane on hostA and a worker on hostB, whose bootstraps have succeeded.
func awaitingNodes(t *testing.T) *capiWorld {
	t.Helper()
	w := runningCluster(t, nil, hostA)
	w.machine("cp", cloudConfig)
	w.machineIs("cp", infrav1.ReasonWaitingForNode)
	w.list(hostA, hostB)
	w.machine("worker", cloudConfig)
	w.machineIs("worker", infrav1.ReasonWaitingForNode)
	w.patch("Cluster", workload, initializedCluster)
	return w
}

func (w *capiWorld) refusesProviderID(name, holder string) *infrav1.SSHMachine {
	w.t.Helper()
	m := w.machineIs(name, infrav1.ReasonWaitingForNode, "flag provider-id", holder)
	if m.Spec.ProviderID != "" {
		w.t.Errorf("%s has the provider ID %q", name, m.Spec.ProviderID)
	}
	return m
}

func (w *capiWorld) nodeExists(node *corev1.Node) {
	w.t.Helper()
	w.wrote(w.server.Kube.CoreV1().Nodes().Get(w.t.Context(), node.Name, metav1.GetOptions{}))
}

func TestTwoMachinesNeverGetOneProviderID(t *testing.T) {
	t.Parallel()
	runInMemory(t, "one after the other", func(t *testing.T) {
		w := awaitingNodes(t)
		first := w.register(hostA, literalID)
		w.machineIs("cp", v1alpha1.ReasonProvisioned)
		second := w.register(hostB, literalID)
		worker := w.refusesProviderID("worker", first.Name)
		w.deleteMachine("worker")
		w.machineGone(worker)
		broker.Gone(t, w.server.Kube.CoreV1().Nodes(), second)
		w.nodeExists(first)
	})
	runInMemory(t, "at the same moment", func(t *testing.T) {
		w := awaitingNodes(t)
		w.patch("Cluster", workload, "spec: {paused: true}")
		w.machinePaused("cp")
		w.machinePaused("worker")
		first, second := w.register(hostA, literalID), w.register(hostB, literalID)
		w.patch("Cluster", workload, "spec: {paused: false}")
		w.refusesProviderID("cp", second.Name)
		w.refusesProviderID("worker", first.Name)
		w.deleteMachine("worker")
		w.machineIs("cp", v1alpha1.ReasonProvisioned)
	})
	runInMemory(t, "while the first has lost its Node", func(t *testing.T) {
		w := awaitingNodes(t)
		first := w.register(hostA, literalID)
		w.machineIs("cp", v1alpha1.ReasonProvisioned)
		w.must(w.server.Kube.CoreV1().Nodes().Delete(t.Context(), first.Name, metav1.DeleteOptions{}))
		w.register(hostB, literalID)
		w.refusesProviderID("worker", "SSHMachine cp")
	})
}

// Cluster API links a deleted Machine to the only Node that has its provider ID, and then deletes that Node.
func TestADeletedMachineIsLeftNoOtherNodeToAdopt(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := awaitingNodes(t)
		own := w.register(hostB, literalID)
		worker := w.machineIs("worker", v1alpha1.ReasonProvisioned)
		other := w.register(hostA, literalID)
		w.patch("Machine", "worker", "spec: {providerID: "+literalID+"}")
		w.machine("next", cloudConfig)
		w.deleteMachine("worker")
		w.machineGone(worker)
		time.Sleep(time.Minute)
		w.nodeExists(own)
		w.machineIs("next", infrav1.ReasonWaitingForNodeRemoval, "Machine worker", other.Name)

		w.patch("Machine", "worker", "metadata: {finalizers: []}")
		broker.Gone(t, w.server.Kube.CoreV1().Nodes(), own)
		w.nodeExists(other)
	})
}
