package instance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/runs"
)

func (r *Reconciler) startRun(ctx context.Context, i *v1alpha1.ClusterInstance, want *pipelinev1.PipelineRun, attempt int32) error {
	run, err := provider.Ensure(ctx, r.tekton.TektonV1().PipelineRuns(i.Namespace), i, "PipelineRun", want.Name, provider.IfFresh(ctx, r.client, i, want))
	if err != nil {
		return err
	}
	startedAt := metav1.NewTime(r.clock.Now()) // not the server's time: this clock measures how long it takes
	if last := i.Status.Run; last != nil && last.StartedAt != nil {
		startedAt = *last.StartedAt
	}
	i.MarkRun(v1alpha1.RunStatus{Name: run.Name, UID: run.UID, Attempt: attempt, StartedAt: &startedAt})
	i.MarkProvisioning(v1alpha1.ReasonRunQueued, fmt.Sprintf("PipelineRun %s is waiting for Tekton", run.Name))
	return nil
}

// follow reads the run and does what follows from it.
func (r *Reconciler) follow(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	run, err := r.finder(i).Recorded(ctx, i.Status.Run, i)
	if catalog.NotServed(err) {
		return 0, &provider.WaitError{Reason: v1alpha1.ReasonTektonMissing, Message: catalog.ErrTektonMissing.Error(), After: provider.RetryInterval}
	}
	if err != nil {
		return 0, err
	}
	if run != nil && run.UID != i.Status.Run.UID {
		recorded := *i.Status.Run
		recorded.UID = run.UID
		i.MarkRun(recorded)
		return 0, nil
	}
	facts, taskRuns, err := r.runFacts(ctx, i, run)
	if err != nil {
		return 0, err
	}
	poll, followErr := r.provider(i).Follow(ctx, i) // its error must not delay the end of the run
	next := plan.Run(facts, r.clock.Now())
	if next.Step == plan.RunAccept {
		var interrupted provider.InterruptedError
		if err := r.accept(ctx, i); !errors.As(err, &interrupted) {
			return 0, err
		}
		facts.State, facts.Lost = plan.RunInterrupted, interrupted.Error()
		next = plan.Run(facts, r.clock.Now())
	}
	switch next.Step {
	case plan.RunRetry:
		// The next attempt may be of a newer Pipeline, which needs other rights.
		// A leader that slept must not take them from an attempt of its successor.
		if err := provider.CheckFresh(ctx, r.client, i); err != nil {
			return 0, err
		}
		if err := r.revoke(ctx, i); err != nil {
			return 0, err
		}
		attempt := i.Status.Run.Attempt + 1
		i.MarkRun(v1alpha1.RunStatus{Name: i.RunName(attempt), Attempt: attempt, StartedAt: i.Status.Run.StartedAt})
		i.MarkProvisioning(next.Reason, next.Message)
		return 0, nil
	case plan.RunFail:
		r.failRun(i, run, taskRuns, next)
		return 0, nil
	}
	cause, err := r.runBlockage(ctx, i, run)
	if err != nil {
		return 0, errors.Join(err, r.repairSometimes(ctx, i)) // the run may wait for its Route
	}
	if cause != "" {
		next.Reason, next.Message = v1alpha1.ReasonRunBlocked, cause
	}
	i.MarkProvisioning(next.Reason, next.Message)
	return min(next.After, cmp.Or(poll, follow.PollInterval)), cmp.Or(followErr, r.repairSometimes(ctx, i))
}

func (r *Reconciler) runFacts(ctx context.Context, i *v1alpha1.ClusterInstance, run *pipelinev1.PipelineRun) (plan.RunFacts, []*pipelinev1.TaskRun, error) {
	status := i.Status.Run
	facts := plan.RunFacts{Name: status.Name, Attempt: status.Attempt, Timeout: runs.Timeout(i.Spec.Provisioning), StartedAt: r.clock.Now()}
	if status.StartedAt != nil {
		facts.StartedAt = status.StartedAt.Time
	}
	if run != nil {
		taskRuns, err := r.finder(i).Stand(ctx, run, &facts)
		return facts, taskRuns, err
	}
	secret, err := r.readHandoff(ctx, i)
	facts.HandedOff = err == nil && handoffProblem(i, secret) == ""
	if apierrors.IsNotFound(err) {
		err = nil
	}
	return facts, nil, err
}

func (r *Reconciler) finder(i *v1alpha1.ClusterInstance) follow.Finder {
	return follow.Finder{Client: r.tekton, Lister: r.runs.PipelineRuns(i.Namespace), Namespace: i.Namespace}
}

func (r *Reconciler) failRun(i *v1alpha1.ClusterInstance, run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun, next plan.RunPlan) {
	failure := v1alpha1.FailureStatus{Run: i.Status.Run.Name, Message: next.Message}
	if run != nil && next.Message == "" {
		failure = runs.Failure(run, taskRuns)
		failure.Message = r.withRouteHint(i, failure.Message)
	}
	if next.Reason == v1alpha1.ReasonProvisioningTimeout && i.Status.ReadyReason() == v1alpha1.ReasonRunBlocked {
		failure.Message = readyMessage(i) + "; " + failure.Message
	}
	r.markFailed(i, next.Reason, failure)
}

func (r *Reconciler) markFailed(i *v1alpha1.ClusterInstance, reason v1alpha1.Reason, failure v1alpha1.FailureStatus) {
	failure.Reason, failure.Time = string(reason), metav1.NewTime(r.clock.Now())
	i.MarkFailed(failure)
}

// timeToRetry returns what is left of provisioning.timeout for an instance that is between two attempts.
func (r *Reconciler) timeToRetry(i *v1alpha1.ClusterInstance) (left time.Duration, between bool) {
	run := i.Status.Run
	if run == nil || run.UID != "" || run.StartedAt == nil || i.IsFailed() {
		return 0, false
	}
	return runs.Timeout(i.Spec.Provisioning) - r.clock.Since(run.StartedAt.Time), true
}
