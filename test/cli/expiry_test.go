//go:build integration && linux

package cli

import (
	"context"
	"net/http"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const shortRun = "run --pool p --name job --ttl 18s --diagnostics out "

// expectCollections counts the sets of diagnostics in the directory out.
func (w *world) expectCollections(want int) {
	w.t.Helper()
	first, _ := filepath.Glob(filepath.Join(w.dir, "out/summary.txt"))
	later, _ := filepath.Glob(filepath.Join(w.dir, "out/*/summary.txt"))
	if len(first)+len(later) != want {
		w.t.Errorf("got the diagnostics %v and %v, want %d", first, later, want)
	}
}

// advanceServerClock changes the time that the plugin reads from the API server. The controllers keep the true time.
func (w *world) advanceServerClock(by time.Duration) {
	w.inject(func(out http.ResponseWriter, r *http.Request, api http.Handler) {
		out.Header().Set("Date", time.Now().Add(by).UTC().Format(http.TimeFormat))
		api.ServeHTTP(out, r)
	})
}

func TestAHangIsHeldBeforeItsGracePeriod(t *testing.T) {
	w := working(t)
	p := w.plugin(shortRun + `--hold-on-failure 1h --grace-period 1h -- sh -c 'trap "" TERM; read x'`).start()
	w.awaitReason("job", v1alpha1.ReasonHeldOnFailure)
	time.Sleep(time.Until(w.lease("job").Status.BoundTime.Add(19 * time.Second)))
	p.send("\n").exits(125, "saved diagnostics in out", "The command timed out. Lease", "is held until")
	w.expectCollections(1)
	w.awaitReason("job", v1alpha1.ReasonHeldOnFailure)
}

func TestAHangLeavesDiagnosticsIfThePoolRefusesTheHold(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withPool(broker.Act{}, &v1alpha1.LeasePolicy{MaxHeld: new(int32(0))})
	w.run(shortRun+"--hold-on-failure 1h -- cat", 125, "saved diagnostics in out", "allows no holds")
	w.expectCollections(1)
	w.expectNoLiveLease()
}

func TestAHangOnAnExistingLeaseLeavesOnlyDiagnostics(t *testing.T) {
	w := working(t)
	w.run("acquire --pool p --name job --ttl 18s", 0)
	w.run("run --lease job --diagnostics out -- cat", 125, "Expired", "saved diagnostics in out")
	w.expectCollections(1)
}

func TestACommandThatEndsInTimeGetsOneCollection(t *testing.T) {
	w := working(t)
	w.advanceServerClock(45 * time.Minute) // The early collection is due, and the expiry is 15 minutes away.
	p := w.plugin("run --pool p --ttl 1h --diagnostics out --diagnostics-timeout 20m -- head -n 1").start()
	p.prints("Collecting").send("\n").exits(0)
	w.expectCollections(1)
}

func TestAnExtensionDiscardsTheEarlyDiagnosticsAndTheHold(t *testing.T) {
	w := working(t)
	p := w.plugin(shortRun + "--hold-on-failure 1h -- cat").start().prints("Collecting")
	expiry := w.lease("job").Status.ExpiresAt.Time
	w.run("extend job --by 1h", 0)
	time.Sleep(time.Until(expiry))
	w.run("release job", 0)
	p.exits(125, "it was released")
	w.expectCollections(0)
}

// By this machine's clock the lease has an hour left, and by the API server's it is about to expire.
func TestTheExpiryIsMeasuredByTheAPIServersClock(t *testing.T) {
	w := working(t)
	w.advanceServerClock(time.Hour)
	w.run("run --pool p --ttl 1h --hold-on-failure 1h -- cat", 125, "is held until")
}

func TestACancelledCommandIsNotHeldAtTheExpiry(t *testing.T) {
	w := working(t)
	p := w.plugin(shortRun + `--hold-on-failure 1h --grace-period 1h -- sh -c 'trap "" TERM; echo started; read x'`).start()
	p.prints("started").signal(syscall.SIGTERM)
	w.awaitReason("job", v1alpha1.ReasonExpired)
	_ = p.send("\n").Wait()
}

func TestSlowDiagnosticsDoNotCostTheHold(t *testing.T) {
	w := working(t)
	held, end := context.WithCancel(t.Context())
	defer end()
	w.inject(func(out http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodConnect {
			<-held.Done()
		}
		next.ServeHTTP(out, r)
	})
	p := w.plugin(shortRun + "--hold-on-failure 1h --diagnostics-timeout 1h -- false").start()
	w.awaitReason("job", v1alpha1.ReasonHeldOnFailure)
	end()
	p.exits(1, "The command failed. Lease", "is held until")
}
