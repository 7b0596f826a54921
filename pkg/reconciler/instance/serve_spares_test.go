package instance

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

// One of 20 pools of 500 spares.
func TestSparesOfALargeInstallationTakeTurns(t *testing.T) {
	const pools, size = 20, 500
	informer := cache.NewSharedIndexInformer(&cache.ListWatch{}, &v1alpha1.ClusterInstance{}, 0, cache.Indexers{})
	if err := index.Instances(informer); err != nil {
		t.Fatal(err)
	}
	var spares []*v1alpha1.ClusterInstance
	for n := range int32(size) {
		i := provisioning()
		i.Name, i.Spec.PoolRef = v1alpha1.InstanceName("p", n), &v1alpha1.OwnerPool{Name: "p", UID: "p"}
		i.MarkProvisioned("")
		i.MarkReachable(metav1.NewTime(worldNow.Add(time.Duration(n) * time.Second)))
		if err := informer.GetIndexer().Add(i); err != nil {
			t.Fatal(err)
		}
		spares = append(spares, i)
	}
	w := newWorld(t, []runtime.Object{spares[0]}, nil)
	w.clock, w.turns.Found = clocktesting.NewFakeClock(worldNow), informer.GetIndexer()
	w.prober = oneResult{of: probed(spares[0]), result: probe.Result{At: worldNow, Guests: pools * size}}
	var perSecond float64
	for n, i := range spares {
		pause := w.probe(i, plan.GuestPlan{})
		if n < 10 && pause != time.Minute {
			t.Errorf("spare %d is probed every %s, although it is leased soon", n, pause)
		}
		perSecond += pools / pause.Seconds()
	}
	if perSecond > 30 {
		t.Errorf("%.0f probes per second, want at most 30", perSecond)
	}
	if repairs := pools * size / w.repairPause(spares[0]).Seconds(); repairs > 20 {
		t.Errorf("%.0f looks at Services per second, want at most 20", repairs)
	}
}
