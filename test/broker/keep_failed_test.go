package broker_test

import (
	"context"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

var failsAlways = byAttempt(map[string]broker.Act{"0": {Fail: true, ExitCode: 11}})

var twoHours = &v1alpha1.Duration{Duration: metav1.Duration{Duration: 2 * time.Hour}}

// keepFailed lets a pool keep a failed guest for two hours.
func keepFailed(s *v1alpha1.ClusterPoolSpec) {
	s.Provisioning = &v1alpha1.Provisioning{KeepFailed: twoHours}
}

func (w podWorld) keepingPool(maxSize int32) {
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		s.Type, s.MaxSize, s.WarmSpares = v1alpha1.TypePod, maxSize, 1
		s.Template.Pod = &v1alpha1.PodTemplate{Image: "example.org/node:v1", Workers: 1}
		keepFailed(s)
	})
}

// kept waits until the pool keeps the guest in its first slot. Later runs succeed.
func (w *world) kept() *v1alpha1.ClusterInstance {
	w.t.Helper()
	i := w.instanceCondition("pool-0", v1alpha1.ConditionKept, v1alpha1.ReasonKeepFailed)
	w.tekton.Script(nil)
	w.eventually("the steps to lose their permissions", w.hasPermissions)
	return i
}

func (w *world) hasPermissions(ctx context.Context) string {
	i := w.slot(0)
	for _, name := range []string{i.DerivedName(), i.DerivedName() + "-steps"} {
		_, err := w.server.Kube.RbacV1().RoleBindings(w.namespace).Get(ctx, name, metav1.GetOptions{})
		if !apierrors.IsNotFound(err) {
			return "RoleBinding " + name + " is left"
		}
	}
	return ""
}

func keepingPods(t *testing.T, maxSize int32) podWorld {
	w := podWorld{newWorld(t, failsAlways)}
	w.enable()
	w.start()
	t.Cleanup(w.giveBack)
	w.keepingPool(maxSize)
	return w
}

func TestAFailedGuestIsKeptForItsTime(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := keepingPods(t, 1)
		i := w.kept()
		if !strings.HasSuffix(i.Status.Failure.Message, "provisioning.keepFailed keeps this guest") {
			t.Errorf("the failure is %q", i.Status.Failure.Message)
		}
		policies := w.server.Kube.NetworkingV1().NetworkPolicies(w.namespace)
		w.succeeds(policies.Delete(t.Context(), i.DerivedName(), metav1.DeleteOptions{}))
		time.Sleep(119 * time.Minute)
		_, err := policies.Get(t.Context(), i.DerivedName(), metav1.GetOptions{})
		w.succeeds(err)
		if !metav1.IsControlledBy(&w.nodes("0")[0], i) {
			t.Error("the guest was replaced")
		}
		time.Sleep(time.Minute)
		w.destroyed(i)
		w.available(1)
	})
}

func TestAKeptGuestYieldsToALeaseAndIsNeverLeased(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := keepingPods(t, 1)
		i := w.kept()
		w.lease(job, nil)
		_, leased := w.bound(job)
		if leased.UID == i.UID {
			t.Error("the lease has the failed guest")
		}
	})
}

func TestAPoolKeepsOneGuestAndItsFailuresNameTheField(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := keepingPods(t, 2)
		w.failure(v1alpha1.ReasonRunFailed, "provisioning.keepFailed already keeps pool-0")
		w.patchPoolSpec(`{"provisioning": null}`)
		time.Sleep(10 * time.Minute)
		w.failure(v1alpha1.ReasonRunFailed, "to keep a failed guest, set provisioning.keepFailed")
	})
}

func TestAKeptCRCGuestStaysIsolated(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, byAttempt(map[string]broker.Act{"0": {Fail: true, ExitCode: 11, FixUp: "False"}}))
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			smallCRCPool(s)
			keepFailed(s)
			s.Provisioning.Pipeline = w.pipelineWithFixUp()
		})
		i := w.kept()
		time.Sleep(90 * time.Minute)
		policy, err := w.server.Kube.NetworkingV1().NetworkPolicies(w.namespace).Get(t.Context(), i.DerivedName(), metav1.GetOptions{})
		w.succeeds(err)
		if len(policy.Spec.Ingress) != 1 || w.guestsLeft(t.Context(), "") == "" {
			t.Errorf("the VM is gone, or admits %+v", policy.Spec.Ingress)
		}
	})
}

func TestAKeptGuestYieldsItsHostsOnlyToALease(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, failsAlways)
		w.inventory("192.0.2.1")
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			*s = broker.HostPool(1, 1)
			s.WarmSpares = 1
			keepFailed(s)
		})
		i := w.kept()
		other := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: broker.HostPool(1, 1)}
		other.Spec.WarmSpares = 1
		w.wrote(w.pools.Create(t.Context(), other, metav1.CreateOptions{}))
		time.Sleep(time.Hour)
		if w.inUse("192.0.2.1").Spec.ConsumerRef.UID != i.UID {
			t.Fatal("the guest has yielded to a spare")
		}
		w.lease(job, ofPool("other"))
		time.Sleep(time.Minute)
		w.bound(job)
	})
}

// keptStory lets a node exit while the run goes on, so that the controller must also stop that run.
var keptStory = story[podWorld]{
	name: "pod keep", unsettled: true,
	prepare: func(w podWorld) {
		w.tekton.Script(byAttempt(map[string]broker.Act{"0": {Hang: true}}))
		w.keepingPool(1)
		w.runStarted()
	},
	begin: func(w podWorld) { w.report(w.nodes("0")[1], nodeState("terminated: {exitCode: 1}")) },
	missing: func(ctx context.Context, w podWorld) string {
		runs, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).List(ctx, metav1.ListOptions{})
		if err != nil || len(runs.Items) > 0 {
			return "the run goes on"
		}
		_, lacks := w.lacksNodes(ctx, "0")
		return lacks + w.hasPermissions(ctx) +
			conditionLacks(w.slot(0).Status.Conditions, v1alpha1.ConditionKept, v1alpha1.ReasonKeepFailed, nil)
	},
}

func TestKeptGuestsYieldTogetherToALeaseThatNeedsTheHostsOfBoth(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, failsAlways)
		w.inventory("192.0.2.1", "192.0.2.2")
		for _, name := range []string{"a", "b"} {
			keeping := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: broker.HostPool(1, 1)}
			keeping.Spec.WarmSpares = 1
			keepFailed(&keeping.Spec)
			w.wrote(w.pools.Create(t.Context(), keeping, metav1.CreateOptions{}))
			w.instanceCondition(name+"-0", v1alpha1.ConditionKept, v1alpha1.ReasonKeepFailed)
			w.wrote(w.pools.Patch(t.Context(), name, types.MergePatchType, []byte(`{"spec":{"warmSpares":0}}`), metav1.PatchOptions{}))
		}
		w.tekton.Script(nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { *s = broker.HostPool(1, 2) })
		w.lease(job, nil)
		time.Sleep(2 * time.Minute)
		w.bound(job)
	})
}
