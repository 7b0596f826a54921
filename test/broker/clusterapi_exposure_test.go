package broker_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// rangesOfHostA are its SSH address and its node's.
const rangesOfHostA = hostA + "/32 198.51.100.1/32"

// exposedCluster creates the Cluster and an SSHCluster with further fields in its spec.
func (w *capiWorld) exposedCluster(fields string) {
	w.t.Helper()
	w.create(infrav1.SchemeGroupVersion, "SSHCluster", workload, "spec: {"+fields+"}")
	w.cluster()
}

// published waits for the SSHCluster and checks its exposure and endpoint.
func (w *capiWorld) published(exposure v1alpha1.ExposureType, host string, port int32) {
	w.t.Helper()
	c := w.clusterIs(v1alpha1.ReasonProvisioned)
	if got := *c.Spec.ControlPlaneEndpoint; got != (infrav1.APIEndpoint{Host: host, Port: port}) || c.Status.Exposure != exposure {
		w.t.Errorf("got %s at %v, want %s at %s:%d", c.Status.Exposure, got, exposure, host, port)
	}
}

// unpublished waits for a reason, and checks that the SSHCluster has no endpoint.
func (w *capiWorld) unpublished(reason v1alpha1.Reason, texts ...string) *infrav1.SSHCluster {
	w.t.Helper()
	c := w.clusterIs(reason, texts...)
	if c.Spec.ControlPlaneEndpoint != nil || c.Status.Initialization.Provisioned {
		w.t.Errorf("%s, but the endpoint is %v and the status %+v", reason, c.Spec.ControlPlaneEndpoint, c.Status)
	}
	return c
}

// reconcileCluster spares the wait for the next periodic repair.
func (w *capiWorld) reconcileCluster() {
	w.t.Helper()
	w.patch("SSHCluster", workload, "metadata: {annotations: {example.com/touched: "+w.server.Name("at")+"}}")
}

// serviceIs waits for the type, source ranges and use of a node port of the SSHCluster's Service.
func (w *capiWorld) serviceIs(c *infrav1.SSHCluster, want string) *corev1.Service {
	w.t.Helper()
	return broker.Await(w.t, w.server.Kube.CoreV1().Services(w.namespace), v1alpha1.DerivedName(c), func(s *corev1.Service, found bool) string {
		if !found {
			return "it does not exist"
		}
		return cmp.Diff(want, fmt.Sprint(s.Spec.Type, " ", s.Spec.LoadBalancerSourceRanges, " ", s.Spec.Ports[0].NodePort != 0))
	})
}

func (w *capiWorld) allowlistIs(c *infrav1.SSHCluster, want string) {
	w.t.Helper()
	w.eventually("the Route's allowlist", func(ctx context.Context) string {
		route, err := w.server.Dynamic.Resource(routeGVR).Namespace(w.namespace).Get(ctx, v1alpha1.DerivedName(c), metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		return cmp.Diff(want, route.GetAnnotations()[allowlistAnnotation])
	})
}

// childrenAre compares the resources in which the SSHCluster has a child.
func (w *capiWorld) childrenAre(c *infrav1.SSHCluster, want string) {
	w.t.Helper()
	var got []string
	for _, path := range []string{"api/v1/services", "apis/discovery.k8s.io/v1/endpointslices", "apis/route.openshift.io/v1/routes"} {
		version, resource, _ := strings.Cut(path, "v1/")
		err := w.server.Kube.Discovery().RESTClient().Get().AbsPath(version, "v1/namespaces", w.namespace, resource, v1alpha1.DerivedName(c)).Do(w.t.Context()).Error()
		if !apierrors.IsNotFound(err) {
			w.must(err)
			got = append(got, resource)
		}
	}
	if strings.Join(got, " ") != want {
		w.t.Errorf("the SSHCluster has %v, want %s", got, want)
	}
}

func TestClusterAPINodePortOfANode(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const address = "198.51.100.20"
		w, nodes := newCAPIWorld(t, nil), serverOf(t).Kube.CoreV1().Nodes()
		set := w.start(withoutRoutes)
		w.exposedCluster("exposure: {type: NodePort}, allowedSourceRanges: [192.0.2.0/24]")
		w.childrenAre(w.unpublished(infrav1.ReasonInvalidExposure, "cannot be enforced with exposure NodePort"), "")
		w.patch("SSHCluster", workload, "spec: {allowedSourceRanges: null}")
		c := w.unpublished(v1alpha1.ReasonEndpointPending, "set spec.exposure.address")
		node, err := nodes.Create(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{GenerateName: "management-"}, Status: corev1.NodeStatus{
			Addresses:  []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: address}},
			Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
		}}, metav1.CreateOptions{})
		w.must(err)
		t.Cleanup(func() { _ = nodes.Delete(context.Background(), node.Name, metav1.DeleteOptions{}) })
		w.reconcileCluster()
		port := w.serviceIs(c, "NodePort [] true").Spec.Ports[0].NodePort
		w.published(v1alpha1.ExposureNodePort, address, port)

		// Routes appear and the node gets another address. Neither changes the endpoint.
		set.Stop()
		w.wrote(nodes.Patch(t.Context(), node.Name, types.MergePatchType, []byte(`{"status":{"addresses":[{"type":"InternalIP","address":"198.51.100.21"}]}}`), metav1.PatchOptions{}, "status"))
		w.start()
		w.clusterIs(v1alpha1.ReasonEndpointLost, fmt.Sprintf("https://%s:%d is lost", address, port), "198.51.100.21")
		w.childrenAre(c, "services endpointslices")
	})
}

func TestClusterAPILoadBalancer(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newCAPIWorld(t, nil)
		w.start()
		w.exposedCluster("inventoryRef: {name: lab}, exposure: {type: LoadBalancer}, allowedSourceRanges: [203.0.113.7]")
		w.childrenAre(w.unpublished(v1alpha1.ReasonInventoryNotFound, "annotations"), "")
		const internal = "service.beta.kubernetes.io/aws-load-balancer-internal"
		inventory := broker.NewInventory(hostA)
		inventory.Spec.Template = &v1alpha1.ChildTemplate{
			Annotations:   map[string]v1alpha1.AnnotationValue{internal: "true"},
			StepPlacement: &v1alpha1.Placement{Tolerations: []v1alpha1.Toleration{{Key: "a", Operator: "Exists", Value: "b"}}},
		}
		w.wrote(w.inventories.Create(t.Context(), inventory, metav1.CreateOptions{}))
		w.reconcileCluster()
		w.childrenAre(w.unpublished(v1alpha1.ReasonInvalidTemplate, "HostInventory lab"), "")
		w.edit(func(s *v1alpha1.HostInventorySpec) { s.Template.StepPlacement = nil })
		c := w.unpublished(v1alpha1.ReasonEndpointPending, "kubectl describe service", "set spec.exposure.type to NodePort")
		assign := func(address string) {
			w.wrote(w.server.Kube.CoreV1().Services(w.namespace).Patch(t.Context(), v1alpha1.DerivedName(c), types.MergePatchType,
				[]byte(`{"status":{"loadBalancer":{"ingress":[{"ip":"`+address+`"}]}}}`), metav1.PatchOptions{}, "status"))
			w.reconcileCluster()
		}
		if got := w.serviceIs(c, "LoadBalancer [203.0.113.7/32] false").Annotations; got[internal] != "true" {
			t.Errorf("the Service has the annotations %v", got)
		}
		assign("2001:db8::7")
		w.published(v1alpha1.ExposureLoadBalancer, "2001:db8::7", 443)
		w.patch("Cluster", workload, "status: {initialization: {infrastructureProvisioned: true}}")

		w.machine("worker", cloudConfig)
		w.serviceIs(c, "LoadBalancer [203.0.113.7/32 "+rangesOfHostA+"] false")
		w.patch("SSHCluster", workload, "spec: {allowedSourceRanges: null}")
		w.serviceIs(c, "LoadBalancer [] true")
		w.patch("SSHCluster", workload, "spec: {allowedSourceRanges: [203.0.113.0/24]}")
		w.serviceIs(c, "LoadBalancer [203.0.113.0/24 "+rangesOfHostA+"] false")

		assign("2001:db8::8")
		w.clusterIs(v1alpha1.ReasonEndpointLost, "https://[2001:db8::7]:443 is lost", "2001:db8::8")
	})
}

func TestClusterAPIExposureCanChangeUntilItIsPublished(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ spec, service, children string }{
		"to a node port":     {"exposure: {type: NodePort, address: nodes.example.com}", "NodePort [] true", "services endpointslices"},
		"to a Route":         {"exposure: null", "ClusterIP [] false", "services endpointslices routes"},
		"to an own endpoint": {spec: "exposure: null, controlPlaneEndpoint: {host: lb.example.com}"},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := newCAPIWorld(t, nil)
			w.start()
			w.exposedCluster("exposure: {type: LoadBalancer}, allowedSourceRanges: [203.0.113.7]")
			w.unpublished(v1alpha1.ReasonEndpointPending)
			w.patch("SSHCluster", workload, "spec: {allowedSourceRanges: null, "+tt.spec+"}")
			c := w.clusterIs(v1alpha1.ReasonProvisioned)
			if w.childrenAre(c, tt.children); tt.service != "" {
				w.serviceIs(c, tt.service)
			}
		})
	}
}

// The SSHCluster is as a release without spec.exposure leaves it, and its administrator has restricted the Route.
func TestClusterAPIRouteSourceRanges(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newCAPIWorld(t, nil)
		set := w.start()
		w.inventory(hostA)
		w.sshCluster()
		w.cluster()
		w.connect()
		c := w.clusterIs(v1alpha1.ReasonProvisioned)
		set.Stop()
		w.wrote(w.objects("SSHCluster").Patch(t.Context(), workload, types.MergePatchType, []byte(`{"status":{"exposure":null,"conditions":null}}`), metav1.PatchOptions{}, "status"))
		w.wrote(w.server.Dynamic.Resource(routeGVR).Namespace(w.namespace).Patch(t.Context(), v1alpha1.DerivedName(c), types.MergePatchType,
			[]byte(`{"metadata":{"annotations":{"`+allowlistAnnotation+`":"10.0.0.0/8"}}}`), metav1.PatchOptions{}))
		w.start()
		w.published(v1alpha1.ExposureRoute, v1alpha1.Hostname(c, broker.Domain), 443)
		w.allowlistIs(c, "10.0.0.0/8")

		// A mistyped range changes no allowlist and stops no failover.
		w.patch("SSHCluster", workload, "spec: {allowedSourceRanges: [office]}")
		w.clusterWarns(infrav1.ConditionExposureValid, infrav1.ReasonInvalidExposure, `spec.allowedSourceRanges: "office"`)
		w.machine("cp", cloudConfig)
		w.routed(hostA)
		w.allowlistIs(c, "10.0.0.0/8")
		w.patch("SSHCluster", workload, "spec: {allowedSourceRanges: [203.0.113.7]}")
		w.allowlistIs(c, "203.0.113.7/32 "+rangesOfHostA)
		w.patch("SSHCluster", workload, "spec: {allowedSourceRanges: null}")
		w.allowlistIs(c, "")
	})
}

func TestClusterAPIDefaultWaitsForDiscovery(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, over := newCAPIWorld(t, nil), &atomic.Bool{}
		w.start(func(next http.RoundTripper) http.RoundTripper { return routeOutage{next, over} })
		w.exposedCluster("")
		c := w.unpublished(v1alpha1.ReasonPreparing, "the Route API is down")
		over.Store(true)
		w.reconcileCluster()
		w.published(v1alpha1.ExposureRoute, v1alpha1.Hostname(c, broker.Domain), 443)
	})
}

func TestClusterAPIWithoutRoutes(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		for _, kind := range []string{"Cluster", "SSHCluster"} {
			w := newCAPIWorld(t, nil)
			w.start(withoutRoutes)
			w.exposedCluster("")
			w.unpublished(v1alpha1.ReasonRouteAPIMissing, "spec.exposure.type to NodePort", "spec.controlPlaneEndpoint")
			w.patch("SSHCluster", workload, "spec: {exposure: {type: External}}")
			w.unpublished(v1alpha1.ReasonEndpointPending, "spec.controlPlaneEndpoint")
			w.patch(kind, workload, "spec: {controlPlaneEndpoint: {host: lb.example.com, port: 8443}}")
			w.published(v1alpha1.ExposureExternal, "lb.example.com", 8443)
			w.childrenAre(w.clusterIs(v1alpha1.ReasonProvisioned), "")
		}
	})
}
