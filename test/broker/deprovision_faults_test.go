package broker_test

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// externalPool has one slot, a setup and a deprovision Pipeline.
func (w *world) externalPool(spares int32) {
	w.t.Helper()
	setup, err := server.Parse(broker.HookPipeline(w.namespace, "install"))
	w.succeeds(err)
	w.succeeds(w.server.Apply(w.t.Context(), setup))
	_, err = w.pools.Create(w.t.Context(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: poolName}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: 1, MaxConcurrent: 1, WarmSpares: spares,
		Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline, DeprovisionPipeline: broker.DeprovisionPipeline},
		Template: v1alpha1.ClusterTemplate{
			Exposure: &v1alpha1.Exposure{Type: v1alpha1.ExposureExternal}, Setup: &v1alpha1.SetupPipeline{Pipeline: "install"}},
	}}, metav1.CreateOptions{})
	w.succeeds(err)
}

// failOnce fails the first run of this attempt.
func (w *world) failOnce(attempt string) {
	w.tekton.Script(func(_, current string) broker.Act {
		if current != attempt {
			return broker.Act{}
		}
		attempt = ""
		return broker.Act{Fail: true, ExitCode: 1, Message: "the cloud is down"}
	})
}

var deprovisionRetry = story[*world]{
	name: "deprovision retry",
	prepare: func(w *world) {
		w.failOnce("deprovision-0")
		w.externalPool(0)
		w.lease(job, nil)
		w.bound(job)
	},
	begin: func(w *world) { w.release(job) },
	missing: func(ctx context.Context, w *world) string {
		if i, err := w.instances.Get(ctx, poolName+"-0", metav1.GetOptions{}); err == nil && i.Status.Deprovision != nil && !w.server.InMemory {
			if at := i.Status.Deprovision.NextAttemptTime; at != nil && at.After(w.clock.Now()) {
				w.skip(at.Sub(w.clock.Now()))
			}
		}
		return ended(v1alpha1.ReasonReleased, 0)(ctx, w)
	},
}

// The first instance is deprovisioned after its failure, and the second is set up.
var externalFailure = story[*world]{
	name:    "external failure",
	begin:   func(w *world) { w.failOnce("0"); w.externalPool(1) },
	missing: func(ctx context.Context, w *world) string { return w.lacksTotal(ctx, 1) },
}
