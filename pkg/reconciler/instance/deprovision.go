package instance

import (
	"context"
	"strconv"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/driver"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

func specifiedDeprovision(i *v1alpha1.ClusterInstance) string {
	if i.Spec.Provisioning == nil {
		return ""
	}
	return i.Spec.Provisioning.DeprovisionPipeline
}

// tearDown is destroy, with deprovisioning if that is required. The run and its
// inputs are deleted only after the outcome has been read back from the status.
func (r *Reconciler) tearDown(ctx context.Context, i *v1alpha1.ClusterInstance, keep func(provider.Child) bool) ([]plan.Remnant, error) {
	pipeline := r.deprovisionPipeline(i)
	if pipeline == "" {
		return r.destroy(ctx, i, keep)
	}
	left, err := r.destroy(ctx, i, func(c provider.Child) bool { return keep(c) || r.deprovisionNeeds(i, c) })
	if err == nil {
		// The provisioning ServiceAccount is deleted now, so no further provisioning pod is admitted.
		err = r.deprovision(ctx, i, pipeline)
	}
	return append(left, plan.Remnant{Text: "Pipeline " + pipeline + " (see condition " + v1alpha1.ConditionDeprovisioned + ")"}), err
}

// deprovisionNeeds keeps the Secrets, the permissions, the current run, and the previous run for its log.
func (r *Reconciler) deprovisionNeeds(i *v1alpha1.ClusterInstance, c provider.Child) bool {
	suffix, ours := strings.CutPrefix(c.Name, i.DeprovisionName())
	s := i.Status.Deprovision
	if !ours || c.Resource != runGVR || s == nil || s.Run == nil {
		return ours || c.Resource == provider.Secrets
	}
	// A stale status may be behind the newest attempt.
	attempt, err := strconv.Atoi(strings.TrimPrefix(suffix, "-"))
	age := int(s.Run.Attempt) - attempt
	return err == nil && (age <= 0 || (age == 1 && r.runDone(i, c.Name)))
}

func (r *Reconciler) runDone(i *v1alpha1.ClusterInstance, name string) bool {
	run, err := r.runs.PipelineRuns(i.Namespace).Get(name)
	return err == nil && run.IsDone()
}

// deprovision lets plan.Deprovision count the attempts, and the driver run each.
func (r *Reconciler) deprovision(ctx context.Context, i *v1alpha1.ClusterInstance, pipeline string) (err error) {
	job := r.job(ctx, i)
	job.SharedTimeout, job.Decide, job.Reported = false, plan.SingleRun, plan.DeprovisionBlockage(i)
	facts := plan.DeprovisionFacts{Instance: i, Pipeline: pipeline, Timeout: job.Timeout}
	var run driver.Result
	if s := i.Status.Deprovision; s != nil && s.Run != nil && s.Run.UID != "" {
		run, err = r.drive(ctx, i, job, *s.Run)
		if facts.State, facts.Failure = run.State, run.Failure; run.Step == plan.RunFail && run.Reason == v1alpha1.ReasonProvisioningTimeout {
			facts.State = plan.RunTimedOut
		}
		s.Run.UID = run.Status.UID
	}
	next := plan.Deprovision(facts, r.clock.Now())
	switch {
	case next.Reason == v1alpha1.ReasonDeprovisionAbandoned:
		err = nil
	case err != nil:
		next.Status = *i.Status.Deprovision // the state of the run is unknown
	case run.Reason == v1alpha1.ReasonRunBlocked:
		if len(i.Spec.Template.Workspaces) > 0 && strings.HasSuffix(run.Message, "not found") {
			run.Message += "; create it, because the instance keeps the template.workspaces with which it was created"
		}
		err = kit.Waitf(run.Reason, "%s", run.Message)
	case run.Pending != "":
		err = kit.Waitf(v1alpha1.ReasonDeprovisioning, "%s", run.Message)
	case next.Start:
		job.Build = func(time.Duration) (*pipelinev1.PipelineRun, error) { return r.buildDeprovision(ctx, i, next.Status) }
		if run, err = driver.Drive(ctx, r.clients(), job, *next.Status.Run); err == nil {
			next.Status.Run, next.Status.NextAttemptTime = &run.Status, nil
		}
	}
	if wait := kit.Classify(err, nil); wait != nil {
		if next.Message = plan.DeprovisionMessage(i, wait.Message); wait.Reason != v1alpha1.ReasonDeprovisioning {
			next.Reason = v1alpha1.ReasonDeprovisionBlocked
		}
		if c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionDeprovisioned); c != nil && denial.Is(err) && denial.Similar(c.Message, next.Message) {
			next.Message = c.Message // a changing request ID must not cause writes
		}
	} else if err != nil {
		return err
	}
	i.MarkDeprovision(next.Status, next.Reason, next.Message)
	return nil
}
