package instance

import (
	"context"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"knative.dev/pkg/logging"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/driver"
	"opdev.io/guestcluster/pkg/reconciler/internal/steplog"
)

// drive is driver.Drive. It adds the end of the failed step's log to a failure, if that can be read.
func (r *Reconciler) drive(ctx context.Context, i *v1alpha1.ClusterInstance, job driver.Job, status v1alpha1.RunStatus) (driver.Result, error) {
	var failed *pipelinev1.TaskRun
	diagnose := job.Diagnose
	job.Diagnose = func(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) v1alpha1.FailureStatus {
		failure := diagnose(run, taskRuns)
		failed = driver.TaskRunOf(failure, run, taskRuns)
		return failure
	}
	next, err := driver.Drive(ctx, r.clients(), job, status)
	if err != nil || next.Step != plan.RunFail || failed == nil {
		return next, err
	}
	next.Failure.LogTail, err = steplog.Tail(ctx, r.kube.CoreV1(), failed, next.Failure.Step,
		i.IdentitySecretName(), i.KubeconfigSecretName(), i.ServingSecretName(), i.StateSecretName())
	if err != nil {
		logging.FromContext(ctx).Infow("the failure is stored without its log", "run", next.Failure.Run, "error", err)
	}
	return next, nil
}
