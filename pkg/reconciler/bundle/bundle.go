package bundle

import (
	"context"
	"errors"
	"fmt"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	bundlereconciler "opdev.io/guestcluster/pkg/client/injection/reconciler/guestcluster/v1alpha1/crcbundle"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/driver"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
	"opdev.io/guestcluster/pkg/runs"
)

// lostCheck is how often a Ready bundle is looked at: volumes and Secrets are
// not watched.
const lostCheck = 10 * time.Minute

// Reconciler drives one bundle. Effects follow status: what a pass decides is
// written first and acted upon when it is read back.
type Reconciler struct {
	reader
	dynamic dynamic.Interface
	bundles listers.CRCBundleLister
	pools   listers.ClusterPoolLister
	metrics *metrics.Recorder
}

var (
	_ bundlereconciler.Interface = (*Reconciler)(nil)
	_ bundlereconciler.Finalizer = (*Reconciler)(nil)
)

// ReconcileKind implements the generated Interface.
func (r *Reconciler) ReconcileKind(ctx context.Context, b *v1alpha1.CRCBundle) reconciler.Event {
	original := b.DeepCopy()
	after, err := r.advance(ctx, b)
	if err != nil {
		after, err = explain(b, err)
	}
	if writeErr := r.writeStatus(ctx, original, b); writeErr != nil {
		if apierrors.IsConflict(writeErr) {
			return nil // the bundle changed: its event brings us back
		}
		return writeErr
	}
	return kit.Requeue(after, err)
}

// advance does the next thing; the duration says when to look again at the
// latest, zero that an event will tell.
func (r *Reconciler) advance(ctx context.Context, b *v1alpha1.CRCBundle) (time.Duration, error) {
	switch next := plan.NextBundleSettings(b); {
	case next != nil:
		return r.restart(ctx, b, *next)
	case b.IsFailed():
		return r.failed(ctx, b)
	case b.Status.Phase == v1alpha1.BundleReady:
		return r.guard(ctx, b)
	case b.Status.Run == nil:
		return 0, r.begin(ctx, b)
	case b.ReadyReason() == v1alpha1.ReasonBundleExpired:
		resume(b)
		return 0, nil
	case b.Status.Run.UID == "":
		return r.start(ctx, b)
	default:
		return r.prepare(ctx, b)
	}
}

// begin freezes the spec: a run is only made from what can no longer change.
func (r *Reconciler) begin(ctx context.Context, b *v1alpha1.CRCBundle) error {
	if problem := plan.BundleSpecProblem(&b.Spec); problem != "" {
		return &kit.WaitError{Reason: v1alpha1.ReasonInvalidTemplate, Message: problem}
	}
	pipeline, tasks, err := r.clients.Catalog.PrepareBundle(ctx)
	if err == nil {
		err = runs.ValidateBundle(pipeline, tasks)
	}
	if err != nil {
		return err
	}
	b.MarkRun(v1alpha1.RunStatus{Name: b.RunName(0)})
	b.MarkWaiting(v1alpha1.ReasonBundlePreparing, "starting PipelineRun "+b.RunName(0))
	return nil
}

// start follows the run that a person started, or else makes that of the
// current attempt.
func (r *Reconciler) start(ctx context.Context, b *v1alpha1.CRCBundle) (time.Duration, error) {
	if err := kit.Unchanged(ctx, r.clients.Client.GuestclusterV1alpha1().CRCBundles(), b); err != nil {
		return 0, err
	}
	run, err := r.personsRun(ctx, b)
	if err != nil {
		return 0, err
	}
	if run == nil {
		return r.prepare(ctx, b)
	}
	begun := metav1.NewTime(run.Created)
	b.MarkRun(v1alpha1.RunStatus{Name: run.Name, UID: run.UID, Attempt: b.Status.Run.Attempt, StartedAt: &begun})
	b.MarkWaiting(v1alpha1.ReasonBundlePreparing, fmt.Sprintf("PipelineRun %s, started by a user, is running", run.Name))
	return 0, nil
}

func (r *Reconciler) buildRun(ctx context.Context, b *v1alpha1.CRCBundle, timeout time.Duration) (*pipelinev1.PipelineRun, error) {
	pipeline, tasks, err := r.clients.Catalog.PrepareBundle(ctx)
	if err != nil {
		return nil, err
	}
	run, err := runs.BuildBundle(runs.BundleInput{Bundle: b, Pipeline: pipeline, Tasks: tasks, Attempt: b.Status.Run.Attempt, Timeout: timeout})
	if err == nil {
		run.Spec.TaskRunTemplate.PodTemplate.SecurityContext.FSGroup, err = r.clients.FSGroup(run.Namespace)
	}
	return run, err
}

// guard looks after a Ready bundle.
func (r *Reconciler) guard(ctx context.Context, b *v1alpha1.CRCBundle) (time.Duration, error) {
	volume, _, err := r.volume(ctx, b)
	if err != nil {
		return 0, err
	}
	key, _, err := r.key(ctx, b)
	if err != nil {
		return 0, err
	}
	recordSize(b, volume)
	if lost := plan.BundleLost(b, volume, key); lost != "" {
		b.MarkLost(lost, metav1.NewTime(r.clients.Clock.Now()))
		return 0, nil
	}
	after, err := r.dropRuns(ctx, b)
	if after <= 0 || after > lostCheck {
		after = lostCheck
	}
	return after, err
}

// dropRuns deletes the bundle's own ended runs when their time is over; until
// then it says how much is left. A person's run is the person's to delete.
func (r *Reconciler) dropRuns(ctx context.Context, b *v1alpha1.CRCBundle) (time.Duration, error) {
	keep, left := plan.KeepBundleRun(b, r.clients.Clock.Now())
	if keep {
		return left, nil
	}
	own, err := r.clients.Runs.PipelineRuns(guestcluster.BundleNamespace).List(ofBundle(b))
	if err != nil {
		return 0, fmt.Errorf("list PipelineRuns: %w", err)
	}
	for _, run := range own {
		if metav1.IsControlledBy(run, b) {
			err = errors.Join(err, driver.Delete(ctx, r.clients, run))
		}
	}
	return 0, err
}
