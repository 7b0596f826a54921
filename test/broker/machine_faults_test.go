package broker_test

import (
	"cmp"
	"context"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const controlPlane = "cp"

// workloadWorld has a Cluster with one Machine.
type workloadWorld struct {
	*capiWorld
	connected bool
	node      *corev1.Node
}

func newWorkloadWorld(t *testing.T) *workloadWorld {
	return &workloadWorld{capiWorld: newCAPIWorld(t, nil)}
}

func (w *workloadWorld) createCluster() {
	w.t.Helper()
	w.sshCluster()
	w.cluster()
	w.machine(controlPlane, cloudConfig)
}

// machineCreation goes from a new Cluster to a provisioned control plane.
var machineCreation = story[*workloadWorld]{
	name:    "machine creation",
	prepare: func(w *workloadWorld) { w.checkedInventory(hostA) },
	begin:   func(w *workloadWorld) { w.createCluster(); w.node = w.register(hostA, "") },
	missing: func(ctx context.Context, w *workloadWorld) string {
		return cmp.Or(w.lacksEndpoint(ctx), w.lacksMachine(ctx, v1alpha1.ReasonProvisioned), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 1}, 1), w.lacksLink(ctx))
	},
}

// machineDeletion deletes a Machine whose Node has joined while its bootstrap run still runs.
var machineDeletion = story[*workloadWorld]{
	name: "machine deletion during bootstrap",
	prepare: func(w *workloadWorld) {
		w.tekton.Script(func(string, string) broker.Act { return broker.Act{Hang: true} })
		w.inventory(hostA)
		w.createCluster()
		w.managers.ControlPlaneElsewhere("first")
		w.eventually("the bootstrap run", func(ctx context.Context) string {
			return cmp.Or(w.lacksEndpoint(ctx), w.lacksMachine(ctx, v1alpha1.ReasonRunRunning), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 1}, 1))
		})
	},
	begin: func(w *workloadWorld) {
		w.node = w.register(hostA, "")
		w.managers.Patch("Cluster", broker.Workload, "status: {initialization: {controlPlaneInitialized: true}}")
		w.managers.DeleteMachine(controlPlane)
	},
	missing: func(ctx context.Context, w *workloadWorld) string {
		if _, err := w.sshMachine(ctx); !apierrors.IsNotFound(err) {
			return cmp.Or(w.lacksMachine(ctx, ""), "the SSHMachine exists")
		}
		if _, err := w.server.Kube.CoreV1().Nodes().Get(ctx, w.node.Name, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			return fmt.Sprint("the Node is left: ", err)
		}
		if host := w.lab.Machine(hostA); host.Claim != nil || host.Resets != 1 {
			return fmt.Sprintf("the host has claim %v after %d resets, want none after 1", host.Claim, host.Resets)
		}
		return w.lacksHosts(ctx, phases{v1alpha1.HostAvailable: 1}, 1)
	},
}

// lacksEndpoint passes the endpoint to the Cluster as soon as the SSHCluster is provisioned.
func (w *workloadWorld) lacksEndpoint(ctx context.Context) string {
	c, err := w.api.Clusters(w.namespace).Get(ctx, broker.Workload, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if !c.Status.Initialization.Provisioned {
		return fmt.Sprint("the SSHCluster is not provisioned: ", c.Status.Conditions)
	}
	if !w.connected {
		w.connected = true
		w.managers.Connect(c.Spec.ControlPlaneEndpoint)
	}
	return ""
}

func (w *workloadWorld) sshMachine(ctx context.Context) (*infrav1.SSHMachine, error) {
	return w.api.Machines(w.namespace).Get(ctx, controlPlane, metav1.GetOptions{})
}

func (w *workloadWorld) lacksMachine(ctx context.Context, reason v1alpha1.Reason) string {
	m, err := w.sshMachine(ctx)
	if err != nil {
		return err.Error()
	}
	if c := meta.FindStatusCondition(m.Status.Conditions, v1alpha1.ConditionReady); c == nil || c.Reason != string(reason) {
		return fmt.Sprint("the SSHMachine has conditions ", m.Status.Conditions)
	}
	return ""
}

// lacksLink requires one bootstrap attempt, and the host's providerID on both SSHMachine and Node.
func (w *workloadWorld) lacksLink(ctx context.Context) string {
	m, err := w.sshMachine(ctx)
	node, nodeErr := w.server.Kube.CoreV1().Nodes().Get(ctx, w.node.Name, metav1.GetOptions{})
	if err := cmp.Or(err, nodeErr); err != nil {
		return err.Error()
	}
	want := hostjob.ProviderID(node.Status.NodeInfo.MachineID)
	if run := m.Status.Run; run == nil || run.Attempt != 0 || m.Spec.ProviderID != want || node.Spec.ProviderID != want {
		return fmt.Sprintf("after run %+v the SSHMachine has providerID %q and its Node %q, want %q", run, m.Spec.ProviderID, node.Spec.ProviderID, want)
	}
	return ""
}

// deleteCluster deletes in Cluster API's order: the machine, then the SSHCluster.
func (w *workloadWorld) deleteCluster() {
	w.t.Helper()
	if m, err := w.sshMachine(w.t.Context()); !apierrors.IsNotFound(err) {
		w.succeeds(err)
		w.managers.DeleteMachine(controlPlane)
		broker.Gone(w.t, w.api.Machines(w.namespace), m)
	}
	w.managers.Remove("SSHCluster", broker.Workload)
	w.deleteAll()
}
