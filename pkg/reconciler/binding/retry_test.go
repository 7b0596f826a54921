package binding

import (
	"errors"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clienttesting "k8s.io/client-go/testing"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestConflictsWithAnOutdatedCacheBackOff(t *testing.T) {
	renewed := func(l *v1alpha1.ClusterLease) {
		l.Spec.HeartbeatTimeout = &v1alpha1.Duration{Duration: metav1.Duration{Duration: 2 * time.Hour}}
	}
	for name, change := range map[string]func(*v1alpha1.ClusterLease){
		"a lease with a selector":  selectAll,
		"a lease with a heartbeat": renewed,
		"a lease with both":        func(l *v1alpha1.ClusterLease) { selectAll(l); renewed(l) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, true, change)
			if err := w.Leases.Delete(w.second); err != nil {
				t.Fatal(err)
			}
			w.reconcile(placementKey("ci").String())
			w.client.PrependReactor("update", "clusterleases", func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, nil, apierrors.NewConflict(v1alpha1.Resource("clusterleases"), "first", errors.New("modified"))
			})
			nextPass := func() time.Duration {
				next := time.Hour
				w.EnqueueAfter = func(_ types.NamespacedName, after time.Duration) { next = min(next, after) }
				w.reconcile("ci/pool")
				w.Clock.(*clocktesting.FakeClock).Step(next)
				return next
			}
			for pass, want := range []time.Duration{200, 200, 400, 800, 1600, 3200, 5000, 5000} {
				if got := nextPass(); got != want*time.Millisecond {
					t.Fatalf("pass %d is repeated after %s, want %s", pass+1, got, want*time.Millisecond)
				}
			}
			w.first.ResourceVersion = "2"
			if got := nextPass(); got != 200*time.Millisecond {
				t.Errorf("a conflict with a newer version is repeated after %s, want 200ms", got)
			}
		})
	}
}
