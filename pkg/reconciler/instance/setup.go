package instance

import (
	"context"
	"fmt"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/driver"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/runs"
)

// allowFixedUser binds the SCC that admits a fixed user together with the seccomp profile that all setup pods have.
const allowFixedUser = "if a step sets a runAsUser other than root, run: kubectl create rolebinding setup-nonroot -n %[1]s " +
	"--clusterrole=system:openshift:scc:nonroot-v2 --group=system:serviceaccounts:%[1]s # The refusal was: "

// setUp drives the run of template.setup. Health checks are suspended, because
// a setup may restart the API server or nodes. Only a later probe sets Ready.
func (r *Reconciler) setUp(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	r.prober.Forget(keyOf(i))
	job := r.job(ctx, i)
	job.Name, job.Timeout, job.Decide = i.SetupRunName, runs.SetupTimeout(i.Spec.Template.Setup), plan.SetupRun
	job.Build = func(timeout time.Duration) (*pipelinev1.PipelineRun, error) { return r.buildSetup(ctx, i, timeout) }
	next, err := r.drive(ctx, i, job, *i.Status.SetupRun)
	switch {
	case err != nil:
	case next.Step == plan.RunAccept:
		i.MarkSetupSucceeded()
	case next.Step == plan.RunFail:
		r.failSetup(ctx, i, next)
	default:
		i.MarkSetup(next.Status, next.Reason, next.Message)
		if next.Step == plan.RunWait && next.Run != nil {
			err = r.repairSometimes(ctx, i)
		}
	}
	return next.After, err
}

// failSetup blames the setup Pipeline only if its cluster was not taken from it.
func (r *Reconciler) failSetup(ctx context.Context, i *v1alpha1.ClusterInstance, run driver.Result) {
	if denial.BySCC(run.Failure.Message) { // The advice comes first, because the list of SCCs fills the message.
		run.Failure.Message = fmt.Sprintf(allowFixedUser, i.Namespace) + run.Failure.Message
	}
	guest, _ := r.provider(i).Sync(ctx, i, monitor{r, i}) // without an answer, the run's own failure stands
	if guest.Step == plan.GuestDown {
		run.Failure.Disrupted, run.Failure.Message = true, guest.Message+"; "+run.Failure.Message
	}
	r.markFailed(i, run.Reason, run.Failure)
}

func (r *Reconciler) buildSetup(ctx context.Context, i *v1alpha1.ClusterInstance, timeout time.Duration) (*pipelinev1.PipelineRun, error) {
	if err := r.authorise(ctx, i); err != nil {
		return nil, err
	}
	pipeline, problem, err := r.catalog.Setup(ctx, i.Namespace, &i.Spec.Template)
	if err := setupError(problem, err); err != nil {
		return nil, err
	}
	run, err := runs.BuildSetup(runs.Input{Instance: i, Pipeline: pipeline, Attempt: i.Status.SetupRun.Attempt, Timeout: timeout})
	if err != nil {
		return nil, err
	}
	return r.withAccount(ctx, i, run)
}

// setupError turns a problem of the template or the setup Pipeline into an error that makes the instance wait.
func setupError(problem string, err error) error {
	if problem != "" {
		return &kit.WaitError{Reason: v1alpha1.ReasonInvalidTemplate, Message: problem, Denied: true, After: kit.RetryInterval}
	}
	return err
}
