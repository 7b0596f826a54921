package broker_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

var withoutRoutes = hideGroup{group: "route.openshift.io", hidden: func() bool { return true }}.wrap

func exposed(kind v1alpha1.ExposureType, address string, ranges ...string) func(*v1alpha1.ClusterPoolSpec) {
	return func(s *v1alpha1.ClusterPoolSpec) {
		s.MaxSize, s.Template.Exposure, s.Template.AllowedSourceRanges = 1, &v1alpha1.Exposure{Type: kind, Address: address}, ranges
	}
}

func (w *world) apiService(i *v1alpha1.ClusterInstance) *corev1.Service {
	w.t.Helper()
	return broker.Await(w.t, w.server.Kube.CoreV1().Services(w.namespace), i.DerivedName(), func(_ *corev1.Service, found bool) string {
		return map[bool]string{false: "it does not exist"}[found]
	})
}

func (w *world) deleteAPIService(i *v1alpha1.ClusterInstance) {
	w.t.Helper()
	if err := w.server.Kube.CoreV1().Services(w.namespace).Delete(w.t.Context(), i.DerivedName(), metav1.DeleteOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) assignLoadBalancer(i *v1alpha1.ClusterInstance, ip string) {
	w.t.Helper()
	service := w.apiService(i)
	service.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: ip}}
	if _, err := w.server.Kube.CoreV1().Services(w.namespace).UpdateStatus(w.t.Context(), service, metav1.UpdateOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

// kubeconfigOf is what the instance's Secret must hold.
func (w *world) kubeconfigOf(i *v1alpha1.ClusterInstance) []byte {
	published := string(w.guests.Kubeconfig(i.ProvisioningEndpoint()))
	if name := i.TLSServerName(); name != "" {
		published = strings.Replace(published, "https://"+name, i.Status.APIEndpoint+"\n    tls-server-name: "+name, 1)
	}
	return []byte(published)
}

// leasedAt checks the status and the kubeconfig of the lease job.
func (w *world) leasedAt(want string) {
	w.t.Helper()
	lease, i := w.bound(job)
	secret, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(w.t.Context(), lease.AccessSecretName(), metav1.GetOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data[guestcluster.KubeconfigKey])
	if err != nil {
		w.t.Fatal(err)
	}
	if lease.Status.APIEndpoint != want || config.Host != want || config.ServerName != i.DerivedName()+"."+w.namespace+".svc" {
		w.t.Errorf("endpoint %s, server %s, tls-server-name %q; want %s", lease.Status.APIEndpoint, config.Host, config.ServerName, want)
	}
}

func TestExposureDefaultIsFixedPerInstance(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		first := w.start(withoutRoutes)
		w.pool(size(2, 0))
		w.lease(job, nil)
		_, i := w.bound(job)
		first.Stop()
		w.start()
		w.lease("later", nil)
		if _, later := w.bound("later"); later.Status.Exposure != v1alpha1.ExposureRoute {
			t.Errorf("with Routes, the default is %s", later.Status.Exposure)
		}
		w.leasedAt("https://" + i.DerivedName() + "." + w.namespace + ".svc")
		if ports := w.apiService(i).Spec.Ports; len(ports) != 2 || ports[0].Port != 443 || ports[1].Port != 6443 {
			t.Errorf("ports: %+v", ports)
		}
		w.giveBack()
	})
}

type routeOutage struct {
	next http.RoundTripper
	over *atomic.Bool
}

func (o routeOutage) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(r.URL.Path, "/apis/route.openshift.io") && !o.over.Load() {
		return nil, errors.New("the Route API is down")
	}
	return o.next.RoundTrip(r)
}

func TestExposureWaitsForDiscovery(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, over := newWorld(t, nil), &atomic.Bool{}
		w.start(func(next http.RoundTripper) http.RoundTripper { return routeOutage{next, over} })
		w.pool(nil)
		w.instanceCondition(firstInstance, v1alpha1.ConditionReady, v1alpha1.ReasonPreparing, "the Route API is down")
		over.Store(true)
		w.available(1)
		if got := w.slot(0).Status.Exposure; got != v1alpha1.ExposureRoute {
			t.Errorf("exposure is %s", got)
		}
		w.giveBack()
	})
}

func TestExposureDefaultRefusesSourceRanges(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.start(withoutRoutes)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.Template.AllowedSourceRanges = []string{"192.0.2.0/24"} })
		w.poolCondition(v1alpha1.ConditionProvisioningHealthy, v1alpha1.ReasonInstanceBlocked, "cannot be enforced with exposure ClusterIP")
		w.giveBack()
	})
}

func TestExposureLoadBalancerAddress(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		set := w.start()
		w.pool(exposed(v1alpha1.ExposureLoadBalancer, "", "192.0.2.7"))
		i := w.instanceCondition(firstInstance, v1alpha1.ConditionReady, v1alpha1.ReasonEndpointPending, "kubectl describe service")
		if spec := w.apiService(i).Spec; i.Status.Run != nil || fmt.Sprint(spec.LoadBalancerSourceRanges) != "[192.0.2.7/32]" || spec.Ports[0].NodePort != 0 {
			t.Errorf("run %v, Service %+v", i.Status.Run, spec)
		}
		w.assignLoadBalancer(i, "198.51.100.1")
		w.available(1)
		set.Stop()
		w.assignLoadBalancer(i, "198.51.100.2")
		w.start()
		w.destroyed(i) // its probes still pass
		w.giveBack()
	})
}

func TestExposureKeepsCRCClosedUntilTheFixUp(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		broker.HistoryOf(serverOf(t))
		w := runningCRC(t, always(broker.Act{FixUp: corev1.ConditionTrue}))
		template := byHand()
		template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureNodePort, Address: "nodes.example.com"}
		i, err := w.instances.Create(t.Context(), &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: alone}, Spec: v1alpha1.ClusterInstanceSpec{
			Type: v1alpha1.TypeCRC, Template: template, Provisioning: &v1alpha1.Provisioning{Pipeline: w.pipelineWithFixUp()},
		}}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		w.ready(alone)
		revisions, err := broker.HistoryOf(w.server).Until(t.Context(), w.namespace)
		if err != nil {
			t.Fatal(err)
		}
		fixUp, open := false, false
		for _, r := range revisions {
			fixUp = fixUp || r.Object.GetKind() == "TaskRun"
			if r.Object.GetKind() == "Service" {
				service, err := broker.As[corev1.Service](r)
				if open = err == nil && service.Spec.Selector[guestcluster.EndpointLabel] == string(i.UID); open && !fixUp {
					t.Error("the Service selected the VM before the fix-up")
				}
			}
		}
		if got := fmt.Sprint(w.exposureHistory()); !open || got != "[closed VirtualMachine proved open]" {
			t.Errorf("the Service selects the VM: %t; history: %s", open, got)
		}
	})
}

func TestExposureLoadBalancerServesHANodes(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.requestHA(func(template *v1alpha1.ClusterTemplate) {
			template.Exposure, template.AllowedSourceRanges = &v1alpha1.Exposure{Type: v1alpha1.ExposureLoadBalancer}, []string{"203.0.113.0/24"}
		})
		i := w.instanceCondition(firstInstance, v1alpha1.ConditionReady, v1alpha1.ReasonEndpointPending)
		w.assignLoadBalancer(i, "198.51.100.3")
		w.leasedAt("https://198.51.100.3:443")
		w.endpointsAre(i, controlPlanes...)
		if ranges := fmt.Sprint(w.apiService(i).Spec.LoadBalancerSourceRanges); !strings.Contains(ranges, controlPlanes[0]+"/32") {
			t.Errorf("the hosts are missing in %s", ranges)
		}
		identity, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), i.IdentitySecretName(), metav1.GetOptions{})
		if err != nil || !strings.Contains(string(identity.Data[hostjob.ProvisionKey]), `"controlPlaneEndpoint":"198.51.100.3:443"`) {
			t.Errorf("the nodes do not use the load balancer: %v", err)
		}
	})
}

var nodePortProvisioning = story[*world]{name: "node port provision",
	begin:   func(w *world) { w.pool(exposed(v1alpha1.ExposureNodePort, "192.0.2.7")) },
	missing: func(ctx context.Context, w *world) string { return w.lacksSpare(ctx) },
}

var nodePortRelease = story[*world]{name: "node port release",
	prepare: func(w *world) {
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			exposed(v1alpha1.ExposureNodePort, "192.0.2.7")(s)
			s.WarmSpares = 0
		})
		w.lease(job, nil)
		w.bound(job)
	},
	begin:   func(w *world) { w.release(job) },
	missing: ended(v1alpha1.ReasonReleased, 0),
}
