package bundle

import (
	"context"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/follow"
)

// withBlockage reports what an unfinished run waits for. It repeats a run whose pod was
// refused until the timeout ends, because nothing replaces a failed bundle.
func (r *Reconciler) withBlockage(ctx context.Context, run *pipelinev1.PipelineRun, facts plan.RunFacts, next plan.RunPlan) (_ plan.RunPlan, err error) {
	now, cause, retry := r.clock.Now(), "", false
	switch {
	case next.Step == plan.RunWait:
		cause, err = r.finder().Blockage(ctx, r.kube, run, now)
	case facts.State == plan.RunFailed && ownedByABundle(metav1.GetControllerOf(run)) && now.Sub(facts.StartedAt) < facts.Timeout:
		cause, retry, err = r.finder().Refusal(ctx, run, now)
	}
	switch {
	case retry:
		next = plan.RunPlan{Step: plan.RunRetry, Message: "starting another run after " + cause}
	case cause != "":
		next = plan.RunPlan{Reason: v1alpha1.ReasonRunBlocked, Message: cause, After: follow.PollInterval}
	}
	return next, err
}

// reportDenial shows a refused finalizer patch or deletion. A Ready or failed bundle keeps its condition.
func (r *Reconciler) reportDenial(ctx context.Context, cached *v1alpha1.CRCBundle, denied error) error {
	b, message := cached.DeepCopy(), denial.Message(denied, cached.Status.Conditions)
	switch {
	case b.DeletionTimestamp != nil:
		b.MarkDeleting(message)
	case !b.IsReady() && !b.IsFailed():
		b.MarkWaiting(v1alpha1.ReasonRequestRefused, message)
	}
	return r.writeStatus(ctx, cached, b)
}
