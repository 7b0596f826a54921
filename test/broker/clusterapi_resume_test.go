package broker_test

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httputil"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const allowMove = "metadata: {annotations: {" + clusterapi.BlockMoveAnnotation + ": null}}"

func blocksMove(m *infrav1.SSHMachine) bool {
	return metav1.HasAnnotation(m.ObjectMeta, clusterapi.BlockMoveAnnotation)
}

// resumed waits until both machines have their Hosts again.
func (w *longLivedCluster) resumed() {
	w.t.Helper()
	for name, address := range map[string]string{"cp": hostA, "worker": hostB} {
		m, h := w.machineIs(name, v1alpha1.ReasonProvisioned), w.inUse(address)
		if m.Status.HostRef.Name != h.Name || !m.Status.Initialization.Provisioned || !blocksMove(m) {
			w.t.Errorf("%s has the annotations %v and the status %+v, want it on %s", name, m.Annotations, m.Status, h.Name)
		}
	}
}

func TestRestoredMachinesResume(t *testing.T) {
	t.Parallel()
	for name, restore := range map[string]func(w *longLivedCluster, hosts, machines backup){
		"the Hosts come first": func(w *longLivedCluster, hosts, machines backup) {
			w.recreate(hosts)
			w.hostIs(hostA, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost, "To keep that Node")
			w.requireUntouched()
			w.recreate(machines)
		},
		"the machines come first": func(w *longLivedCluster, hosts, machines backup) {
			w.recreate(machines)
			w.machineIs("cp", infrav1.ReasonHostLost, "no claimed Host names this SSHMachine")
			time.Sleep(10 * time.Minute)
			w.recreate(hosts)
		},
		"the workload's API is down": func(w *longLivedCluster, hosts, machines backup) {
			healthy := w.guests.Nodes.Swap(nil)
			w.recreate(slices.Concat(hosts, machines))
			w.machineIs("cp", v1alpha1.ReasonGuestAPIUnreachable)
			w.requireUntouched()
			w.guests.Nodes.Store(healthy)
		},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := newLongLivedCluster(t)
			for range 2 {
				w.patch("SSHMachine", "cp", allowMove)
				w.patch("SSHMachine", "worker", allowMove)
				time.Sleep(10 * time.Minute)
				if blocksMove(w.machineIs("cp", v1alpha1.ReasonProvisioned)) {
					t.Fatal("the annotation has returned, so nobody could move the machine")
				}
				hosts, machines := w.saveHosts(), w.saveMachines()
				w.loseAll()
				restore(w, hosts, machines)
				w.resumed()
				w.requireUntouched()
			}

			worker, drain := w.machineIs("worker", v1alpha1.ReasonProvisioned), []byte(`{"spec": {"drain": true}}`)
			w.wrote(w.hosts.Patch(t.Context(), worker.Status.HostRef.Name, types.MergePatchType, drain, metav1.PatchOptions{}))
			w.hostIs(hostB, v1alpha1.HostInUse, v1alpha1.ReasonHostDraining)
			w.deleteMachine("worker")
			w.machineGone(worker)
			w.counted(hostB, 1, 1)
			drained := w.hostIs(hostB, v1alpha1.HostUnavailable, v1alpha1.ReasonHostDrained)
			if last := drained.Status.LastMachine; last == nil || last.ResetTime == nil {
				t.Errorf("the Host has the last machine %+v, want one with the time of its reset", last)
			}

			w.deleteMachine("cp")
			cp := w.machineIs("cp", infrav1.ReasonLastControlPlane, "#replace-a-deleted-control-plane")
			w.inUse(hostA)
			w.deleteOwningCluster()
			w.machineGone(cp)
			w.free(hostA)
		})
	}
}

func TestTheLastControlPlaneKeepsARestoredHost(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newLongLivedCluster(t)
		hosts := w.saveHosts()
		w.controllers.Stop()
		w.lose(hosts)
		w.recreate(hosts)
		w.deleteMachine("cp")
		w.start()
		w.machineIs("cp", infrav1.ReasonLastControlPlane)
		w.machineIs("worker", v1alpha1.ReasonProvisioned)
		w.requireUntouched()
	})
}

// If its SSHMachine disappeared, KubeadmControlPlane would run kubeadm init on a free host.
func TestTheLastControlPlaneWaitsBeforeItHasResumed(t *testing.T) {
	t.Parallel()
	for name, restore := range map[string]func(w *longLivedCluster, hosts, machines backup) (finish func()){
		"the endpoint is blocked": func(w *longLivedCluster, hosts, machines backup) func() {
			healthy := w.guests.Nodes.Swap(nil)
			w.recreate(slices.Concat(hosts, machines))
			w.machineIs("cp", v1alpha1.ReasonGuestAPIUnreachable)
			return func() { w.guests.Nodes.Store(healthy) }
		},
		"the Hosts are restored late": func(w *longLivedCluster, hosts, machines backup) func() {
			w.recreate(machines)
			w.machineIs("cp", infrav1.ReasonHostLost)
			return func() { w.recreate(hosts) }
		},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := newLongLivedCluster(t)
			hosts, machines := w.saveHosts(), w.saveMachines()
			w.loseAll()
			finish := restore(w, hosts, machines)
			w.deleteMachine("cp")
			w.machineIs("cp", infrav1.ReasonLastControlPlane, "before it had resumed")
			finish()
			w.machineIs("worker", v1alpha1.ReasonProvisioned)
			w.requireUntouched()
			cp := w.machineIs("cp", infrav1.ReasonLastControlPlane, "#replace-a-deleted-control-plane")

			w.deleteOwningCluster()
			w.machineGone(cp)
			w.requireUntouched()
			w.hostIs(hostA, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost)
		})
	}
}

// failingAPI counts the requests to a workload cluster's API, and fails each after a delay.
type failingAPI struct {
	delay    time.Duration
	requests atomic.Int32
}

func (a *failingAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	a.requests.Add(1)
	select {
	case <-r.Context().Done():
	case <-time.After(a.delay):
	}
	return &http.Response{StatusCode: http.StatusInternalServerError, Body: http.NoBody}, nil
}

func TestMachinesThatCannotResumeBackOff(t *testing.T) {
	t.Parallel()
	for name, delay := range map[string]time.Duration{"the API fails": 0, "the API hangs": time.Hour} {
		runInMemory(t, name, func(t *testing.T) {
			w, api := newLongLivedCluster(t), &failingAPI{delay: delay}
			saved := slices.Concat(w.saveHosts(), w.saveMachines())
			w.loseAll()
			failing := &httputil.ReverseProxy{Transport: api, Rewrite: func(*httputil.ProxyRequest) {}}
			healthy := w.guests.Nodes.Swap(failing)
			w.recreate(saved)
			time.Sleep(time.Minute)
			before := w.machineIs("cp", v1alpha1.ReasonGuestAPIUnreachable)

			// Each Machine of another Cluster changes the inventory too, when it takes or releases a host.
			const rounds, machines = 60, 2
			api.requests.Store(0)
			for range rounds / 2 {
				w.list(hostA, hostB)
				time.Sleep(30 * time.Second)
				w.list(hostA, hostB, hostC)
				time.Sleep(30 * time.Second)
			}
			if got, most := api.requests.Load(), int32((rounds+1)*machines); got > most {
				t.Errorf("got %d lists of Nodes, want at most %d", got, most)
			}
			after := w.machineIs("cp", v1alpha1.ReasonGuestAPIUnreachable)
			if after.ResourceVersion != before.ResourceVersion {
				t.Errorf("the SSHMachine was written: %v became %v", before.Status.Conditions, after.Status.Conditions)
			}

			w.guests.Nodes.Store(healthy)
			time.Sleep(time.Minute)
			w.resumed()
		})
	}
}

// nodeOf returns the Node that has the machine-id of a host.
func (w *capiWorld) nodeOf(address string) *corev1.Node {
	w.t.Helper()
	nodes, err := w.server.Kube.CoreV1().Nodes().List(w.t.Context(), metav1.ListOptions{})
	w.must(err)
	id := w.lab.Machine(address).Info.MachineID
	return &nodes.Items[slices.IndexFunc(nodes.Items, func(n corev1.Node) bool { return n.Status.NodeInfo.MachineID == id })]
}

func (w *capiWorld) deleteNodeOf(address string) {
	w.t.Helper()
	w.must(w.server.Kube.CoreV1().Nodes().Delete(w.t.Context(), w.nodeOf(address).Name, metav1.DeleteOptions{}))
}

func TestAMachineThatHasNotResumedTakesAndReleasesNoHost(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change  func(*longLivedCluster)
		message string
	}{
		"its Node is gone":              {func(w *longLivedCluster) { w.deleteNodeOf(hostB) }, "0 Nodes have its machine-id"},
		"two Nodes have the machine-id": {func(w *longLivedCluster) { w.register(hostB, "") }, "2 Nodes have its machine-id"},
		"the Node has another provider ID": {func(w *longLivedCluster) {
			w.deleteNodeOf(hostB)
			w.register(hostB, "other://id")
		}, `has the provider ID "other://id"`},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := newLongLivedCluster(t)
			saved := slices.Concat(w.saveHosts(), w.saveMachines())
			tt.change(w)
			w.loseAll()
			w.recreate(saved)
			m := w.machineIs("worker", infrav1.ReasonHostLost, tt.message)
			w.requireUntouched()
			w.deleteMachine("worker")
			w.machineGone(m)
			w.requireUntouched()
			w.hostIs(hostB, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost)
		})
	}
}

// Both proofs hold, because the successor's Node has the same machine-id and provider ID. Only the claim file differs.
func TestAStaleBackupResetsNoSuccessor(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newLongLivedCluster(t)
		w.list(hostA, hostB)
		time.Sleep(time.Minute)
		stale, old := slices.Concat(w.saveHosts(), w.saveMachines()), w.machineIs("worker", v1alpha1.ReasonProvisioned)
		w.patch("Cluster", workload, "status: {initialization: {controlPlaneInitialized: false}}") // The Node then stays.
		w.deleteMachine("worker")
		w.machineGone(old)
		w.patch("Machine", "worker", "metadata: {finalizers: null}")
		w.machine("successor", cloudConfig)
		w.machineIs("successor", v1alpha1.ReasonProvisioned)
		claim := *w.lab.Machine(hostB).Claim

		w.loseAll()
		owner := w.create(clusterapi.GroupVersion, "Machine", "worker", "spec: {clusterName: "+workload+"}")
		for _, s := range stale {
			if s.object.GetName() == "worker" {
				owners := s.object.GetOwnerReferences()
				owners[0].UID = owner.GetUID()
				s.object.SetOwnerReferences(owners)
			}
		}
		w.recreate(stale)
		w.resumed()
		w.deleteMachine("worker")
		w.hostIs(hostB, v1alpha1.HostQuarantined, v1alpha1.ReasonHostOccupied)
		w.machineIs("worker", v1alpha1.ReasonResetFailed)
		time.Sleep(time.Hour)
		if got := w.lab.Machine(hostB).Claim; got == nil || *got != claim {
			t.Errorf("the host has the claim %v, want the successor's", got)
		}
	})
}

func TestANewMachineWithAnOldNameTakesNoHost(t *testing.T) {
	t.Parallel()
	for name, follow := range map[string]func(w *longLivedCluster, providerID string){
		"until it gets the Node's provider ID": func(w *longLivedCluster, providerID string) {
			w.patch("SSHMachine", "worker", fmt.Sprintf("spec: {providerID: %q}", providerID))
			w.resumed()
			w.requireUntouched()
		},
		"until the old host is reset": func(w *longLivedCluster, _ string) {
			h := w.hostIs(hostB, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost)
			w.annotate(h, guestcluster.ForceResetAnnotation, h.Spec.MachineID)
			broker.Await(w.t, w.api.Machines(w.namespace), "worker", func(m *infrav1.SSHMachine, _ bool) string {
				if m.Status.HostRef == nil {
					return fmt.Sprint("it has no host: ", m.Status.Conditions)
				}
				return ""
			})
		},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := newLongLivedCluster(t)
			hosts, machines := w.saveHosts(), w.saveMachines()
			old := w.machineIs("worker", v1alpha1.ReasonProvisioned)
			w.loseAll()
			w.recreate(slices.Concat(hosts, slices.DeleteFunc(machines, func(s savedObject) bool { return s.object.GetName() == "worker" })))
			w.free(hostC)
			owner, err := w.objects("Machine").Get(t.Context(), "worker", metav1.GetOptions{})
			w.must(err)
			w.create(infrav1.SchemeGroupVersion, "SSHMachine", "worker", "")
			w.adopt(owner)
			w.machineIs("worker", infrav1.ReasonHostLost, "earlier SSHMachine of this name", "set spec.providerID")
			w.requireUntouched()
			follow(w, old.Spec.ProviderID)
		})
	}
}

// The Host has lost its facts, so only its labels and the Node show which addresses the host has.
func TestAResumedControlPlaneStillGuardsItsEndpoint(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const address = "192.0.2.77"
		w := &longLivedCluster{capiWorld: newCAPIWorld(t, nil)}
		w.lab.Change(hostB, func(m *broker.Machine) { m.Info.Hostname = ownEndpoint })
		w.controllers = w.start()
		w.inventory(hostB)
		w.clusterWithOwnEndpoint()
		w.provisioned("cp-1", hostB)
		w.list(hostB, hostC)
		node := w.nodeOf(hostB)
		node.Status.Addresses = []corev1.NodeAddress{
			{Type: corev1.NodeInternalIP, Address: address}, {Type: corev1.NodeHostName, Address: "own"},
		}
		w.wrote(w.server.Kube.CoreV1().Nodes().UpdateStatus(t.Context(), node, metav1.UpdateOptions{}))
		saved := slices.Concat(w.saveHosts(), w.saveMachines())
		w.loseAll()
		w.recreate(saved)
		addresses := w.machineIs("cp-1", v1alpha1.ReasonProvisioned).Status.Addresses
		if !slices.Contains(addresses, infrav1.MachineAddress{Type: "InternalIP", Address: address}) {
			t.Errorf("got the addresses %v, want the Node's %s among them", addresses, address)
		}
		w.machine("cp-2", cloudConfig)
		w.machineIs("cp-2", infrav1.ReasonEndpointOnHost, ownEndpoint)
	})
}

// provisionForAMove runs a control plane, and lets clusterctl move it.
func (w *workloadWorld) provisionForAMove() {
	w.checkedInventory(hostA)
	machineCreation.begin(w)
	w.eventually("the control plane", func(ctx context.Context) string { return machineCreation.missing(ctx, w) })
	w.patch("SSHMachine", controlPlane, allowMove)
}

// machineRestore restores a control plane together with its Host.
var machineRestore = story[*workloadWorld]{
	name:    "machine restore",
	prepare: (*workloadWorld).provisionForAMove,
	begin: func(w *workloadWorld) {
		saved := slices.Concat(w.saveHosts(), w.saveMachines())
		w.lose(saved)
		w.recreate(saved)
	},
	missing: func(ctx context.Context, w *workloadWorld) string {
		return cmp.Or(w.lacksMachine(ctx, v1alpha1.ReasonProvisioned), w.lacksResumption(ctx))
	},
}

// resumedMachineDeletion deletes the Cluster of a control plane that has resumed.
var resumedMachineDeletion = story[*workloadWorld]{
	name: "deletion of a resumed machine",
	prepare: func(w *workloadWorld) {
		w.provisionForAMove()
		w.patch("Cluster", workload, "spec: {paused: true}")
		w.machinePaused(controlPlane)
		saved := w.saveMachines()
		w.lose(saved)
		w.recreate(saved)
		w.patch("Cluster", workload, "spec: {paused: false}")
		w.eventually("the resumption", w.lacksResumption)
	},
	begin: func(w *workloadWorld) {
		w.deleteOwningCluster()
		w.deleteMachine(controlPlane)
	},
	missing: func(ctx context.Context, w *workloadWorld) string {
		if _, err := w.sshMachine(ctx); !apierrors.IsNotFound(err) {
			return fmt.Sprint("the SSHMachine exists: ", err)
		}
		if host := w.lab.Machine(hostA); host.Claim != nil || host.Resets != 1 {
			return fmt.Sprintf("the host has claim %v after %d resets, want none after 1", host.Claim, host.Resets)
		}
		return w.lacksHosts(ctx, phases{v1alpha1.HostAvailable: 1}, 1)
	},
}
