package metrics

import (
	"maps"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestUsageAddsUpLeasedAndIdleTime(t *testing.T) {
	clock, leading := clocktesting.NewFakeClock(time.Unix(1e9, 0)), true
	u := newUsage(clock, func(types.NamespacedName) bool { return leading })
	idle, leased := series{"ns", "p", ""}, series{"ns", "p", "ci"}
	after := func(d time.Duration, what string, want map[series]float64) {
		t.Helper()
		clock.Step(d)
		if got := u.collect(); !maps.Equal(got, want) {
			t.Fatalf("%s: %v, want %v", what, got, want)
		}
	}
	a := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "p-0"}}
	a.Spec.PoolRef = &v1alpha1.OwnerPool{Name: "p", UID: "uid"}
	u.OnAdd(a, false)
	after(time.Minute, "provisioning", nil)

	a.MarkProvisioned("")
	a.MarkReachable(metav1.Time{})
	b, standalone := a.DeepCopy(), a.DeepCopy()
	b.Name, standalone.Name, standalone.Spec.PoolRef = "p-1", "mine", nil
	u.OnUpdate(nil, a)
	u.OnAdd(b, false)
	u.OnAdd(standalone, false)
	after(10*time.Second, "a new series", map[series]float64{idle: 0})
	after(10*time.Second, "two spares", map[series]float64{idle: 40})

	a.Spec.ClaimRef = &v1alpha1.ClaimReference{LeaseNamespace: "ci"}
	u.OnUpdate(nil, a)
	clock.Step(3 * time.Second)
	a.DeletionTimestamp = &metav1.Time{}
	u.OnUpdate(nil, a)
	after(7*time.Second, "a lease between two scrapes", map[series]float64{idle: 50, leased: 0})
	leading = false
	after(time.Minute, "another replica leads", map[series]float64{idle: 50, leased: 3})
	leading = true
	after(-time.Minute, "the clock is set back", map[series]float64{idle: 50, leased: 3})

	u.OnDelete(cache.DeletedFinalStateUnknown{Key: "ns/p-1", Obj: b})
	after(time.Minute, "a missed deletion", map[series]float64{idle: 50, leased: 3})
	after(usageRetention, "unused series", nil)
}
