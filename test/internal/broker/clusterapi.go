package broker

import (
	"context"
	"errors"
	"fmt"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/hostclient"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	// Workload is the name of the Cluster and of its SSHCluster.
	Workload = "workload"
	// CloudConfig is bootstrap data with a credential.
	CloudConfig = "#cloud-config\nruncmd: [kubeadm join --token " + Canary + "]\n"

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

// ClusterAPI lets a test act as Cluster API's managers and as the kubelets of one Cluster.
// The workload cluster's Nodes are stored in the test's API server.
type ClusterAPI struct {
	// API reads SSHClusters and SSHMachines.
	API hostclient.Infrastructure

	t         testing.TB
	server    *server.Server
	guests    *Guests
	namespace string
}

// NewClusterAPI makes the guests serve Nodes. It creates nothing.
func NewClusterAPI(t testing.TB, s *server.Server, guests *Guests, namespace string) *ClusterAPI {
	t.Helper()
	api, err := hostclient.NewInfrastructure(server.Fast(s.Config))
	c := &ClusterAPI{API: api, t: t, server: s, guests: guests, namespace: namespace}
	target, urlErr := url.Parse(s.Config.Host)
	transport, transportErr := rest.TransportFor(s.Config)
	c.must(errors.Join(err, urlErr, transportErr))
	guests.Nodes.Store(&httputil.ReverseProxy{Transport: transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Del("Authorization")
	}})
	return c
}

func (c *ClusterAPI) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// Objects is the client of Cluster, Machine, SSHCluster or SSHMachine.
func (c *ClusterAPI) Objects(kind string) dynamic.ResourceInterface {
	version := clusterapi.GroupVersion
	if strings.HasPrefix(kind, "SSH") {
		version = infrav1.SchemeGroupVersion
	}
	return c.server.Dynamic.Resource(version.WithResource(strings.ToLower(kind) + "s")).Namespace(c.namespace)
}

// Create creates an object of the Cluster. Fields are YAML in flow style.
func (c *ClusterAPI) Create(version schema.GroupVersion, kind, name, fields string) *unstructured.Unstructured {
	c.t.Helper()
	object, err := server.Parse(fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: %s, labels: {%s: %s}}, %s}", version, kind, name, clusterapi.ClusterNameLabel, Workload, fields))
	c.must(err)
	object, err = c.Objects(kind).Create(c.t.Context(), object, metav1.CreateOptions{})
	c.must(err)
	return object
}

// Patch applies a merge patch that is written in YAML.
func (c *ClusterAPI) Patch(kind, name, text string) {
	c.t.Helper()
	patch, err := yaml.YAMLToJSON([]byte(text))
	c.must(err)
	_, err = c.Objects(kind).Patch(c.t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{})
	c.must(err)
}

// Remove deletes an object.
func (c *ClusterAPI) Remove(kind, name string) {
	c.t.Helper()
	c.must(c.Objects(kind).Delete(c.t.Context(), name, metav1.DeleteOptions{}))
}

// DeleteOwner deletes a Machine, which stays at a stage of its deletion.
func (c *ClusterAPI) DeleteOwner(name, stage string) {
	c.t.Helper()
	c.Patch("Machine", name, "{metadata: {finalizers: [example.com/machine]}, status: {conditions: [{type: Deleting, reason: "+stage+"}]}}")
	c.Remove("Machine", name)
}

// DeleteMachine deletes an SSHMachine as Cluster API does after the drain.
func (c *ClusterAPI) DeleteMachine(name string) {
	c.t.Helper()
	c.DeleteOwner(name, "WaitingForInfrastructureDeletion")
	c.Remove("SSHMachine", name)
}

// Adopt makes a Cluster or Machine the owner of its namesake.
func (c *ClusterAPI) Adopt(owner *unstructured.Unstructured) {
	c.t.Helper()
	c.Patch("SSH"+owner.GetKind(), owner.GetName(), fmt.Sprintf("metadata: {ownerReferences: [{apiVersion: %s, kind: %s, name: %s, uid: %q}]}",
		owner.GetAPIVersion(), owner.GetKind(), owner.GetName(), owner.GetUID()))
}

// SSHCluster creates the SSHCluster, which uses the inventory of NewInventory.
func (c *ClusterAPI) SSHCluster() {
	c.t.Helper()
	c.Create(infrav1.SchemeGroupVersion, "SSHCluster", Workload, "spec: {inventoryRef: {name: "+InventoryName+"}, failureDomains: [{name: a}]}")
}

// Cluster installs Cluster API's CRDs and creates the Cluster.
func (c *ClusterAPI) Cluster() {
	c.t.Helper()
	for _, kind := range []string{"Cluster", "Machine"} {
		crd, err := server.Parse(fmt.Sprintf(clusterAPICRD, kind, strings.ToLower(kind)))
		c.must(err)
		c.must(c.server.Apply(c.t.Context(), crd))
	}
	c.Adopt(c.Create(clusterapi.GroupVersion, "Cluster", Workload, "spec: {infrastructureRef: {kind: SSHCluster, name: "+Workload+"}}"))
}

// Connect copies the SSHCluster's endpoint to the Cluster and writes the kubeconfig.
func (c *ClusterAPI) Connect(e *infrav1.APIEndpoint) {
	c.t.Helper()
	c.value(Workload+"-kubeconfig", string(c.guests.Kubeconfig(fmt.Sprintf("https://%s:%d", e.Host, e.Port))))
	c.Patch("Cluster", Workload, fmt.Sprintf("{spec: {controlPlaneEndpoint: {host: %s, port: %d}}, status: {initialization: {infrastructureProvisioned: true}}}", e.Host, e.Port))
}

// value creates a Secret in Cluster API's format.
func (c *ClusterAPI) value(secret, value string) {
	c.t.Helper()
	_, err := c.server.Kube.CoreV1().Secrets(c.namespace).Create(c.t.Context(),
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: secret}, Type: clusterAPISecret, StringData: map[string]string{"value": value}}, metav1.CreateOptions{})
	c.must(err)
}

// Machine creates a Machine and its SSHMachine. A name that starts with cp is a control plane.
func (c *ClusterAPI) Machine(name, data string, spec ...string) {
	c.t.Helper()
	c.value(name, data)
	owner := c.Create(clusterapi.GroupVersion, "Machine", name, "spec: {clusterName: "+Workload+", "+strings.Join(spec, ", ")+"}")
	if strings.HasPrefix(name, "cp") {
		c.Patch("Machine", name, "metadata: {labels: {"+clusterapi.ControlPlaneLabel+": ''}}")
	}
	c.Patch("Machine", name, "spec: {bootstrap: {dataSecretName: "+name+"}}")
	c.Create(infrav1.SchemeGroupVersion, "SSHMachine", name, "")
	c.Adopt(owner)
}

// ControlPlaneElsewhere creates a control-plane Machine that has a Node but no SSHMachine.
func (c *ClusterAPI) ControlPlaneElsewhere(name string) {
	c.t.Helper()
	c.Create(clusterapi.GroupVersion, "Machine", name, "spec: {clusterName: "+Workload+"}")
	c.Patch("Machine", name, "metadata: {labels: {"+clusterapi.ControlPlaneLabel+": ''}}")
	c.Patch("Machine", name, "status: {nodeRef: {name: "+name+"}}")
}

// Register creates the Node of a simulated host.
func (c *ClusterAPI) Register(host Machine, providerID string) *corev1.Node {
	c.t.Helper()
	nodes := c.server.Kube.CoreV1().Nodes()
	node, err := nodes.Create(c.t.Context(), &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "node-"}, Spec: corev1.NodeSpec{ProviderID: providerID},
		Status: corev1.NodeStatus{NodeInfo: corev1.NodeSystemInfo{MachineID: host.Info.MachineID, KubeletVersion: "v1.36.3"}},
	}, metav1.CreateOptions{})
	c.must(err)
	c.t.Cleanup(func() { _ = nodes.Delete(context.Background(), node.Name, metav1.DeleteOptions{}) })
	return node
}
