package broker_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// limits awaits what a lease is told of its pool's limits.
func (w *world) limits(lease, want string) *v1alpha1.ClusterLease {
	w.t.Helper()
	var found *v1alpha1.ClusterLease
	w.eventually("the limits of lease "+lease, func(ctx context.Context) string {
		l, err := w.leases.Get(ctx, lease, metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		text := func(d *v1alpha1.Duration) string {
			if d == nil {
				return "none"
			}
			return d.Duration.Duration.String()
		}
		got := "ttl " + text(l.Status.EffectiveTTL) + ", acquireTimeout " + text(l.Status.EffectiveAcquireTimeout)
		if p := l.Status.EffectivePriority; p != nil {
			got += fmt.Sprintf(", priority %d", *p)
		}
		if l.Status.ExpiresAt != nil {
			got += ", expires after " + l.Status.ExpiresAt.Sub(l.Status.BoundTime.Time).String()
		}
		found = l
		if got != want {
			return "it has " + got + ", want " + want
		}
		return ""
	})
	return found
}

func TestPoolLimitsItsLeases(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.MaxSize, s.WarmSpares, s.Paused = 1, 0, true
			s.Lease = &v1alpha1.LeasePolicy{DefaultTTL: duration(time.Hour), MaxTTL: duration(3 * time.Hour), MaxPending: duration(10 * time.Minute)}
		})
		w.lease("job", func(s *v1alpha1.ClusterLeaseSpec) { s.Priority, s.AcquireTimeout = 5, duration(time.Hour) })
		w.limits("job", "ttl 1h0m0s, acquireTimeout 10m0s, priority 0")
		w.changePool(t, func(s *v1alpha1.ClusterPoolSpec) { s.Lease.MaxPriority = 3 })
		w.limits("job", "ttl 1h0m0s, acquireTimeout 10m0s, priority 3")

		w.changePool(t, func(s *v1alpha1.ClusterPoolSpec) { s.Paused = false })
		w.bound("job")
		const waited = ", acquireTimeout 10m0s, priority 3, expires after "
		w.limits("job", "ttl 1h0m0s"+waited+"1h0m0s")
		extend := func(ttl string) {
			t.Helper()
			if _, err := w.leases.Patch(t.Context(), "job", types.MergePatchType, []byte(`{"spec":{"ttl":"`+ttl+`"}}`), metav1.PatchOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		extend("2h")
		w.limits("job", "ttl 2h0m0s"+waited+"2h0m0s")
		extend("8h")
		w.limits("job", "ttl 3h0m0s"+waited+"3h0m0s")
		w.changePool(t, func(s *v1alpha1.ClusterPoolSpec) { s.Lease = nil })
		w.limits("job", "ttl 8h0m0s"+waited+"8h0m0s")
	})
}

// TestLimitsThatGoLetALeaseLive: the pool's maximum was all that ended it.
func TestLimitsThatGoLetALeaseLive(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.MaxSize, s.WarmSpares, s.Lease = 1, 0, &v1alpha1.LeasePolicy{MaxTTL: duration(time.Hour)}
		})
		w.lease("job", nil)
		w.bound("job")
		w.limits("job", "ttl 1h0m0s, acquireTimeout none, priority 0, expires after 1h0m0s")
		w.changePool(t, func(s *v1alpha1.ClusterPoolSpec) { s.Lease = nil })
		w.limits("job", "ttl none, acquireTimeout none, priority 0")
	})
}

// TestNothingIsClaimedForAHolderThatEndedUnseen: the cache says that it runs.
func TestNothingIsClaimedForAHolderThatEndedUnseen(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		first := w.start()
		w.pool(size(2, 2))
		w.available(2)
		first.Stop()
		ref := w.holder("run")
		blind := broker.NewBlindfold("pipelineruns", 1, broker.Stale)
		defer blind.Release()
		w.start(blind.Wrap)
		t.Cleanup(w.giveBack)
		w.endHolder("run", corev1.ConditionTrue, "Succeeded")
		<-blind.Begun()
		w.lease("ended", func(s *v1alpha1.ClusterLeaseSpec) { s.HolderRef = ref })
		w.lease("other", nil)
		w.bound("other")
		w.rest(2 * time.Second)
		if l, err := w.leases.Get(t.Context(), "ended", metav1.GetOptions{}); err != nil || l.Status.InstanceRef != nil {
			t.Errorf("it got %v (%v)", l.Status.InstanceRef, err)
		}
		w.available(1)
		blind.Release()
		w.reason("ended", v1alpha1.ReasonHolderDone)
	})
}
