package broker_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const heartbeatTimeout = 2 * time.Minute

func withHeartbeat(s *v1alpha1.ClusterLeaseSpec) { s.HeartbeatTimeout = duration(heartbeatTimeout) }

// renewal comes from a holder whose clock is decades behind.
func renewal(n int) string { return fmt.Sprintf(`{"renewTime":"1999-01-01T00:00:%02dZ"}`, n) }

var heartbeatLost = story[*world]{name: "heartbeat lost",
	prepare: func(w *world) { w.sizedPool(1, 0); w.lease(job, withHeartbeat); w.bound(job) },
	begin:   func(w *world) { w.patchLease(job, renewal(0)) },
	missing: func(ctx context.Context, w *world) string {
		// Each process counts from its own start, so time must pass while it runs.
		if l, err := w.leases.Get(ctx, job, metav1.GetOptions{}); err == nil && !l.Ending() && !w.server.InMemory {
			w.skip(heartbeatTimeout)
			time.Sleep(3 * pause) // the next skip would conflict with the controller's write
		}
		return ended(v1alpha1.ReasonHeartbeatLost, 0)(ctx, w)
	},
}

func TestPendingLeaseLosesItsHeartbeatWithoutEvents(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := auditedWorld(t)
		w.start()
		w.lease(job, func(s *v1alpha1.ClusterLeaseSpec) { s.HeartbeatTimeout = duration(time.Second) })
		w.reason(job, v1alpha1.ReasonHeartbeatLost)
		w.end()
	})
}

func TestHeartbeatOutlastsAnOutageAndCausesNoWrites(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := auditedWorld(t)
		var down, read atomic.Bool
		isRead := func(r *http.Request) bool {
			return r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/clusterleases/"+job)
		}
		w.start(w.intercept(isRead, func() error {
			defer read.Store(true)
			if down.Load() {
				return errors.New("the API server is down")
			}
			return nil
		}))
		heartbeatLost.prepare(w)
		for _, outage := range []time.Duration{heartbeatTimeout, heartbeatTimeout, 0} {
			down.Store(outage > 0)
			read.Store(false)
			w.skip(outage)
			w.eventually("a live read", func(context.Context) string {
				if !read.Load() {
					return "none yet"
				}
				return ""
			})
		}
		w.rest(time.Second)
		if lacks := w.lacksPhase(t.Context(), job, v1alpha1.LeaseBound); lacks != "" {
			t.Fatalf("the holder had no time to renew after the outage: %s", lacks)
		}
		before, err := w.leases.Get(t.Context(), job, metav1.GetOptions{})
		w.succeeds(err)
		for n := range 3 {
			w.patchLease(job, renewal(n))
			w.skip(heartbeatTimeout / 2)
			w.rest(3 * pause)
		}
		after, err := w.leases.Get(t.Context(), job, metav1.GetOptions{})
		if err != nil || !equality.Semantic.DeepEqual(after.Status, before.Status) {
			t.Errorf("renewals caused a status write: %+v, %v", after.Status, err)
		}
		w.end()
	})
}

func TestRenewalThatConflictsWithTheBinding(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := auditedWorld(t)
		reserves, conflicted := writeOf("/clusterleases/", `"instanceRef":`), w.mustHappen("a conflict of the reservation")
		w.start(func(next http.RoundTripper) http.RoundTripper {
			return transport(func(r *http.Request) (*http.Response, error) {
				reservation := reserves(r)
				response, err := next.RoundTrip(r)
				if reservation && err == nil && response.StatusCode == http.StatusConflict {
					conflicted()
				}
				return response, err
			})
		}, w.intercept(reserves, sync.OnceValue(func() error { return w.tryPatchLease(job, renewal(0)) })))
		w.sizedPool(1, 1)
		w.available(1)
		w.lease(job, withHeartbeat)
		w.bound(job)
		w.end()
	})
}

func (m *model) renew(r *rapid.T) {
	_ = m.w.tryPatchLease(m.some(r), renewal(rapid.IntRange(0, 59).Draw(r, "second"))) // see release
}
