package broker_test

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const holdFor = 2 * ttl

var holdGranted = story[*world]{name: "hold",
	prepare: func(w *world) { w.sizedPool(1, 0); w.leaseWithHold(job) },
	begin:   func(w *world) { w.endHolder("ci-"+job, corev1.ConditionFalse, "Failed") },
	missing: func(ctx context.Context, w *world) string {
		return w.lacksReason(ctx, job, v1alpha1.ReasonHeldOnFailure)
	},
}

var holdExpiry = story[*world]{name: "hold expiry",
	prepare: func(w *world) {
		holdGranted.prepare(w)
		holdGranted.begin(w)
		w.reason(job, v1alpha1.ReasonHeldOnFailure)
	},
	begin:   func(w *world) { w.removeHolder("ci-" + job); w.skip(holdFor) },
	missing: ended(v1alpha1.ReasonHoldExpired, 0),
}

func TestHoldOutlastsHolderTTLAndRestart(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := auditedWorld(t)
		first := w.start()
		holdExpiry.prepare(w)
		first.Stop()
		w.removeHolder("ci-" + job)
		w.skip(ttl + time.Minute)
		w.start()
		w.patchLease(job, `{"holdOnFailure":"9h"}`)
		w.eventually("the new controller to extend the hold", func(ctx context.Context) string {
			if l, err := w.leases.Get(ctx, job, metav1.GetOptions{}); err != nil || !l.Held() || l.Status.ObservedGeneration != l.Generation {
				return fmt.Sprint(l.Status.BoundMessage(), err)
			}
			return ""
		})
		w.end()
	})
}

// Two controllers decide on three failures while the first hold is granted but not yet written.
func TestMaxHeldWithSimultaneousFailures(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, names := auditedWorld(t), []string{"a", "b", "c"}
		slow := w.intercept(writeOf("/clusterleases/", `"reason":"HeldOnFailure"`), func() error { time.Sleep(2 * time.Second); return nil })
		w.start(slow)
		w.sizedPool(4, 0)
		for _, name := range append(names, job) {
			w.leaseWithHold(name)
		}
		w.recorder.TwoAtOnce()
		w.start(slow)
		for _, name := range names {
			w.endHolder("ci-"+name, corev1.ConditionFalse, "Failed")
		}
		var held []string
		for _, name := range names {
			l := broker.Await(t, w.leases, name, func(l *v1alpha1.ClusterLease, found bool) string {
				if found && (l.Held() || (l.Ended() && strings.Contains(l.Status.BoundMessage(), "lease.maxHeld of 1"))) {
					return ""
				}
				return "neither held nor refused"
			})
			if l.Held() {
				held = append(held, name)
			}
		}
		if len(held) != 1 {
			t.Fatalf("leases %v are held, maxHeld is 1", held)
		}
		w.release(held[0])
		w.patchLease(job, `{"holderFailed":true}`)
		w.reason(job, v1alpha1.ReasonHeldOnFailure)
		w.end()
	})
}

func (m *model) holderFails(r *rapid.T) {
	name := m.some(r)
	if holder := m.held[name]; holder != "" {
		m.w.endHolder(holder, corev1.ConditionFalse, "Failed")
		return
	}
	_ = m.w.tryPatchLease(name, `{"holderFailed":true}`) // see release
}

func (w *world) leaseWithHold(name string) {
	w.t.Helper()
	w.lease(name, func(s *v1alpha1.ClusterLeaseSpec) {
		s.HolderRef, s.TTL, s.HoldOnFailure = w.holder("ci-"+name), duration(ttl), duration(holdFor)
	})
	w.bound(name)
}

func (w *world) tryPatchLease(name, spec string) error {
	_, err := w.leases.Patch(w.t.Context(), name, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{})
	return err
}

func (w *world) patchLease(name, spec string) {
	w.t.Helper()
	w.succeeds(w.tryPatchLease(name, spec))
}

func (w *world) lacksReason(ctx context.Context, name string, reason v1alpha1.Reason) string {
	l, err := w.leases.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if got := l.Status.BoundReason(); got != reason {
		return fmt.Sprintf("lease %s has reason %s", name, cmp.Or(got, "none"))
	}
	return ""
}

// intercept calls before for each matching request, which fails if that returns an error.
// The test fails if no request matches.
func (w *world) intercept(matches func(*http.Request) bool, before func() error) wrapper {
	fired := w.mustHappen("a request that the interceptor matches")
	return func(next http.RoundTripper) http.RoundTripper {
		return transport(func(r *http.Request) (*http.Response, error) {
			if matches(r) {
				fired()
				if err := before(); err != nil {
					return nil, err
				}
			}
			return next.RoundTrip(r)
		})
	}
}
