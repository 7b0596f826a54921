package broker_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// secondPool has the label of the world's first pool, and sorts after it.
const secondPool = "second"

func small() map[string]string { return map[string]string{"tier": "small"} }

func bySelector(s *v1alpha1.ClusterLeaseSpec) {
	s.PoolRef, s.PoolSelector = v1alpha1.PoolReference{}, &v1alpha1.PoolSelector{MatchLabels: map[string]v1alpha1.LabelValue{"tier": "small"}}
}

// createSecond creates the second pool, with one slot.
func (w *world) createSecond(spares int32) error {
	_, err := w.pools.Create(context.Background(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: secondPool, Labels: small()}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: 1, WarmSpares: spares, MaxConcurrent: 1,
		Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline, RetryLimit: 10},
	}}, metav1.CreateOptions{})
	return err
}

func (w *world) patchSecond(patch string) {
	if _, err := w.pools.Patch(context.Background(), secondPool, types.MergePatchType, []byte(patch), metav1.PatchOptions{}); !apierrors.IsNotFound(err) {
		w.succeeds(err)
	}
}

func (w *world) twoWarmPools() {
	w.sizedPool(1, 1)
	w.succeeds(w.createSecond(1))
	w.available(1)
	broker.Await(w.t, w.pools, secondPool, func(p *v1alpha1.ClusterPool, _ bool) string {
		if p.Status.AvailableInstances == 0 {
			return "it has no spare"
		}
		return ""
	})
}

func boundBeside(instances int) func(context.Context, *world) string {
	return func(ctx context.Context, w *world) string {
		if lacks := w.lacksPhase(ctx, job, v1alpha1.LeaseBound); lacks != "" {
			return lacks
		}
		return w.lacksTotal(ctx, instances)
	}
}

var (
	selectorSpare = story[*world]{name: "selector takes a spare", prepare: (*world).twoWarmPools,
		begin: func(w *world) { w.lease(job, bySelector) }, missing: boundBeside(2)}
	selectorDemand = story[*world]{name: "selector causes one cluster", prepare: func(w *world) { w.sizedPool(1, 0); w.succeeds(w.createSecond(0)) },
		begin: func(w *world) { w.lease(job, bySelector) }, missing: boundBeside(1)}
	selectorMove = story[*world]{name: "selector leaves a deleted pool", prepare: func(w *world) {
		w.sizedPool(1, 0)
		w.editPool(poolName, `{"spec":{"paused":true}}`)
		w.lease(job, bySelector)
		w.eventually("the lease to wait", func(ctx context.Context) string { return w.lacksPhase(ctx, job, v1alpha1.LeasePending) })
	},
		begin: func(w *world) {
			w.succeeds(w.pools.Delete(w.t.Context(), poolName, metav1.DeleteOptions{}))
			w.succeeds(w.createSecond(0))
		},
		missing: boundBeside(1)}
)

// lacksPlacement names a lease with a selector that waits although a pool has a spare or a slot for it.
func lacksPlacement(pools []v1alpha1.ClusterPool, leases []v1alpha1.ClusterLease) string {
	for _, l := range leases {
		if l.Spec.PoolSelector == nil || !l.Wanted() || l.Status.Phase == v1alpha1.LeaseBound {
			continue
		}
		for _, p := range pools {
			open := p.Status.AvailableInstances > 0 || (!p.Spec.Paused && p.Status.TotalInstances < p.Spec.MaxSize)
			if matches := p.DeletionTimestamp == nil && p.Labels["tier"] == "small"; matches && (open || l.PoolName() == "") {
				return fmt.Sprintf("lease %s waits although pool %s could serve it: %s", l.Name, p.Name, l.Status.BoundMessage())
			}
		}
	}
	return ""
}

// changeSecond creates, pauses, relabels or deletes the second pool.
func (m *model) changeSecond(r *rapid.T) {
	switch rapid.SampledFrom([]string{"create", "create", "pause", "relabel", "delete"}).Draw(r, "change") {
	case "create":
		m.secondSize = 1
		if err := m.w.createSecond(rapid.Int32Range(0, 1).Draw(r, "warmSpares")); !apierrors.IsAlreadyExists(err) {
			m.w.succeeds(err)
		}
	case "pause":
		m.w.patchSecond(fmt.Sprintf(`{"spec":{"paused":%t}}`, rapid.Bool().Draw(r, "paused")))
	case "relabel":
		m.w.patchSecond(fmt.Sprintf(`{"metadata":{"labels":{"tier":%q}}}`, rapid.SampledFrom([]string{"small", "large"}).Draw(r, "tier")))
	case "delete":
		_ = m.w.pools.Delete(context.Background(), secondPool, metav1.DeleteOptions{}) // it may not exist
	}
}

// TestTwoPoolsOneSelector lets two processes, each of which sees one pool, reserve
// a spare for the same lease. Both writes are on their way before the first one arrives.
func TestTwoPoolsOneSelector(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := auditedWorld(t)
		w.recorder.TwoAtOnce()
		arrive, told, underway := make(chan struct{}), make(chan struct{}), make(chan struct{}, 2)
		letArrive, tell := sync.OnceFunc(func() { close(arrive) }), sync.OnceFunc(func() { close(told) })
		defer tell()
		defer letArrive()
		for _, hidden := range []string{poolName, secondPool} {
			w.start(broker.Withhold(func(resource, name string) bool {
				return (resource == "clusterpools" || resource == "clusterinstances") && strings.HasPrefix(name, hidden)
			}, told), reservationsWait(underway, arrive))
		}
		w.twoWarmPools()
		w.lease(job, bySelector)
		for range 2 {
			select {
			case <-underway:
			case <-time.After(broker.Patience):
				t.Fatal("two processes were to reserve a spare, and not both have")
			}
		}
		letArrive()
		w.bound(job)
		w.rest(time.Second)
		tell()
		w.eventually("rest", w.settled)
		w.end()
	})
}

// reservationsWait tells of the first reservation of a process and lets none arrive before time.
func reservationsWait(underway chan<- struct{}, arrive <-chan struct{}) wrapper {
	tell, reserves := sync.OnceFunc(func() { underway <- struct{}{} }), writeOf("/clusterleases/", `"instanceRef":`)
	return func(next http.RoundTripper) http.RoundTripper {
		return transport(func(r *http.Request) (*http.Response, error) {
			if reserves(r) {
				tell()
				<-arrive
			}
			return next.RoundTrip(r)
		})
	}
}
