package faults_test

import (
	"cmp"
	"context"
	"fmt"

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

// workload is a Cluster with one Machine.
type workload struct {
	*broker.ClusterAPI
	connected bool
	node      *corev1.Node
}

// machineCreation goes from a new Cluster to a provisioned control plane.
var machineCreation = scenario{
	name:    "machine creation",
	prepare: func(w *world) { w.checkedInventory(1) },
	begin:   func(w *world) { w.cluster(); w.registerNode() },
	missing: func(ctx context.Context, w *world) string {
		return cmp.Or(w.connect(ctx), w.lacksMachine(ctx, v1alpha1.ReasonProvisioned), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 1}, 1), w.lacksLink(ctx))
	},
}

// machineDeletion deletes a Machine whose Node has joined while its bootstrap run still runs.
var machineDeletion = scenario{
	name: "machine deletion during bootstrap",
	prepare: func(w *world) {
		w.script(func(string, string) broker.Act { return broker.Act{Hang: true} })
		w.inventory(1)
		w.cluster()
		w.eventually("the bootstrap run", func(ctx context.Context) string {
			return cmp.Or(w.connect(ctx), w.lacksMachine(ctx, v1alpha1.ReasonRunRunning), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 1}, 1))
		})
	},
	begin: func(w *world) {
		w.registerNode()
		w.workload.Patch("Cluster", broker.Workload, "status: {initialization: {controlPlaneInitialized: true}}")
		w.workload.DeleteMachine(controlPlane)
	},
	missing: func(ctx context.Context, w *world) string {
		if _, err := w.sshMachine(ctx); !apierrors.IsNotFound(err) {
			return cmp.Or(w.lacksMachine(ctx, ""), "the SSHMachine exists")
		}
		if _, err := w.server.Kube.CoreV1().Nodes().Get(ctx, w.workload.node.Name, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			return fmt.Sprint("the Node is left: ", err)
		}
		if host := w.lab.Machine(addresses[0]); host.Claim != nil || host.Resets != 1 {
			return fmt.Sprintf("the host has claim %v after %d resets, want none after 1", host.Claim, host.Resets)
		}
		return w.lacksHosts(ctx, phases{v1alpha1.HostAvailable: 1}, 1)
	},
}

func (w *world) cluster() {
	w.t.Helper()
	w.workload = &workload{ClusterAPI: broker.NewClusterAPI(w.t, w.server, w.guests, w.namespace)}
	w.workload.SSHCluster()
	w.workload.Cluster()
	w.workload.Machine(controlPlane, broker.CloudConfig)
}

func (w *world) registerNode() {
	w.t.Helper()
	w.workload.node = w.workload.Register(w.lab.Machine(addresses[0]), "")
}

// connect passes the endpoint to the Cluster as soon as the SSHCluster is provisioned.
func (w *world) connect(ctx context.Context) string {
	c, err := w.workload.API.Clusters(w.namespace).Get(ctx, broker.Workload, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if !c.Status.Initialization.Provisioned {
		return fmt.Sprint("the SSHCluster is not provisioned: ", c.Status.Conditions)
	}
	if !w.workload.connected {
		w.workload.connected = true
		w.workload.Connect(c.Spec.ControlPlaneEndpoint)
	}
	return ""
}

func (w *world) sshMachine(ctx context.Context) (*infrav1.SSHMachine, error) {
	return w.workload.API.Machines(w.namespace).Get(ctx, controlPlane, metav1.GetOptions{})
}

func (w *world) lacksMachine(ctx context.Context, reason v1alpha1.Reason) string {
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
func (w *world) lacksLink(ctx context.Context) string {
	m, err := w.sshMachine(ctx)
	node, nodeErr := w.server.Kube.CoreV1().Nodes().Get(ctx, w.workload.node.Name, metav1.GetOptions{})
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
func (w *world) deleteCluster() {
	w.t.Helper()
	if m, err := w.sshMachine(w.t.Context()); !apierrors.IsNotFound(err) {
		w.must(err)
		w.workload.DeleteMachine(controlPlane)
		broker.Gone(w.t, w.workload.API.Machines(w.namespace), m)
	}
	w.workload.Remove("SSHCluster", broker.Workload)
}
