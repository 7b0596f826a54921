package stored

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

const (
	ownerObject = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: %s,
  metadata: {name: %s, labels: {cluster.x-k8s.io/cluster-name: workload, cluster.x-k8s.io/control-plane: ""}},
  spec: %s}`
	infrastructureObject = `{apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: SSH%[1]s,
  metadata: {name: %[2]s, labels: {cluster.x-k8s.io/cluster-name: workload},
    ownerReferences: [{apiVersion: cluster.x-k8s.io/v1beta2, kind: %[1]s, name: %[2]s, uid: %[3]q}]},
  spec: {inventoryRef: {name: lab}}}`
	failingBootstrapData = `{apiVersion: v1, kind: Secret, metadata: {name: %s}, type: cluster.x-k8s.io/secret,
  stringData: {value: "#cloud-config\nruncmd: [kubeadm init --no-such-flag]\n"}}`
)

// CreateOwner creates the Cluster workload or one of its Machines, and the SSHCluster or SSHMachine that this owns.
func (n Namespace) CreateOwner(kind, name, spec string) {
	n.T.Helper()
	n.create(fmt.Sprintf(ownerObject, kind, name, spec))
	n.create(fmt.Sprintf(infrastructureObject, kind, name, n.Get(kind+"/"+name, "{.metadata.uid}")))
}

// RollOut deletes the Machine workload after giving its Cluster another control plane, as a rollout does.
// Without that, its host would not be reset.
func (n Namespace) RollOut(awaitReset func()) {
	n.T.Helper()
	n.create(fmt.Sprintf(ownerObject, "Machine", "successor", "{clusterName: workload}"))
	n.Patch("Machine/successor", "status: {nodeRef: {name: successor}}")
	n.DeleteMachine("workload", awaitReset)
}

// Recreate replaces an object by the copy that a restore creates, with a new UID and no status.
// The controller must be stopped, so that it does not see the deletion.
func (n Namespace) Recreate(object string) {
	n.T.Helper()
	n.Patch(object, "metadata: {finalizers: null}")
	client, name := n.resource(object)
	saved, err := client.Get(n.T.Context(), name, metav1.GetOptions{})
	n.must(err)
	n.must(client.Delete(n.T.Context(), name, metav1.DeleteOptions{}))
	saved.SetUID("")
	saved.SetResourceVersion("")
	delete(saved.Object, "status")
	_, err = client.Create(n.T.Context(), saved, metav1.CreateOptions{})
	n.must(err)
}

// CreateFailingMachine creates a Machine whose bootstrap cannot succeed, and returns the Host that it gets.
func (n Namespace) CreateFailingMachine(name, version string) (host string) {
	n.T.Helper()
	n.create(fmt.Sprintf(failingBootstrapData, name))
	n.CreateOwner("Machine", name, "{clusterName: workload, version: "+version+", bootstrap: {dataSecretName: "+name+"}}")
	return "Host/" + n.AwaitChange("SSHMachine/"+name, "{.status.hostRef.name}", "")
}

// RequireFailedHostAvoided creates the Machine next while two Hosts are free. The one on which a bootstrap has
// failed has been free for longer, so only its status.lastMachine keeps it from being chosen.
func (n Namespace) RequireFailedHostAvoided(failed, version string) {
	n.T.Helper()
	n.Await("HostInventory/lab", "{.status.availableHosts}", "2")
	chosen := n.CreateFailingMachine("next", version)
	if chosen == failed {
		n.T.Errorf("the next Machine has %s, on which a bootstrap has failed, want the other Host", chosen)
	}
}

func (n Namespace) create(text string) {
	n.T.Helper()
	object := &unstructured.Unstructured{}
	n.must(yaml.Unmarshal([]byte(text), object))
	client, _ := n.resource(object.GetKind())
	_, err := client.Create(n.T.Context(), object, metav1.CreateOptions{})
	n.must(err)
}
