package broker_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// balancedCRC returns the spare of a crc pool with a load balancer and source ranges. An empty pipeline is the built-in one.
func (w crcWorld) balancedCRC(pipeline string) *v1alpha1.ClusterInstance {
	w.t.Helper()
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		crcPool(1)(s)
		exposed(v1alpha1.ExposureLoadBalancer, "", "192.0.2.7")(s)
		s.Provisioning.Pipeline = pipeline
	})
	i := w.instanceCondition(firstInstance, v1alpha1.ConditionReady, v1alpha1.ReasonEndpointPending)
	w.assignLoadBalancer(i, "198.51.100.1")
	return w.ready(firstInstance)
}

func (w *world) editAPIService(i *v1alpha1.ClusterInstance, edit func(*corev1.ServiceSpec)) {
	w.t.Helper()
	service := w.apiService(i)
	edit(&service.Spec)
	_, err := w.server.Kube.CoreV1().Services(w.namespace).Update(w.t.Context(), service, metav1.UpdateOptions{})
	w.succeeds(err)
}

// expectPorts waits for any repair, and compares the ports of an instance's Service. Each must lack a node port.
func (w *world) expectPorts(i *v1alpha1.ClusterInstance, want string) {
	w.t.Helper()
	time.Sleep(10 * time.Minute)
	var ports []string
	for _, port := range w.apiService(i).Spec.Ports {
		ports = append(ports, fmt.Sprintf("%s=%d:%s", port.Name, port.Port, port.TargetPort.String()))
		if port.NodePort != 0 {
			w.t.Errorf("node port %d bypasses the source ranges", port.NodePort)
		}
	}
	got := strings.Join(ports, " ")
	if got != want {
		w.t.Errorf("the Service has the ports %q, want %q", got, want)
	}
}

const (
	onlyHTTPS = "api=443:6443"
	bothPorts = "api=443:6443 direct=6443:6443"
)

func TestANewLoadBalancerHasOnlyPort443(t *testing.T) {
	t.Parallel()
	for name, pipeline := range map[string]string{"by default": "", "if the pool names the built-in Pipeline": "provision-crc"} {
		runInMemory(t, name, func(t *testing.T) {
			w := runningCRC(t, nil)
			w.expectPorts(w.balancedCRC(pipeline), onlyHTTPS)
		})
	}
}

func TestALoadBalancerKeepsPort6443ForAnOwnPipelineUntilItIsRemoved(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, always(broker.Act{FixUp: corev1.ConditionTrue}))
		i := w.balancedCRC(w.pipelineWithFixUp())
		w.expectPorts(i, bothPorts)
		w.editAPIService(i, func(s *corev1.ServiceSpec) { s.Ports = s.Ports[:1] })
		w.expectPorts(i, onlyHTTPS)
	})
}

// Releases up to ed2ca91f gave every load balancer of type crc, pod or custom the port direct.
func TestALoadBalancerOfAnEarlierReleaseKeepsItsPorts(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newCRCWorld(t, nil)
		set := w.start()
		i := w.balancedCRC("")
		set.Stop()
		target := intstr.FromInt32(6443)
		w.editAPIService(i, func(s *corev1.ServiceSpec) {
			s.Ports = []corev1.ServicePort{
				{Name: "api", Protocol: corev1.ProtocolTCP, Port: 443, TargetPort: target},
				{Name: "direct", Protocol: corev1.ProtocolTCP, Port: 6443, TargetPort: target},
			}
		})
		stored := w.apiService(i).ResourceVersion
		w.start()
		t.Cleanup(w.giveBack)
		w.expectPorts(i, bothPorts)
		if w.apiService(i).ResourceVersion != stored {
			t.Error("the controller has written the Service")
		}

		w.editAPIService(i, func(s *corev1.ServiceSpec) {
			s.Ports[0].NodePort, s.Ports[1].NodePort, s.Ports[1].TargetPort = 30001, 30002, intstr.FromInt32(22)
		})
		w.expectPorts(i, bothPorts)

		w.editAPIService(i, func(s *corev1.ServiceSpec) { s.Ports = s.Ports[:1] })
		w.expectPorts(i, onlyHTTPS)
		if w.ready(firstInstance).UID != i.UID {
			t.Error("the spare was replaced")
		}
	})
}
