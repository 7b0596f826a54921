package follow

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/pkg/runs"
)

const (
	// PollInterval is how often an unfinished run is inspected. TaskRuns, pods and Events are not watched.
	PollInterval = 10 * time.Second
	// StartGrace keeps the ordinary start of a run or pod out of conditions.
	StartGrace = 8 * time.Second
	// refusalBackoff is the minimum time between runs whose pods are refused.
	refusalBackoff = time.Minute
	// stepEventLifetime covers a step's backoff and the longest webhook timeout.
	stepEventLifetime = 45 * time.Second
)

// Blockage says which task of an unfinished run cannot proceed, and why; empty if none.
func (f Finder) Blockage(ctx context.Context, kube kubernetes.Interface, run *pipelinev1.PipelineRun, now time.Time) (string, error) {
	if now.Sub(run.CreationTimestamp.Time) < StartGrace {
		return "", nil
	}
	taskRuns, err := f.taskRuns(ctx, run)
	if err != nil {
		return "", err
	}
	if cause := refusal(run, taskRuns); cause != "" {
		return cause, nil // finally tasks keep the run unfinished
	}
	s := snapshot{now: now}
	if err := s.read(ctx, kube, f.Warnings, run); err != nil {
		return "", err
	}
	// Tekton ignores a pod's deletionTimestamp (tektoncd/pipeline, pkg/pod/status.go: MakeTaskRunStatus).
	overdue := podstate.FirstOverdue(s.pods, now)
	if overdue != "" {
		return "PipelineRun " + run.Name + ": " + overdue, nil
	}
	if cause, err := s.unboundClaim(ctx, kube); err != nil {
		return "", err
	} else if cause != "" {
		return runs.Redact("PipelineRun " + run.Name + ": " + cause), nil
	}
	for _, t := range taskRuns {
		if cause := s.taskBlockage(t); cause != "" {
			return describe(run, t, cause), nil
		}
	}
	// Tekton retries a TaskRun that is refused with 403 or 500, and reports it only in an
	// Event (tektoncd/pipeline, pkg/reconciler/pipelinerun: runNextSchedulableTask).
	cause := s.newest(func(e corev1.Event) bool {
		created := func(name string) bool { return strings.Contains(e.Message, fmt.Sprintf("%q", name)) }
		return e.InvolvedObject.UID == run.UID && e.Reason == "TaskRunsCreationFailed" && denial.Quoted(e.Message) &&
			!slices.ContainsFunc(runs.Outcome(run).TaskRuns, created)
	})
	if cause == "" {
		return "", nil
	}
	return runs.Redact("PipelineRun " + run.Name + ": " + cause), nil
}

// Refusal returns the cause if a run failed because a TaskRun or pod was denied or
// an image was not pulled, and whether it is time to start another.
func (f Finder) Refusal(ctx context.Context, run *pipelinev1.PipelineRun, now time.Time) (cause string, retry bool, err error) {
	if runs.Outcome(run).Phase != runs.Failed {
		return "", false, nil
	}
	taskRuns, err := f.taskRuns(ctx, run)
	cause = refusal(run, taskRuns)
	return cause, cause != "" && now.Sub(run.CreationTimestamp.Time) >= refusalBackoff, err
}

// creationRefusals are the reasons that Tekton gives a run whose TaskRun or PVC could not be created. If a quota
// refuses the PVC, Tekton keeps the run pending, and its older releases fail the run.
var creationRefusals = []string{
	pipelinev1.PipelineRunReasonCreateRunFailed.String(), pipelinev1.PipelineRunReasonPending.String(), "CouldntCreateWorkspacePVC",
}

// refusal reads what Tekton does not retry: see its handleRunCreationError and handlePodCreationError.
func refusal(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) string {
	if o := runs.Outcome(run); slices.Contains(creationRefusals, o.Reason) && denial.Quoted(o.Message) {
		return "PipelineRun " + run.Name + ": " + o.Message
	}
	for _, t := range taskRuns {
		c := t.Status.GetCondition(apis.ConditionSucceeded)
		if c.IsFalse() && c.Reason == pipelinev1.TaskRunReasonImagePullFailed.String() {
			return describe(run, t, c.Message+"; "+runs.PullAdvice)
		}
		if c.IsFalse() && t.Status.PodName == "" && denial.Quoted(c.Message) {
			return describe(run, t, c.Message)
		}
	}
	return ""
}

func describe(run *pipelinev1.PipelineRun, t *pipelinev1.TaskRun, cause string) string {
	task := t.Name
	for _, child := range run.Status.ChildReferences {
		if child.Name == t.Name {
			task = child.PipelineTaskName
		}
	}
	return runs.Redact(fmt.Sprintf("task %s of PipelineRun %s: %s", task, run.Name, cause))
}
