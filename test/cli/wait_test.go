//go:build integration && linux

package cli

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestKubectlWaitsForConditionsOfALeaseWithHeartbeats(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withPool(broker.Act{}, &v1alpha1.LeasePolicy{DefaultTTL: hours(1), MaxTTL: hours(2)})
	_, err := w.leases.Create(t.Context(), &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: "job"}, Spec: v1alpha1.ClusterLeaseSpec{
		PoolRef: v1alpha1.PoolReference{Name: "p"}, HeartbeatTimeout: hours(1),
	}}, metav1.CreateOptions{})
	w.must(err)
	patch := func(body string) {
		t.Helper()
		_, err := w.leases.Patch(t.Context(), "job", types.MergePatchType, []byte(body), metav1.PatchOptions{})
		w.must(err)
	}
	renewals := 0
	renewAndWait := func(condition string) {
		t.Helper()
		renewals++
		patch(fmt.Sprintf(`{"spec":{"renewTime":"2030-01-01T00:00:%02dZ"}}`, renewals))
		w.shell(fmt.Sprintf("kubectl wait clease/job --timeout=%s --for=condition=%s", broker.Patience/2, condition)).start().exits(0)
	}
	renewAndWait("Bound")
	renewAndWait("Ready")

	// The plugin learns from status.observedGeneration that the controller has capped an extension.
	w.run("extend job --ttl 3h", 0, "caps the ttl at 2h")
	renewAndWait("Bound")

	stored := w.lease("job") // earlier releases stored a generation in each condition
	stored.Status.ObservedGeneration = stored.Generation
	for n := range stored.Status.Conditions {
		stored.Status.Conditions[n].ObservedGeneration = stored.Generation
	}
	_, err = w.leases.UpdateStatus(t.Context(), stored, metav1.UpdateOptions{})
	w.must(err)
	renewAndWait("Ready")

	patch(`{"spec":{"release":true}}`)
	renewAndWait("Bound=false")
	renewAndWait("Ready=false")
}
