package broker_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestHostClusterIsExposed(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA, hostB)
		w.edit(func(s *v1alpha1.HostInventorySpec) {
			s.Hosts[1].Labels = map[string]v1alpha1.LabelValue{"role": "master"}
		})
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			*s = broker.HostPool(1, 2)
			s.Template.Host.ControlPlane = &v1alpha1.HostGroup{HostSelector: &v1alpha1.HostSelector{MatchLabels: map[string]v1alpha1.LabelValue{"role": "master"}}}
		})
		w.lease("job", nil)
		_, i := w.bound("job")
		name, endpoints := i.DerivedName(), w.server.Kube.DiscoveryV1().EndpointSlices(w.namespace)
		if service, err := w.server.Kube.CoreV1().Services(w.namespace).Get(t.Context(), name, metav1.GetOptions{}); err != nil || len(service.Spec.Selector) > 0 {
			t.Errorf("want a Service without a selector, got %v, %v", service, err)
		}
		controlPlane := func(s *discoveryv1.EndpointSlice, _ bool) string {
			if len(s.Endpoints) != 1 || s.Endpoints[0].Addresses[0] != w.lab.Machine(hostB).Info.InternalIP ||
				*s.Ports[0].Port != 6443 || s.Labels[discoveryv1.LabelServiceName] != name {
				return s.String()
			}
			return ""
		}
		broker.Await(t, endpoints, name, controlPlane)

		w.wrote(endpoints.Patch(t.Context(), name, types.MergePatchType, []byte(`{"endpoints":[]}`), metav1.PatchOptions{}))
		w.annotate(w.inUse(hostB), guestcluster.RecheckAnnotation, "now") // any event of the Host brings the repair forward
		broker.Await(t, endpoints, name, controlPlane)
	})
}

func TestHostsAreAllocatedAllOrNone(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA, hostB, hostC)
		w.hostPool(2, 2)
		w.lease("first", nil)
		w.lease("second", nil)
		w.bound("first")
		w.poolCondition(v1alpha1.ConditionCapacityAvailable, v1alpha1.ReasonWaitingForHosts, "1 Available, 2 InUse")
		w.reason("second", v1alpha1.ReasonWaitingForHosts, "HostInventory lab")
		w.release("first")
		w.bound("second")
	})
}

func TestHostPoolFollowsItsInventory(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { *s = broker.HostPool(1, 1); s.WarmSpares = 1 })
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInventoryNotFound, "/lab does not exist")
		w.inventory(hostA)
		w.available(1)
		spare := w.slot(0)
		w.edit(func(s *v1alpha1.HostInventorySpec) { s.KubernetesVersion = "" })
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInvalidHostTemplate, "no Kubernetes version")
		w.counted(hostA, 1, 0)
		w.edit(func(s *v1alpha1.HostInventorySpec) { s.KubernetesVersion = "v1.36.4" })
		w.destroyed(spare)
		w.counted(hostA, 2, 1)
	})
}

func TestHostIsNotAllocatedToAnInvalidTemplate(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA)
		before, template := w.free(hostA), broker.HostPool(1, 1).Template
		template.Host.KubeadmPatches = "kind: Pod"
		i := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: "alone"}, Spec: v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeHost, Template: template}}
		w.wrote(w.instances.Create(t.Context(), i, metav1.CreateOptions{}))
		w.instanceCondition(i.Name, v1alpha1.ConditionReady, v1alpha1.ReasonInvalidHostTemplate, "kubeadmPatches")
		if w.free(hostA).Generation != before.Generation {
			t.Error("the Host was reserved")
		}
		w.must(w.instances.Delete(t.Context(), i.Name, metav1.DeleteOptions{}))
	})
}

func TestHostIsKeptForARetryAndResetAfterAFailure(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		acts := []broker.Act{{Delete: true, Delay: time.Second}, {Fail: true, ExitCode: 11, Message: "bad checksum"}}
		w := runningHosts(t, func(string, string) (act broker.Act) {
			if len(acts) > 0 {
				act, acts = acts[0], acts[1:]
			}
			return act
		})
		w.inventory(hostA)
		w.hostPool(2, 1)
		w.lease("job", nil)
		w.bound("job")
		w.instanceCondition(poolName+"-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunFailed, "bad checksum")
		w.counted(hostA, 2, 1)
	})
}

func TestHostReleasedDuringProvisioningWaitsForThePod(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, func(string, string) broker.Act { return broker.Act{Hang: true} })
		w.request(hostA)
		w.counted(hostA, 1, 0)
		i, pods := w.slot(0), w.server.Kube.CoreV1().Pods(w.namespace)
		w.wrote(pods.Create(t.Context(), &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: "step", Labels: i.ChildMeta("").Labels},
			Spec:       corev1.PodSpec{ServiceAccountName: i.DerivedName(), Containers: []corev1.Container{{Name: "step", Image: "example.org/step"}}},
		}, metav1.CreateOptions{}))
		w.release("job")
		w.reason("job", v1alpha1.ReasonReleased)
		w.must(w.pools.Delete(t.Context(), poolName, metav1.DeleteOptions{})) // a pool would finish the instance as a spare
		w.destroyed(i)
		w.hostIs(hostA, v1alpha1.HostResetting, v1alpha1.ReasonHostResetting, "pod step")
		w.counted(hostA, 1, 0)
		w.must(pods.Delete(t.Context(), "step", metav1.DeleteOptions{}))
		w.free(hostA)
		w.counted(hostA, 1, 1)
	})
}

func TestHostWithoutItsConsumerRefFailsTheInstance(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		i := w.leased(hostA, hostB)
		w.wrote(w.hosts.Patch(t.Context(), w.inUse(hostB).Name, types.MergePatchType, []byte(`{"spec":{"consumerRef":null}}`), metav1.PatchOptions{}))
		w.free(hostA)
		w.hostIs(hostB, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost)
		w.counted(hostB, 1, 0)
		for _, r := range broker.HistoryOf(w.server).Revisions(w.namespace) {
			if reason, _, _ := unstructured.NestedString(r.Object.Object, "status", "failure", "reason"); r.Object.GetUID() == i.UID && reason == string(v1alpha1.ReasonGuestLost) {
				return
			}
		}
		t.Error("the instance did not fail with GuestLost")
	})
}
