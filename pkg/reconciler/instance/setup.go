package instance

import (
	"cmp"
	"context"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/runs"
)

// setUp drives the run of template.setup. Health checks are suspended, because
// a setup may restart the API server or nodes. Only a later probe sets Ready.
func (r *Reconciler) setUp(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	r.prober.Forget(keyOf(i))
	status := *i.Status.SetupRun
	facts := plan.RunFacts{Name: status.Name, Attempt: status.Attempt, Timeout: runs.SetupTimeout(i.Spec.Template.Setup)}
	if status.StartedAt != nil {
		facts.StartedAt = status.StartedAt.Time
	}
	if status.UID == "" {
		return 0, r.startSetup(ctx, i, facts)
	}
	run, failure, err := r.observeRun(ctx, i, &status, &facts)
	if err != nil {
		return 0, err
	}
	next := plan.SetupRun(facts, r.clock.Now())
	switch next.Step {
	case plan.RunAccept:
		i.MarkSetupSucceeded()
	case plan.RunRetry:
		attempt := status.Attempt + 1
		i.MarkSetup(v1alpha1.RunStatus{Name: i.SetupRunName(attempt), Attempt: attempt, StartedAt: status.StartedAt}, next.Reason, next.Message)
	case plan.RunFail:
		failure.Message = cmp.Or(next.Message, failure.Message)
		if next.Reason == v1alpha1.ReasonSetupTimeout && i.Status.ReadyReason() == v1alpha1.ReasonRunBlocked {
			failure.Message = readyMessage(i) + "; " + failure.Message
		}
		r.markFailed(i, next.Reason, failure)
	case plan.RunWait:
		cause, err := r.finder(i).Blockage(ctx, r.kube, run, r.clock.Now())
		if err != nil {
			return 0, err
		}
		if cause != "" {
			next.Reason, next.Message = v1alpha1.ReasonRunBlocked, cause
		}
		i.MarkSetup(status, next.Reason, next.Message)
		return min(next.After, follow.PollInterval), r.repairSometimes(ctx, i)
	}
	return 0, nil
}

func (r *Reconciler) startSetup(ctx context.Context, i *v1alpha1.ClusterInstance, facts plan.RunFacts) error {
	now := r.clock.Now()
	if now.Sub(facts.StartedAt) >= facts.Timeout {
		r.markFailed(i, v1alpha1.ReasonSetupTimeout, v1alpha1.FailureStatus{
			Message: "template.setup.timeout ended before the run could start: " + cmp.Or(plan.InstanceBlockage(i, nil), readyMessage(i))})
		return nil
	}
	if err := r.authorise(ctx, i); err != nil {
		return err
	}
	pipeline, err := r.setupPipeline(ctx, i)
	if err != nil {
		return err
	}
	want, err := runs.BuildSetup(runs.Input{Instance: i, Pipeline: pipeline, Attempt: facts.Attempt, Timeout: plan.TimeLeft(facts.StartedAt, now, facts.Timeout)})
	if err != nil {
		return err
	}
	status := *i.Status.SetupRun
	if status.UID, err = r.createRun(ctx, i, want); err != nil {
		return err
	}
	i.MarkSetup(status, v1alpha1.ReasonSetupRunning, "PipelineRun "+status.Name+" is waiting for Tekton")
	return nil
}

func (r *Reconciler) setupPipeline(ctx context.Context, i *v1alpha1.ClusterInstance) (*pipelinev1.Pipeline, error) {
	pipeline, problem, err := r.catalog.Setup(ctx, i.Namespace, i.Spec.Template.Setup)
	if problem != "" {
		return nil, &provider.WaitError{Reason: v1alpha1.ReasonInvalidTemplate, Message: problem, Denied: true, After: provider.RetryInterval}
	}
	return pipeline, err
}
