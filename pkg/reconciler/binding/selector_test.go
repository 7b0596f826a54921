package binding

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/cache"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func selectAll(l *v1alpha1.ClusterLease) {
	l.Spec.PoolRef, l.Spec.PoolSelector = v1alpha1.PoolReference{}, &v1alpha1.PoolSelector{}
}

func (w *world) reconcile(key string) {
	w.t.Helper()
	if err := w.Reconcile(w.t.Context(), key); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) stored(name string) *v1alpha1.ClusterLease {
	w.t.Helper()
	l, err := w.client.GuestclusterV1alpha1().ClusterLeases("ci").Get(w.t.Context(), name, metav1.GetOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	return l
}

func TestASpareCostsASelectorNoFurtherWrite(t *testing.T) {
	w := newWorld(t, true, selectAll)
	if err := w.Leases.Delete(w.second); err != nil {
		t.Fatal(err)
	}
	var enqueued []string
	w.EnqueueAfter = func(key types.NamespacedName, _ time.Duration) { enqueued = append(enqueued, key.String()) }
	w.reconcile(placementKey("ci").String())
	if !slices.Equal(enqueued, []string{"ci/pool"}) || len(w.client.Actions()) > 0 {
		t.Fatalf("the placement enqueued %v and sent %v", enqueued, w.client.Actions())
	}
	w.reconcile("ci/pool")
	if writes := len(w.client.Actions()); writes != 2 || w.claimedBy() != "first" || w.stored("first").PoolKey() != "ci/pool" {
		t.Errorf("%d requests, claimed by %q, status %+v", writes, w.claimedBy(), w.stored("first").Status)
	}
}

// The cache shows a lease under its pool only after the reservation's event.
func TestAnUnseenReservationCountsToTheNamespacesLimit(t *testing.T) {
	w := newWorld(t, true, selectAll)
	pool, _ := w.Pools.ClusterPools("ci").Get("pool")
	pool.Spec.Lease = &v1alpha1.LeasePolicy{MaxPerNamespace: 1}
	w.client.PrependReactor("update", "clusterleases", func(a clienttesting.Action) (bool, runtime.Object, error) {
		a.(clienttesting.UpdateAction).GetObject().(*v1alpha1.ClusterLease).ResourceVersion = "2"
		return false, nil, nil
	})
	w.reconcile("ci/pool")
	if got := w.stored("second").Status.BoundReason(); w.claimedBy() != "first" || got != v1alpha1.ReasonNamespaceAtLimit {
		t.Errorf("claimed by %q; the other lease has reason %s", w.claimedBy(), got)
	}
}

func TestNoMatchIsConfirmedLive(t *testing.T) {
	w := newWorld(t, false, selectAll)
	w.reconcile("ci/")
	if got := w.stored("first").Status.BoundReason(); got != "" {
		t.Errorf("a pool that the cache lacks gives reason %s", got)
	}
	if err := w.client.GuestclusterV1alpha1().ClusterPools("ci").Delete(t.Context(), "pool", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.reconcile("ci/")
	if got := w.stored("first").Status.BoundReason(); got != v1alpha1.ReasonNoMatchingPool {
		t.Errorf("no pool gives reason %q", got)
	}
}

func TestALeaseStaysWithAPoolForAMoment(t *testing.T) {
	w := newWorld(t, true, func(l *v1alpha1.ClusterLease) {
		selectAll(l)
		l.MarkPool("other")
		l.MarkWaiting(v1alpha1.ReasonWaitingForCapacity, "", 1, metav1.NewTime(noon))
	})
	w.Instances = cache.NewIndexer(cache.MetaNamespaceKeyFunc, w.Instances.GetIndexers())
	for _, want := range []string{"other", "pool"} {
		w.reconcile("ci/")
		if got := w.stored("first").PoolName(); got != want {
			t.Errorf("the lease waits for pool %s, want %s", got, want)
		}
		w.Clock.(*clocktesting.FakeClock).Step(2 * time.Second)
	}
}
