//go:build integration

package hypershift

import (
	"context"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/rig/apiserver"
	"opdev.io/guestcluster/test/rig/standins/cdi"
	"opdev.io/guestcluster/test/rig/standins/crds"
	"opdev.io/guestcluster/test/rig/standins/loop"
	"opdev.io/guestcluster/test/rig/standins/objects"
)

const patience = 30 * time.Second

// manifest is the least that the schema takes with the services published as
// Guestcluster does.
const manifest = `
apiVersion: hypershift.openshift.io/v1beta1
kind: HostedCluster
metadata: {name: h1, namespace: default}
spec:
  release: {image: "quay.io/openshift-release-dev/ocp-release:4.20.5-multi"}
  pullSecret: {name: pull}
  sshKey: {}
  additionalTrustBundle: {name: trusted}
  networking:
    clusterNetwork: [{cidr: 10.132.0.0/14}]
    serviceNetwork: [{cidr: 172.31.0.0/16}]
  platform: {type: KubeVirt, kubevirt: {baseDomainPassthrough: true}}
  services:
  - {service: APIServer, servicePublishingStrategy: {type: LoadBalancer}}
  - {service: OAuthServer, servicePublishingStrategy: {type: Route}}
  - {service: Konnectivity, servicePublishingStrategy: {type: Route}}
  - {service: Ignition, servicePublishingStrategy: {type: Route}}`

const poolManifest = `
apiVersion: hypershift.openshift.io/v1beta1
kind: NodePool
metadata: {name: h1, namespace: default}
spec:
  clusterName: h1
  replicas: 1
  release: {image: "quay.io/openshift-release-dev/ocp-release:4.20.5-multi"}
  management: {upgradeType: Replace}
  platform:
    type: KubeVirt
    kubevirt: {rootVolume: {type: Persistent, persistent: {size: 32Gi}}}`

// world is an API server with the real kinds and the stand-in, but no node: a
// control plane is asked for and never starts.
type world struct {
	*testing.T
	kube    kubernetes.Interface
	dynamic dynamic.Interface
}

func newWorld(t *testing.T) world {
	server, err := apiserver.Start(t.Context(), apiserver.Options{ControllerManager: true, Log: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	w := world{t, kubernetes.NewForConfigOrDie(server.Config), dynamic.NewForConfigOrDie(server.Config)}
	texts, err := crds.Manifests(crds.HostedClusters...)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range texts {
		w.create(kinds, string(text))
	}
	clients := cdi.Clients{
		Typed: w.kube, Dynamic: w.dynamic,
		Watch: informers.NewSharedInformerFactory(w.kube, 0), Objects: dynamicinformer.NewDynamicSharedInformerFactory(w.dynamic, 0),
	}
	controller := New(clients, Place{Dir: t.TempDir(), Image: "guest", Domain: "apps.rig.test"})
	ctx, cancel := context.WithCancel(t.Context())
	clients.Watch.Start(ctx.Done())
	clients.Objects.Start(ctx.Done())
	clients.Watch.WaitForCacheSync(ctx.Done())
	clients.Objects.WaitForCacheSync(ctx.Done())
	ended := make(chan struct{})
	go func() { loop.Run(ctx, controller.Changes, controller.Reconcile); close(ended) }()
	t.Cleanup(func() { cancel(); <-ended })
	return w
}

func (w world) try(kind schema.GroupVersionResource, text string) error {
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
		w.Fatal(err)
	}
	_, err := w.dynamic.Resource(kind).Namespace(object.GetNamespace()).Create(w.Context(), object, metav1.CreateOptions{})
	return err
}

// create allows for a kind that the server has just learnt.
func (w world) create(kind schema.GroupVersionResource, text string) {
	w.Helper()
	w.until("the server takes "+kind.Resource, func() bool {
		err := w.try(kind, text)
		if err != nil && !apierrors.IsNotFound(err) {
			w.Fatal(err)
		}
		return err == nil
	})
}

func (w world) cluster() *hostedCluster {
	object, err := w.dynamic.Resource(Clusters).Namespace("default").Get(w.Context(), "h1", metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		w.Fatal(err)
	}
	cluster, err := objects.Read[hostedCluster](object)
	if err != nil {
		w.Fatal(err)
	}
	return cluster
}

func (w world) until(what string, is func() bool) {
	w.Helper()
	for deadline := time.Now().Add(patience); !is(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			w.Fatalf("waited in vain until %s: %+v", what, w.cluster())
		}
	}
}

func TestLifeWithTheRealKinds(t *testing.T) {
	w := newWorld(t)
	w.create(Clusters, manifest)
	w.create(Pools, poolManifest)
	w.until("the missing pull secret is told", func() bool {
		c := objects.Find(w.cluster().Status.Conditions, "ValidReleaseImage")
		return c != nil && c.Reason == "SecretNotFound"
	})
	pull := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "pull"}, Data: map[string][]byte{corev1.DockerConfigJsonKey: []byte("{}")}}
	if _, err := w.kube.CoreV1().Secrets("default").Create(t.Context(), pull, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	bundle := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "trusted"}, Data: map[string]string{"ca.crt": "PEM"}}
	if _, err := w.kube.CoreV1().ConfigMaps("default").Create(t.Context(), bundle, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	w.until("the trust bundle's key is refused", func() bool {
		return strings.Contains(objects.Find(w.cluster().Status.Conditions, "ValidConfiguration").Message, "ca-bundle.crt")
	})
	bundle.Data["ca-bundle.crt"] = "PEM"
	if _, err := w.kube.CoreV1().ConfigMaps("default").Update(t.Context(), bundle, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	w.until("the load balancer is awaited", func() bool {
		return strings.Contains(objects.Find(w.cluster().Status.Conditions, "InfrastructureReady").Message, "load balancer is not provisioned")
	})
	address := []byte(`{"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.7"}]}}}`)
	if _, err := w.kube.CoreV1().Services("default-h1").Patch(t.Context(), planeName, types.MergePatchType, address, metav1.PatchOptions{}, "status"); err != nil {
		t.Fatal(err)
	}
	w.until("the control plane is asked for", func() bool {
		_, err := w.kube.AppsV1().Deployments("default-h1").Get(t.Context(), planeName, metav1.GetOptions{})
		s := w.cluster().Status
		return err == nil && s.Kubeconfig != nil && objects.Is(s.Conditions, "InfrastructureReady", metav1.ConditionTrue)
	})
	if s := w.cluster().Status; s.Endpoint == nil || s.Version.History[0].State != "Partial" || s.Version.completed() {
		t.Errorf("got status %+v", s)
	}
	if err := w.dynamic.Resource(Clusters).Namespace("default").Delete(t.Context(), "h1", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.until("the cluster is gone", func() bool { return w.cluster() == nil })
	if _, err := w.kube.CoreV1().Namespaces().Get(t.Context(), "default-h1", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("got %v for the control plane's namespace, want none", err)
	}
	err := w.try(Clusters, strings.Replace(manifest, "  - {service: Ignition, servicePublishingStrategy: {type: Route}}", "", 1))
	if err == nil || !strings.Contains(err.Error(), "spec.services in body should have at least 4 items") {
		t.Errorf("got %v for three services", err)
	}
}

func TestANodePortNeedsNoLoadBalancer(t *testing.T) {
	w := newWorld(t)
	pull := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "pull"}, Data: map[string][]byte{corev1.DockerConfigJsonKey: []byte("{}")}}
	if _, err := w.kube.CoreV1().Secrets("default").Create(t.Context(), pull, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	w.create(Clusters, strings.NewReplacer("{type: LoadBalancer}", "{type: NodePort, nodePort: {address: 192.0.2.7}}", "  additionalTrustBundle: {name: trusted}\n", "").Replace(manifest))
	w.until("there is a kubeconfig", func() bool { return w.cluster().Status.Kubeconfig != nil })
	service, err := w.kube.CoreV1().Services("default-h1").Get(t.Context(), planeName, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := *w.cluster().Status.Endpoint, (endpoint{"192.0.2.7", int64(service.Spec.Ports[0].NodePort)}); got != want || want.Port == 0 {
		t.Errorf("the endpoint is %v, want %v", got, want)
	}
}
