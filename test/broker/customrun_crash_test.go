package broker_test

import (
	"cmp"
	"context"
	"fmt"
	"testing"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline/v1beta1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/binding"
	"opdev.io/guestcluster/pkg/reconciler/customrun"
	"opdev.io/guestcluster/pkg/reconciler/instance"
	"opdev.io/guestcluster/pkg/reconciler/lease"
	"opdev.io/guestcluster/pkg/reconciler/pool"
	"opdev.io/guestcluster/test/internal/broker"
)

// startOnly starts some of the controllers.
func (w *world) startOnly(controllers ...injection.ControllerConstructor) *broker.Set {
	w.t.Helper()
	return w.startSet(broker.SetOptions{Namespace: w.namespace, Controllers: controllers})
}

// boundUnknown is an acquire whose lease is bound and who does not know it.
func (w *world) boundUnknown(owner *v1alpha1.HolderReference) (*v1alpha1.ClusterLease, *v1alpha1.ClusterInstance) {
	w.t.Helper()
	w.pool(size(1, 1))
	set := w.startOnly(customrun.NewController)
	w.acquire(job, owner, nil, nil)
	broker.Await(w.t, w.customRuns(), job, func(run *v1beta1.CustomRun, _ bool) string {
		if len(run.Status.ExtraFields.Raw) == 0 {
			return "it follows no lease"
		}
		return ""
	})
	set.Stop()
	defer w.startOnly(pool.NewController, instance.NewController, lease.NewController, binding.NewController).Stop()
	return w.bound(leaseOf(owner))
}

// TestCustomRunCancelledWhileBound: nobody was told of the cluster, so nobody
// else will give it back before the PipelineRun ends.
func TestCustomRunCancelledWhileBound(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		lease, instance := w.boundUnknown(w.holder("build"))
		w.cancelRun(job)
		w.start()
		t.Cleanup(w.giveBack)
		run := w.ran(job, corev1.ConditionFalse, v1alpha1.ReasonCustomRunCancelled)
		if len(run.Status.Results) > 0 {
			t.Errorf("results %v", run.Status.Results)
		}
		w.reason(lease.Name, v1alpha1.ReasonReleased)
		w.destroyed(instance)
	})
}

// holderWorld has a PipelineRun that owns the CustomRuns.
type holderWorld struct {
	*world
	owner *v1alpha1.HolderReference
}

func newHolderWorld(t *testing.T) holderWorld {
	w := newWorld(t, nil)
	return holderWorld{w, w.holder("build")}
}

func runEnded(status corev1.ConditionStatus, reason v1alpha1.Reason, phase v1alpha1.LeasePhase) func(context.Context, holderWorld) string {
	return func(ctx context.Context, w holderWorld) string {
		return cmp.Or(w.lacksRun(ctx, status, reason), w.lacksLease(ctx, w.owner, phase))
	}
}

var customRunStories = []story[holderWorld]{
	{
		name:    "CustomRun acquire",
		prepare: func(w holderWorld) { w.pool(size(1, 1)); w.available(1) },
		begin:   func(w holderWorld) { w.acquire(job, w.owner, nil, nil) },
		missing: runEnded(corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded, v1alpha1.LeaseBound),
	},
	{
		name:    "CustomRun unknown pool",
		begin:   func(w holderWorld) { w.acquire(job, w.owner, nil, nil) },
		missing: runEnded(corev1.ConditionFalse, v1alpha1.ReasonPoolNotFound, ""),
	},
	{
		name: "CustomRun cancel while waiting", unsettled: true,
		prepare: func(w holderWorld) {
			w.tekton.Script(always(broker.Act{Hang: true}))
			w.pool(size(1, 0))
			w.acquire(job, w.owner, nil, nil)
			w.ran(job, corev1.ConditionUnknown, v1alpha1.ReasonWaitingForCapacity)
		},
		begin:   func(w holderWorld) { w.cancelRun(job) },
		missing: runEnded(corev1.ConditionFalse, v1alpha1.ReasonCustomRunCancelled, ""),
	},
	{
		name:    "CustomRun cancel while bound",
		begin:   func(w holderWorld) { w.boundUnknown(w.owner); w.cancelRun(job) },
		missing: runEnded(corev1.ConditionFalse, v1alpha1.ReasonCustomRunCancelled, v1alpha1.LeaseReleased),
	},
	{
		name: "CustomRun release",
		prepare: func(w holderWorld) {
			w.pool(size(1, 0))
			w.lease(leaseOf(w.owner), func(s *v1alpha1.ClusterLeaseSpec) { s.HolderRef = w.owner })
			w.bound(leaseOf(w.owner))
		},
		begin:   func(w holderWorld) { w.customRun(job, releaseKind, w.owner, nil, nil) },
		missing: runEnded(corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded, v1alpha1.LeaseReleased),
	},
}

func (w *world) lacksRun(ctx context.Context, status corev1.ConditionStatus, reason v1alpha1.Reason) string {
	run, err := w.customRuns().Get(ctx, job, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if want := map[bool]int{true: 8}[status == corev1.ConditionTrue && run.Spec.CustomRef.Kind == acquireKind]; len(run.Status.Results) != want {
		return fmt.Sprintf("%d results: %+v", len(run.Status.Results), run.Status)
	}
	return runLacks(run, status, reason)
}

// lacksLease wants the holder's lease in a phase, as the only one, or none.
func (w *world) lacksLease(ctx context.Context, owner *v1alpha1.HolderReference, phase v1alpha1.LeasePhase) string {
	lease, err := w.leases.Get(ctx, leaseOf(owner), metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err) && phase == "":
		return ""
	case err != nil:
		return err.Error()
	case lease.Status.Phase != phase:
		return fmt.Sprintf("the lease is %s, want %q", lease.Status.Phase, phase)
	}
	return ""
}
