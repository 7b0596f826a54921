package broker_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// backup has objects in the order in which they are restored.
type backup []savedObject

type savedObject struct {
	client dynamic.ResourceInterface
	object unstructured.Unstructured
}

func (w *capiWorld) save(kinds ...schema.GroupVersionResource) (saved backup) {
	w.t.Helper()
	for _, kind := range kinds {
		objects, err := broker.List(w.t.Context(), w.server, kind, w.namespace)
		w.must(err)
		for _, object := range objects {
			saved = append(saved, savedObject{w.server.Dynamic.Resource(kind).Namespace(w.namespace), object})
		}
	}
	return saved
}

// saveHosts keeps what the guide's backup does: neither owners nor finalizers.
func (w *capiWorld) saveHosts() backup {
	ours := v1alpha1.SchemeGroupVersion.WithResource
	saved := w.save(schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}, ours("hosts"), ours("hostinventories"))
	for _, s := range saved {
		s.object.SetOwnerReferences(nil)
		s.object.SetFinalizers(nil)
	}
	return slices.DeleteFunc(saved, func(s savedObject) bool { return s.object.GetName() == "kube-root-ca.crt" })
}

// saveMachines keeps the owners and finalizers, as clusterctl does. The Machines are not copied, so the owners still exist.
func (w *capiWorld) saveMachines() backup {
	return w.save(infrav1.SchemeGroupVersion.WithResource("sshmachines"))
}

// lose deletes objects without their finalizers, so that no host is released.
func (w *capiWorld) lose(objects backup) {
	w.t.Helper()
	for _, s := range objects {
		noFinalizers := []byte(`{"metadata": {"finalizers": null}}`)
		w.wrote(s.client.Patch(w.t.Context(), s.object.GetName(), types.MergePatchType, noFinalizers, metav1.PatchOptions{}))
		if err := s.client.Delete(w.t.Context(), s.object.GetName(), metav1.DeleteOptions{}); !apierrors.IsNotFound(err) {
			w.must(err)
		}
	}
}

// recreate gives each object a new UID and no status.
func (w *capiWorld) recreate(objects backup) {
	w.t.Helper()
	for _, s := range objects {
		object := s.object.DeepCopy()
		object.SetUID("")
		object.SetResourceVersion("")
		delete(object.Object, "status")
		w.wrote(s.client.Create(w.t.Context(), object, metav1.CreateOptions{}))
	}
}

const ownEndpoint = "own." + broker.Domain

func (w *capiWorld) clusterWithOwnEndpoint() {
	w.exposedCluster("inventoryRef: {name: " + broker.InventoryName + "}, controlPlaneEndpoint: {host: " + ownEndpoint + "}")
	w.connect()
}

// longLivedCluster has an endpoint of its own, a control plane on hostA, a worker on hostB, and the free hostC.
type longLivedCluster struct {
	*capiWorld
	controllers *broker.Set
}

func newLongLivedCluster(t *testing.T) *longLivedCluster {
	w := &longLivedCluster{capiWorld: newCAPIWorld(t, nil)}
	w.controllers = w.start()
	w.inventory(hostA)
	w.clusterWithOwnEndpoint()
	cp := w.provisioned("cp", hostA)
	w.patch("Machine", "cp", fmt.Sprintf("spec: {providerID: %q}", cp.Spec.ProviderID))
	w.list(hostA, hostB)
	w.provisioned("worker", hostB)
	w.list(hostA, hostB, hostC)
	w.free(hostC)
	w.patch("Cluster", workload, initializedCluster)
	return w
}

// loseAll replaces the management cluster by one that has no Hosts and no SSHMachines, and whose Cluster has not
// rebuilt its status.
func (w *longLivedCluster) loseAll() {
	w.controllers.Stop()
	w.lose(slices.Concat(w.saveMachines(), w.saveHosts()))
	w.patch("Cluster", workload, "status: {initialization: {controlPlaneInitialized: false}}")
	w.controllers = w.start()
}

// requireUntouched waits, and then checks that no host was installed again or reset, and that hostC is still free.
func (w *longLivedCluster) requireUntouched() {
	w.t.Helper()
	time.Sleep(10 * time.Minute)
	w.counted(hostA, 1, 0)
	w.counted(hostB, 1, 0)
	w.counted(hostC, 0, 0)
	w.free(hostC)
}

// lacksResumption requires that the control plane has resumed on hostA, which was neither installed again nor reset.
func (w *workloadWorld) lacksResumption(ctx context.Context) string {
	m, err := w.sshMachine(ctx)
	if err != nil {
		return err.Error()
	}
	if host := w.lab.Machine(hostA); host.Installs != 1 || host.Resets != 0 {
		w.t.Fatalf("the host had %d installs and %d resets", host.Installs, host.Resets)
	}
	if !blocksMove(m) || m.Status.ConsumerUID == "" {
		return fmt.Sprintf("the SSHMachine has the annotations %v and the status %+v", m.Annotations, m.Status)
	}
	return w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 1}, 1)
}
