package instance

import (
	"cmp"
	"context"
	"errors"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/driver"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/runs"
)

// clients returns the reconciler's clients as the kit and the driver take them.
func (r *Reconciler) clients() kit.Clients {
	return kit.Clients{
		Client: r.client, Kube: r.kube, Tekton: r.tekton, Namespaces: r.namespaces, Runs: r.runs, Warnings: r.warnings,
		Catalog: r.catalog, Access: r.access, Clock: r.clock,
	}
}

// job describes the provisioning runs of an instance. Its other runs are variants of that.
func (r *Reconciler) job(ctx context.Context, i *v1alpha1.ClusterInstance) driver.Job {
	job := driver.Job{
		Owner: kit.InstanceOwner(ctx, r.client, i), Namespace: i.Namespace, Name: i.RunName,
		Timeout: runs.Timeout(i.Spec.Provisioning), SharedTimeout: true, Decide: plan.Run, Diagnose: runs.Diagnose,
	}
	for _, c := range i.Status.Conditions {
		if (c.Type == v1alpha1.ConditionReady && job.Reported.Type == "") || (c.Type == v1alpha1.ConditionProvisioningAllowed && c.Status == metav1.ConditionFalse) {
			job.Reported = c
		}
	}
	return job
}

// provision drives the provisioning run.
func (r *Reconciler) provision(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	status := *cmp.Or(i.Status.Run, &v1alpha1.RunStatus{Name: i.RunName(0)})
	var poll time.Duration
	var followErr error // it must not delay the end of the run
	job := r.job(ctx, i)
	job.Build = func(timeout time.Duration) (*pipelinev1.PipelineRun, error) {
		return r.prepare(ctx, i, status.Attempt, timeout)
	}
	job.Inspect = func(a *driver.Attempt) error {
		poll, followErr = r.provider(i).Follow(ctx, i)
		disrupted, ok := errors.AsType[provider.InterruptedError](followErr)
		if ok {
			a.State, a.Disruption, followErr = plan.RunInterrupted, disrupted.Error(), nil
			return nil
		}
		return r.tryAccept(ctx, i, a)
	}
	job.Diagnose = func(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) v1alpha1.FailureStatus {
		failure := runs.Failure(run, taskRuns)
		failure.Message = r.withRouteHint(i, failure.Message)
		return failure
	}
	next, err := r.drive(ctx, i, job, status)
	following := next.Step == plan.RunWait && next.Run != nil && next.Run.UID == status.UID && !next.Run.IsDone()
	if following && err == nil && next.Reason != v1alpha1.ReasonRunBlocked {
		var cause string
		if cause, err = r.operandBlockage(ctx, i, next.Run); cause != "" {
			next.Reason, next.Message = v1alpha1.ReasonRunBlocked, cause
		}
	}
	if note, ok := errors.AsType[*kit.WaitError](followErr); ok && note.Reason == v1alpha1.ReasonRunRunning {
		followErr = nil // it is no problem, and must not hide one
		if next.Reason == note.Reason {
			next.Message += "; " + note.Message
		}
	}
	if cause, ok := errors.AsType[*kit.RefusedError](followErr); ok && next.Step == plan.RunFail {
		next.Reason, next.Failure.Message = cause.Reason, cause.Message+"; "+next.Failure.Message
	}
	if err == nil {
		err = r.recordProvisioning(ctx, i, next)
	}
	if following { // the run may wait for its Route
		return min(next.After, cmp.Or(poll, repairEvery)), errors.Join(err, followErr, r.repairSometimes(ctx, i))
	}
	return next.After, err
}

// tryAccept accepts the kubeconfig of a run that succeeded, or that was deleted after it wrote one.
func (r *Reconciler) tryAccept(ctx context.Context, i *v1alpha1.ClusterInstance, a *driver.Attempt) error {
	if a.Run == nil {
		secret, err := r.readHandoff(ctx, i)
		if err != nil && !apierrors.IsNotFound(err) {
			return err
		}
		a.HandedOff = err == nil && handoffProblem(i, secret) == ""
	}
	if a.State != plan.RunSucceeded && !a.HandedOff {
		return nil
	}
	err := r.accept(ctx, i)
	if interrupted, ok := errors.AsType[provider.InterruptedError](err); ok {
		a.State, a.Lost, err = plan.RunInterrupted, interrupted.Error(), nil
	}
	return err
}

func (r *Reconciler) recordProvisioning(ctx context.Context, i *v1alpha1.ClusterInstance, next driver.Result) error {
	switch next.Step {
	case plan.RunFail:
		r.markFailed(i, next.Reason, next.Failure)
		return nil
	case plan.RunRetry:
		// The next attempt may be of a newer Pipeline, which needs other rights.
		// A leader that slept must not take them from an attempt of its successor.
		if err := kit.CheckFresh(ctx, r.client, i); err != nil {
			return err
		}
		if err := r.revoke(ctx, i); err != nil {
			return err
		}
	}
	if next.Reason != "" {
		i.MarkRun(next.Status)
		i.MarkProvisioning(next.Reason, next.Message)
	}
	return nil
}

func (r *Reconciler) markFailed(i *v1alpha1.ClusterInstance, reason v1alpha1.Reason, failure v1alpha1.FailureStatus) {
	failure.Reason, failure.Time = string(reason), metav1.NewTime(r.clock.Now())
	r.considerKeeping(i, &failure)
	i.MarkFailed(failure)
}
