//go:build integration && linux

package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func isCreate(r *http.Request) bool {
	return r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/clusterleases")
}

func TestLostResponsesAndBrokenWatches(t *testing.T) {
	w := working(t)
	var creates, patches atomic.Int32
	w.inject(func(out http.ResponseWriter, r *http.Request, api http.Handler) {
		switch {
		case isCreate(r) && creates.Add(1) == 1, r.Method == http.MethodPatch && patches.Add(1) == 1:
			api.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		case isCreate(r) && creates.Load() == 2: // as a starting API server does
			out.WriteHeader(http.StatusForbidden)
		case r.URL.Query().Has("watch"):
			out.WriteHeader(http.StatusGone)
		default:
			api.ServeHTTP(out, r)
		}
	})
	w.run("run --pool p -- true", 0, "warning: create lease", "Released lease")
	if leases := w.allLeases(); len(leases) != 1 || !leases[0].Spec.Release {
		t.Errorf("want one released lease, got %+v", leases)
	}
}

func TestInterruptDuringTheCreateReleases(t *testing.T) {
	w := working(t)
	started := make(chan *process, 1)
	w.inject(func(out http.ResponseWriter, r *http.Request, api http.Handler) {
		if isCreate(r) {
			(<-started).signal(syscall.SIGINT)
		}
		api.ServeHTTP(out, r)
	})
	p := w.plugin("acquire --pool p").start()
	started <- p
	p.exits(130, "Released lease")
	w.expectNoLiveLease()
}

func TestReleaseDuringAnOutage(t *testing.T) {
	w := working(t)
	p := w.plugin("run --pool p" + untilInput).start().prints("started")
	end := w.outage()
	p.send("4\n").prints("warning: release lease")
	w.run("run --pool p -- true", 125, "connect to")
	end()
	p.exits(4, "Released lease")
	w.expectNoLiveLease()

	p = w.plugin("run --pool p" + untilInput).start().prints("started")
	w.outage()
	p.send("0\n").prints("warning: release lease").signal(syscall.SIGINT).exits(0, "after 4m without a heartbeat")
}

func TestLostLeaseStopsTheCommand(t *testing.T) {
	w := working(t)
	p := w.plugin("run --pool p --name lost" + untilInput).start().prints("started")
	instances := shared.Guest.GuestclusterV1alpha1().ClusterInstances(w.namespace)
	w.must(instances.Delete(t.Context(), w.lease("lost").Status.InstanceRef.Name, metav1.DeleteOptions{}))
	p.exits(125, "InstanceLost", "the command was stopped")

	p = w.plugin("run --pool p --name reused" + untilInput).start().prints("started")
	end, old := w.outage(), w.lease("reused")
	w.must(w.leases.Delete(t.Context(), old.Name, metav1.DeleteOptions{}))
	broker.Gone(t, w.leases, old)
	_, err := w.leases.Create(t.Context(), &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: old.Name}, Spec: old.Spec}, metav1.CreateOptions{})
	w.must(err)
	end()
	if p.exits(125, "was deleted"); !w.lease(old.Name).Wanted() || strings.Contains(p.output(), "warning: release") {
		t.Errorf("run acted on another lease of the same name:\n%s", p.output())
	}
}

func TestHeartbeats(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	awaitRenewal := func() {
		before := w.lease("job").Spec.RenewTime
		broker.Await(t, w.leases, "job", func(l *v1alpha1.ClusterLease, _ bool) string {
			return unless(before.Before(l.Spec.RenewTime), "no heartbeat")
		})
	}
	// Without a controller, the lease waits and cannot time out.
	p := w.plugin(`run --pool p --name job --heartbeat-timeout 10s -- true`).start().prints("Created lease")
	awaitRenewal()
	end := w.outage()
	p.prints("warning: renew lease")
	end()
	awaitRenewal()
	p.signal(syscall.SIGTERM).exits(143)
}

func TestKilledRunLosesItsLease(t *testing.T) {
	w := working(t)
	const run = "run --pool p --heartbeat-timeout 10s --hold-on-failure 1h"
	alive := w.plugin(run + untilInput).start().prints("started")
	w.plugin(run + ` --name killed -- sh -c 'trap "echo orphaned; exit" TERM; echo started; while sleep 0.1; do :; done'`).
		start().prints("started").signal(syscall.SIGKILL).prints("orphaned").exits(-1)
	w.awaitReason("killed", v1alpha1.ReasonHeartbeatLost)
	alive.send("0\n").exits(0, "Released lease")
}
