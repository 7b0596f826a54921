package broker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func (w *world) setTTL(lease, ttl string) {
	w.t.Helper()
	if _, err := w.leases.Patch(w.t.Context(), lease, types.MergePatchType, []byte(`{"spec":{"ttl":"`+ttl+`"}}`), metav1.PatchOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

func TestLeaseBeforeItsPoolTimesOut(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.lease("job", nil)
		w.reason("job", v1alpha1.ReasonPoolNotFound)
		time.Sleep(time.Second) // older than maxPending
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.WarmSpares, s.Lease = 0, &v1alpha1.LeasePolicy{MaxPending: duration(time.Second)}
		})
		w.reason("job", v1alpha1.ReasonAcquireTimeout, "not bound within 1s", "PoolNotFound: the pool exists now")
	})
}

func TestAddedTTLNeverShortensALease(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.WarmSpares, s.Lease = 0, &v1alpha1.LeasePolicy{DefaultTTL: duration(4 * time.Hour)}
		})
		w.lease("job", nil)
		before, _ := w.bound("job")
		w.setTTL("job", "1ms")
		after := w.reason("job", v1alpha1.ReasonInstanceBound, "ttl 1ms does not shorten the 4h0m0s")
		if !after.Status.ExpiresAt.Equal(before.Status.ExpiresAt) {
			t.Errorf("expiresAt moved from %s to %s", before.Status.ExpiresAt, after.Status.ExpiresAt)
		}
	})
}

func TestEndedLeaseSaysWhatToDo(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.lease("job", func(s *v1alpha1.ClusterLeaseSpec) { s.AcquireTimeout = duration(time.Millisecond) })
		w.reason("job", v1alpha1.ReasonAcquireTimeout, "cannot be reused: delete it")
		w.setTTL("job", "2h")
		w.eventually("a warning", func(ctx context.Context) string {
			list, err := w.server.Kube.CoreV1().Events(w.namespace).List(ctx, metav1.ListOptions{FieldSelector: "reason=LeaseEnded,type=Warning"})
			if err != nil || len(list.Items) != 1 || !strings.Contains(list.Items[0].Message, "delete it") {
				return fmt.Sprint(list, err)
			}
			return ""
		})
	})
}

func TestLeaseWithoutPoolEndsAfterAnHour(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		first := w.start()
		w.lease("early", nil)
		w.lease("typo", func(s *v1alpha1.ClusterLeaseSpec) { s.PoolRef.Name = "typo" })
		w.lease("patient", func(s *v1alpha1.ClusterLeaseSpec) {
			s.PoolRef.Name, s.AcquireTimeout = "typo", duration(1000*time.Hour)
		})
		for _, name := range []string{"early", "typo", "patient"} {
			w.reason(name, v1alpha1.ReasonPoolNotFound)
		}

		// As after an upgrade, the leases are older than the limit when the controller starts.
		first.Stop()
		time.Sleep(2 * time.Hour)
		w.start()
		t.Cleanup(w.giveBack)
		w.pool(size(1, 0))
		w.phase("early", v1alpha1.LeaseBound)
		w.reason("typo", v1alpha1.ReasonPoolNotFound)

		time.Sleep(time.Hour)
		w.reason("typo", v1alpha1.ReasonAcquireTimeout, "no usable pool for 1h", "no ClusterPool typo")
		w.reason("patient", v1alpha1.ReasonPoolNotFound)
	})
}
