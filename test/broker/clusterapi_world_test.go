package broker_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/controller/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	workload      = "workload"
	cloudConfig   = "#cloud-config\nruncmd: [kubeadm join --token " + broker.Canary + "]\n"
	clusterAPICRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]ss.cluster.x-k8s.io}
spec:
  group: cluster.x-k8s.io
  scope: Namespaced
  names: {kind: %[1]s, plural: %[2]ss}
  versions:
  - {name: v1beta2, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}`
)

// capiWorld is a hostWorld in which the test acts as Cluster API's managers and as the kubelets.
// The workload cluster's Nodes are stored in the shared API server.
type capiWorld struct {
	*hostWorld
	api hostclient.Infrastructure
}

func newCAPIWorld(t *testing.T, acts script) *capiWorld {
	t.Helper()
	api, err := hostclient.NewInfrastructure(shared.Config)
	w := &capiWorld{newHostWorld(t, broker.NewLab(t), acts), api}
	broker.Record(t, shared, w.namespace)
	target, urlErr := url.Parse(shared.Config.Host)
	transport, transportErr := rest.TransportFor(shared.Config)
	w.must(errors.Join(err, urlErr, transportErr))
	w.guests.Nodes.Store(&httputil.ReverseProxy{Transport: transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Del("Authorization")
	}})
	return w
}

// runningCluster has controllers, an inventory, and a Cluster with an endpoint.
func runningCluster(t *testing.T, acts script, addresses ...string) *capiWorld {
	t.Helper()
	w := newCAPIWorld(t, acts)
	w.start(nil)
	w.inventory(addresses...)
	w.sshCluster()
	w.cluster()
	w.connect()
	return w
}

func (w *capiWorld) objects(kind string) dynamic.ResourceInterface {
	version := clusterapi.GroupVersion
	if strings.HasPrefix(kind, "SSH") {
		version = infrav1.SchemeGroupVersion
	}
	return shared.Dynamic.Resource(version.WithResource(strings.ToLower(kind) + "s")).Namespace(w.namespace)
}

func (w *capiWorld) create(version schema.GroupVersion, kind, name, fields string) *unstructured.Unstructured {
	w.t.Helper()
	object, err := server.Parse(fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: %s, labels: {%s: %s}}, %s}", version, kind, name, clusterapi.ClusterNameLabel, workload, fields))
	w.must(err)
	object, err = w.objects(kind).Create(w.t.Context(), object, metav1.CreateOptions{})
	w.must(err)
	return object
}

func (w *capiWorld) patch(kind, name, text string) {
	w.t.Helper()
	patch, err := yaml.YAMLToJSON([]byte(text))
	w.must(err)
	w.wrote(w.objects(kind).Patch(w.t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{}))
}

func (w *capiWorld) remove(kind, name string) {
	w.t.Helper()
	w.must(w.objects(kind).Delete(w.t.Context(), name, metav1.DeleteOptions{}))
}

// deleteOwner deletes a Machine, which stays at a stage of its deletion.
func (w *capiWorld) deleteOwner(name, stage string) {
	w.t.Helper()
	w.patch("Machine", name, "{metadata: {finalizers: [example.com/machine]}, status: {conditions: [{type: Deleting, reason: "+stage+"}]}}")
	w.remove("Machine", name)
}

// deleteMachine deletes an SSHMachine as Cluster API does after the drain.
func (w *capiWorld) deleteMachine(name string) {
	w.t.Helper()
	w.deleteOwner(name, "WaitingForInfrastructureDeletion")
	w.remove("SSHMachine", name)
}

// adopt makes a Cluster or Machine the owner of its namesake.
func (w *capiWorld) adopt(owner *unstructured.Unstructured) {
	w.t.Helper()
	w.patch("SSH"+owner.GetKind(), owner.GetName(), fmt.Sprintf("metadata: {ownerReferences: [{apiVersion: %s, kind: %s, name: %s, uid: %q}]}",
		owner.GetAPIVersion(), owner.GetKind(), owner.GetName(), owner.GetUID()))
}

func (w *capiWorld) sshCluster() {
	w.t.Helper()
	w.create(infrav1.SchemeGroupVersion, "SSHCluster", workload, "spec: {inventoryRef: {name: lab}, failureDomains: [{name: a}]}")
}

// cluster installs Cluster API's CRDs and creates the Cluster.
func (w *capiWorld) cluster() {
	w.t.Helper()
	for _, kind := range []string{"Cluster", "Machine"} {
		crd, err := server.Parse(fmt.Sprintf(clusterAPICRD, kind, strings.ToLower(kind)))
		w.must(err)
		w.must(shared.Apply(w.t.Context(), crd))
	}
	w.adopt(w.create(clusterapi.GroupVersion, "Cluster", workload, "spec: {infrastructureRef: {kind: SSHCluster, name: workload}}"))
}

// connect copies the endpoint to the Cluster and writes the kubeconfig.
func (w *capiWorld) connect() {
	w.t.Helper()
	e := w.clusterIs(v1alpha1.ReasonProvisioned).Spec.ControlPlaneEndpoint
	w.value(workload+"-kubeconfig", string(w.guests.Kubeconfig(fmt.Sprintf("https://%s:%d", e.Host, e.Port))))
	w.patch("Cluster", workload, fmt.Sprintf("{spec: {controlPlaneEndpoint: {host: %s, port: %d}}, status: {initialization: {infrastructureProvisioned: true}}}", e.Host, e.Port))
}

func (w *capiWorld) value(secret, value string) {
	w.t.Helper()
	w.wrote(shared.Kube.CoreV1().Secrets(w.namespace).Create(w.t.Context(),
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: secret}, Type: "cluster.x-k8s.io/secret", StringData: map[string]string{"value": value}}, metav1.CreateOptions{}))
}

// machine creates a Machine and its SSHMachine. A name that starts with cp is a control plane.
func (w *capiWorld) machine(name, data string, spec ...string) {
	w.t.Helper()
	w.value(name, data)
	owner := w.create(clusterapi.GroupVersion, "Machine", name, "spec: {clusterName: workload, "+strings.Join(spec, ", ")+"}")
	if strings.HasPrefix(name, "cp") {
		w.patch("Machine", name, "metadata: {labels: {"+clusterapi.ControlPlaneLabel+": ''}}")
	}
	w.patch("Machine", name, "spec: {bootstrap: {dataSecretName: "+name+"}}")
	w.create(infrav1.SchemeGroupVersion, "SSHMachine", name, "")
	w.adopt(owner)
}

// register creates the Node of a host.
func (w *capiWorld) register(address, providerID string) *corev1.Node {
	w.t.Helper()
	nodes := shared.Kube.CoreV1().Nodes()
	node, err := nodes.Create(w.t.Context(), &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "node-"}, Spec: corev1.NodeSpec{ProviderID: providerID},
		Status: corev1.NodeStatus{NodeInfo: corev1.NodeSystemInfo{MachineID: w.lab.Machine(address).Info.MachineID}},
	}, metav1.CreateOptions{})
	w.must(err)
	w.t.Cleanup(func() { _ = nodes.Delete(context.Background(), node.Name, metav1.DeleteOptions{}) })
	return node
}

func (w *capiWorld) provisioned(name, address string) *infrav1.SSHMachine {
	w.t.Helper()
	w.register(address, "")
	w.machine(name, cloudConfig)
	return w.machineIs(name, v1alpha1.ReasonProvisioned)
}

func (w *capiWorld) clusterIs(reason v1alpha1.Reason, texts ...string) *infrav1.SSHCluster {
	w.t.Helper()
	return broker.Await(w.t, w.api.Clusters(w.namespace), workload, func(c *infrav1.SSHCluster, _ bool) string {
		return conditionLacks(c.Status.Conditions, v1alpha1.ConditionReady, reason, texts)
	})
}

func (w *capiWorld) machineIs(name string, reason v1alpha1.Reason, texts ...string) *infrav1.SSHMachine {
	w.t.Helper()
	return broker.Await(w.t, w.api.Machines(w.namespace), name, func(m *infrav1.SSHMachine, _ bool) string {
		return conditionLacks(m.Status.Conditions, v1alpha1.ConditionReady, reason, texts)
	})
}

// machinePaused waits until the controller has seen the current generation as paused.
func (w *capiWorld) machinePaused(name string) {
	w.t.Helper()
	broker.Await(w.t, w.api.Machines(w.namespace), name, func(m *infrav1.SSHMachine, _ bool) string {
		if c := meta.FindStatusCondition(m.Status.Conditions, infrav1.ConditionPaused); c == nil || c.Status != metav1.ConditionTrue || c.ObservedGeneration != m.Generation {
			return fmt.Sprint(m.Status.Conditions)
		}
		return ""
	})
}

func (w *capiWorld) machineGone(m *infrav1.SSHMachine) {
	w.t.Helper()
	broker.Gone(w.t, w.api.Machines(w.namespace), m)
}

// routed waits until the namespace's EndpointSlices list exactly these addresses.
func (w *capiWorld) routed(want ...string) {
	w.t.Helper()
	w.eventually(fmt.Sprint("the endpoints ", want), func(ctx context.Context) string {
		list, err := shared.Kube.DiscoveryV1().EndpointSlices(w.namespace).List(ctx, metav1.ListOptions{})
		var got []string
		for _, slice := range list.Items {
			for _, e := range slice.Endpoints {
				got = append(got, e.Addresses...)
			}
		}
		if err != nil || !slices.Equal(got, want) {
			return fmt.Sprint(got, err)
		}
		return ""
	})
}

// hideGroup answers for an API group as a server without its CRDs does, while hidden returns true.
type hideGroup struct {
	next   http.RoundTripper
	group  string
	hidden func() bool
}

func (h hideGroup) wrap(next http.RoundTripper) http.RoundTripper {
	h.next = next
	return h
}

func (h hideGroup) RoundTrip(r *http.Request) (*http.Response, error) {
	if h.hidden() {
		r = r.Clone(r.Context())
		r.URL.Path = strings.Replace(r.URL.Path, "/apis/"+h.group, "/apis/absent.example.com", 1)
	}
	return h.next.RoundTrip(r)
}
