package faults_test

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

var holdGranted = scenario{name: "hold",
	prepare: func(w *world) { w.pool(1, 0); w.leaseWithHold(job) },
	begin:   func(w *world) { w.failHolder("ci-" + job) },
	missing: func(ctx context.Context, w *world) string {
		return w.lacksReason(ctx, job, v1alpha1.ReasonHeldOnFailure)
	},
}

var holdExpiry = scenario{name: "hold expiry",
	prepare: func(w *world) {
		holdGranted.prepare(w)
		holdGranted.begin(w)
		w.awaitReason(job, v1alpha1.ReasonHeldOnFailure)
	},
	begin:   func(w *world) { w.removeHolder("ci-" + job); w.skip(holdFor) },
	missing: ended(v1alpha1.ReasonHoldExpired, 0),
}

func TestHoldOutlastsHolderTTLAndRestart(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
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
	w.end(briefly)
}

// Two controllers decide on three failures while the first hold is granted but not yet written.
func TestMaxHeldWithSimultaneousFailures(t *testing.T) {
	t.Parallel()
	w, names := newWorld(t), []string{"a", "b", "c"}
	slow := w.intercept(writeOf("/clusterleases/", `"reason":"HeldOnFailure"`), func() error { time.Sleep(2 * time.Second); return nil })
	w.start(slow)
	w.pool(4, 0)
	for _, name := range append(names, job) {
		w.leaseWithHold(name)
	}
	w.recorder.TwoAtOnce()
	w.start(slow)
	for _, name := range names {
		w.failHolder("ci-" + name)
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
	w.awaitReason(job, v1alpha1.ReasonHeldOnFailure)
	w.end(briefly)
}

func (m *model) holderFails(r *rapid.T) {
	name := m.some(r)
	if holder := m.held[name]; holder != "" {
		m.w.failHolder(holder)
		return
	}
	_ = m.w.tryPatchLease(name, `{"holderFailed":true}`) // see release
}

func (w *world) leaseWithHold(name string) {
	w.t.Helper()
	w.lease(name, func(s *v1alpha1.ClusterLeaseSpec) {
		s.HolderRef, s.TTL, s.HoldOnFailure = w.holder("ci-"+name), apiDuration(ttl), apiDuration(holdFor)
	})
	w.bound(name)
}

func (w *world) failHolder(name string) {
	w.t.Helper()
	runs := w.server.Tekton.TektonV1().PipelineRuns(w.namespace)
	run, err := runs.Get(w.t.Context(), name, metav1.GetOptions{})
	w.must(err)
	broker.SetRun(run, corev1.ConditionFalse, "Failed", "a task failed")
	_, err = runs.UpdateStatus(w.t.Context(), run, metav1.UpdateOptions{})
	w.must(err)
}

func (w *world) tryPatchLease(name, spec string) error {
	_, err := w.leases.Patch(w.t.Context(), name, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{})
	return err
}

func (w *world) patchLease(name, spec string) {
	w.t.Helper()
	w.must(w.tryPatchLease(name, spec))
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

func (w *world) awaitReason(name string, reason v1alpha1.Reason) {
	w.t.Helper()
	w.eventually(string(reason), func(ctx context.Context) string { return w.lacksReason(ctx, name, reason) })
}

func apiDuration(d time.Duration) *v1alpha1.Duration {
	return &v1alpha1.Duration{Duration: metav1.Duration{Duration: d}}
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
