package broker_test

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// smallPool creates a pool with the label tier=small and one slot, and waits for its spares.
func (w *world) smallPool(name string, change func(*v1alpha1.ClusterPoolSpec)) {
	w.t.Helper()
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"tier": "small"}}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: 1, MaxConcurrent: 3, Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline, RetryLimit: 1},
	}}
	if change != nil {
		change(&pool.Spec)
	}
	if _, err := w.pools.Create(w.t.Context(), pool, metav1.CreateOptions{}); err != nil {
		w.t.Fatal(err)
	}
	w.poolHas(name, pool.Spec.WarmSpares, 0)
}

func (w *world) poolHas(name string, spares, pending int32) {
	w.t.Helper()
	broker.Await(w.t, w.pools, name, func(p *v1alpha1.ClusterPool, _ bool) string {
		if s := p.Status; len(s.Conditions) == 0 || s.AvailableInstances != spares || s.PendingLeases != pending {
			return fmt.Sprintf("status %+v, want %d spares and %d pending leases", s, spares, pending)
		}
		return ""
	})
}

func (w *world) editPool(name, patch string) {
	w.t.Helper()
	if _, err := w.pools.Patch(w.t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

func selecting(text string) func(*v1alpha1.ClusterLeaseSpec) {
	return func(s *v1alpha1.ClusterLeaseSpec) {
		s.PoolRef = v1alpha1.PoolReference{}
		s.PoolSelector, _ = poolselector.Parse(text)
	}
}

func (w *world) boundIn(name, pool string) *v1alpha1.ClusterLease {
	w.t.Helper()
	lease, instance := w.bound(name)
	if lease.PoolName() != pool || instance.Spec.PoolRef.Name != pool {
		w.t.Fatalf("lease %s has pool %q and instance %s, want pool %s", name, lease.PoolName(), instance.Name, pool)
	}
	return lease
}

func (w *world) expectInstances(want string) {
	w.t.Helper()
	list, err := w.instances.List(w.t.Context(), metav1.ListOptions{})
	var names []string
	for _, i := range list.Items {
		names = append(names, i.Name)
	}
	if got := strings.Join(names, " "); err != nil || got != want {
		w.t.Errorf("instances %q, want %q: %v", got, want, err)
	}
}

func TestSelectorTakesASpareOrCausesOneCluster(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.smallPool("a", size(3, 0))
		w.smallPool("b", size(3, 0))
		w.smallPool("c", func(s *v1alpha1.ClusterPoolSpec) {
			s.WarmSpares, s.Lease = 1, &v1alpha1.LeasePolicy{MaxTTL: duration(time.Hour)}
		})
		w.lease("warm", selecting("tier=small"))
		if ttl := w.boundIn("warm", "c").Status.EffectiveTTL; ttl == nil || *ttl != *duration(time.Hour) {
			t.Errorf("the effective ttl is %v, want the maxTTL of the serving pool", ttl)
		}
		w.expectInstances("c-0")

		owner := w.holder("build")
		w.customRun("acquire", acquireKind, owner, map[string]string{lessee.ParamSelector: "tier=small," + guestcluster.PoolTypeLabel + "=custom"}, nil)
		if got := resultsOf(w.ran("acquire", corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded)); got[lessee.ResultPool] != "a" {
			t.Errorf("results %v", got)
		}
		w.expectInstances("a-0 c-0")
		w.customRun("typo", acquireKind, owner, map[string]string{lessee.ParamSelector: "tier=smal", lessee.ParamSlot: "b"}, nil)
		w.ran("typo", corev1.ConditionFalse, v1alpha1.ReasonNoMatchingPool, "it may use a (tier=small), b")
		w.leaseGone(leaseOf(owner) + "-b")
	})
}

func TestSelectorMovesOn(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, func(instance, _ string) broker.Act {
			return broker.Act{Fail: instance == "a-0", ExitCode: 11, Hang: instance != "a-0" && instance != "e-0"}
		})
		for _, name := range []string{"a", "b", "c", "d"} {
			w.smallPool(name, nil)
		}
		w.lease("job", selecting("tier=small"))
		w.poolHas("b", 0, 1) // after the failure in a
		w.editPool("a", `{"spec":{"paused":true}}`)
		w.editPool("b", `{"spec":{"paused":true}}`)
		w.poolHas("c", 0, 1)
		w.poolHas("b", 0, 0)
		if err := w.pools.Delete(t.Context(), "c", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		w.poolHas("d", 0, 1)
		w.reason("job", v1alpha1.ReasonWaitingForCapacity, "position 1 of 1", w.namespace+"/d")

		w.editPool("d", `{"metadata":{"labels":{"tier":"large"}}}`)
		w.poolHas("d", 0, 0)
		w.reason("job", v1alpha1.ReasonPoolPaused)
		w.smallPool("e", func(s *v1alpha1.ClusterPoolSpec) { s.Paused = true })
		w.editPool("e", `{"spec":{"paused":false}}`)
		w.boundIn("job", "e")
	})
}

// The lease waits for pool a, and competes for the spares of pool b with the leases that name b.
func TestSelectorKeepsItsPlaceAmongNamedLeases(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, func(instance, _ string) broker.Act { return broker.Act{Hang: instance == "a-0"} })
		w.smallPool("a", nil)
		w.smallPool("b", func(s *v1alpha1.ClusterPoolSpec) { s.Lease = &v1alpha1.LeasePolicy{MaxPriority: 5} })
		w.lease("0-first", ofPool("b"))
		w.boundIn("0-first", "b")
		w.lease("1-older", ofPool("b"))
		w.lease("2-selector", selecting("tier=small"))
		w.lease("3-younger", ofPool("b"))
		w.lease("4-urgent", func(s *v1alpha1.ClusterLeaseSpec) { selecting("tier=small")(s); s.Priority = 9 })
		w.reason("4-urgent", v1alpha1.ReasonAtCapacity)
		w.poolHas("a", 0, 2)
		last := "0-first"
		for _, next := range []string{"4-urgent", "1-older", "2-selector", "3-younger"} {
			w.release(last)
			w.boundIn(next, "b")
			last = next
		}
	})
}

func TestSelectorsRespectTheLimitOfEachPool(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		for _, name := range []string{"a", "b"} {
			w.smallPool(name, func(s *v1alpha1.ClusterPoolSpec) {
				s.MaxSize, s.WarmSpares, s.Lease = 2, 2, &v1alpha1.LeasePolicy{MaxPerNamespace: 1}
			})
		}
		for n := range 4 {
			w.lease(fmt.Sprint("job-", n), selecting("tier=small"))
		}
		first, _ := w.bound("job-0")
		second, _ := w.bound("job-1")
		if first.PoolName() == second.PoolName() {
			t.Errorf("pool %s serves two leases", first.PoolName())
		}
		w.reason("job-2", v1alpha1.ReasonNamespaceAtLimit)
		w.reason("job-3", v1alpha1.ReasonNamespaceAtLimit)
		w.release("job-1")
		w.boundIn("job-2", second.PoolName())
	})
}

func TestSelectorLeavesAPoolThatExceedsTheBudget(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.budget(1)
		w.smallPool("a", func(s *v1alpha1.ClusterPoolSpec) { s.MaxSize, s.Template.Cores = 3, 2 })
		w.smallPool("b", func(s *v1alpha1.ClusterPoolSpec) { s.MaxSize, s.Template.Cores = 3, 1 })
		w.lease("first", selecting("tier=small"))
		w.boundIn("first", "b")
		w.lease("second", selecting("tier=small"))
		w.reason("second", v1alpha1.ReasonWaitingForBudget)
		w.release("first")
		w.boundIn("second", "b")
	})
}

func TestSelectorGetsNoSpareOfAnEarlierVersion(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.smallPool("a", func(s *v1alpha1.ClusterPoolSpec) { s.WarmSpares, s.Template.OCPVersion = 1, "4.18.1" })
		w.editPool("a", `{"spec":{"paused":true,"template":{"ocpVersion":"4.19.3"}}}`)
		w.lease("job", selecting(guestcluster.PoolMinorVersionLabel+"=4.19"))
		w.reason("job", v1alpha1.ReasonPoolPaused)
		w.poolHas("a", 1, 1)
		w.editPool("a", `{"spec":{"paused":false}}`)
		if _, instance := w.bound("job"); instance.Spec.Template.OCPVersion != "4.19.3" {
			t.Errorf("the lease got version %s", instance.Spec.Template.OCPVersion)
		}
		if pool, err := w.pools.Get(t.Context(), "a", metav1.GetOptions{}); err != nil || pool.Status.Version != "4.19.3" {
			t.Errorf("the pool has status %+v: %v", pool.Status, err)
		}

		w.lease("invalid", func(s *v1alpha1.ClusterLeaseSpec) {
			selecting("tier=small")(s)
			s.PoolSelector.MatchLabels["not a key"] = "x"
		})
		w.reason("invalid", v1alpha1.ReasonInvalidRequest, "spec.poolSelector is invalid", "not a key")
	})
}

// The example's pools get the type that the simulator provisions.
func TestSelectorExampleAndWhatItMayNotUse(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		broker.StartSet(t, w.config, broker.SetOptions{Guests: w.guests})
		t.Cleanup(w.giveBack)
		ci := *w
		ci.namespace = w.server.Namespace(t, nil)
		ci.leases = w.server.Guest.GuestclusterV1alpha1().ClusterLeases(ci.namespace)
		t.Cleanup(func() {
			_ = ci.leases.DeleteCollection(context.Background(), metav1.DeleteOptions{}, metav1.ListOptions{})
		})
		w.smallPool("private", size(1, 1))

		objects, err := server.ReadFile(filepath.Join(server.Root(), "examples", "leases", "selector.yaml"))
		for _, o := range objects {
			if o.GetKind() == "ClusterPool" {
				o.SetNamespace(w.namespace)
				_ = unstructured.SetNestedField(o.Object, "custom", "spec", "type")
				_ = unstructured.SetNestedField(o.Object, broker.Pipeline, "spec", "provisioning", "pipeline")
				unstructured.RemoveNestedField(o.Object, "spec", "allowedNamespaces", "matchExpressions")
				_ = unstructured.SetNestedField(o.Object, ci.namespace, "spec", "allowedNamespaces", "matchLabels", corev1.LabelMetadataName)
				unstructured.RemoveNestedField(o.Object, "spec", "template", "crcVersion")
				unstructured.RemoveNestedField(o.Object, "spec", "template", "vmCPURequest")
			} else {
				o.SetNamespace(ci.namespace)
				_ = unstructured.SetNestedField(o.Object, w.namespace, "spec", "poolSelector", "namespace")
			}
			resource, _ := meta.UnsafeGuessKindToResource(o.GroupVersionKind())
			if _, err = w.server.Dynamic.Resource(resource).Namespace(o.GetNamespace()).Create(t.Context(), o, metav1.CreateOptions{}); err != nil {
				break
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		ci.boundIn("any-small", "crc-4-22")

		ci.lease("at-home", selecting("tier=small"))
		ci.reason("at-home", v1alpha1.ReasonNoMatchingPool, "in namespace "+ci.namespace, "it may use none there")
		ci.lease("large", func(s *v1alpha1.ClusterLeaseSpec) { selecting("tier=large")(s); s.PoolSelector.Namespace = w.namespace })
		lease := ci.reason("large", v1alpha1.ReasonNoMatchingPool, "it may use crc-4-21 (tier=small), crc-4-22 (tier=small)")
		if strings.Contains(lease.Status.BoundMessage(), "private") {
			t.Errorf("the message reveals a pool: %s", lease.Status.BoundMessage())
		}
		w.editPool("private", `{"metadata":{"labels":{"tier":"large"}},"spec":{"allowedNamespaces":{"matchLabels":{"team":"a"}}}}`)
		if _, err := w.server.Kube.CoreV1().Namespaces().Patch(t.Context(), ci.namespace, types.MergePatchType, []byte(`{"metadata":{"labels":{"team":"a"}}}`), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		ci.boundIn("large", "private")
	})
}
