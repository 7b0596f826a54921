package driver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/internal/base/backoff"
	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/runs"
)

// The time from the end of a disrupted run to the start of the next one doubles between these limits.
const (
	minDisruptionBackoff = 10 * time.Second
	maxDisruptionBackoff = 2 * time.Minute
)

var (
	// podFailures are the reasons that Tekton derives from a pod which it leaves in place.
	podFailures = []pipelinev1.TaskRunReason{
		pipelinev1.TaskRunReasonFailed, pipelinev1.TaskRunReasonStepFailed, pipelinev1.TaskRunReasonPodEvicted,
		pipelinev1.TaskRunReasonInitContainerFailed, pipelinev1.TaskRunReasonSidecarFailed,
	}
	// verdicts are the exit codes with which our steps report a failure of their own.
	verdicts = []int32{runs.ExitUser, runs.ExitInfrastructure, runs.ExitTimeout}
)

// TaskRunOf returns the TaskRun that a failure describes, or nil. A matrix has several of one task.
func TaskRunOf(failure v1alpha1.FailureStatus, run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) *pipelinev1.TaskRun {
	for _, t := range taskRuns {
		own := runs.Diagnose(run, []*pipelinev1.TaskRun{t})
		sameStep := own.Task == failure.Task && own.Step == failure.Step
		if sameStep && own.ExitCode == failure.ExitCode {
			return t
		}
	}
	return nil
}

// observeDisruption finds out whether the management cluster is why a run has failed.
func (d *drive) observeDisruption(ctx context.Context, taskRuns []*pipelinev1.TaskRun) error {
	failure := runs.Failure(d.Run, taskRuns)
	// The webhook that another step quotes may be one of the guest.
	tektonsOrOurs := failure.Step == "" || failure.ExitCode == runs.ExitInterrupted
	if tektonsOrOurs && denial.WebhookUnreachable(failure.Message) {
		cause, _, _ := strings.Cut(failure.Message, ". Maybe ") // Tekton guesses that the Task is invalid
		d.Disruption = "met an unreachable webhook: " + cause
		return nil
	}
	task := TaskRunOf(failure, d.Run, taskRuns)
	ownFault := slices.Contains(verdicts, failure.ExitCode) || runs.OutOfMemory(d.Run, taskRuns) != ""
	if ownFault || !failedWithItsPod(task) {
		return nil
	}
	how, gone, err := d.podDisruption(ctx, task)
	lost := d.RunFacts
	lost.State = plan.RunInterrupted
	lost.Lost = runs.Redact(fmt.Sprintf("lost the pod of task %s (%s)", failure.Task, cmp.Or(how, "it was deleted")))
	switch {
	case how != "":
		d.Disruption = lost.Lost
	case gone && d.job.Decide(lost, d.now).Step == plan.RunRetry:
		// A cleaner may have deleted a pod that had failed by itself, so the last attempt reports the step's failure.
		d.RunFacts = lost
	}
	if apierrors.IsForbidden(err) { // a copy of an older role must not hide the run's end
		return nil
	}
	return err
}

func failedWithItsPod(task *pipelinev1.TaskRun) bool {
	if task == nil || !task.IsFailure() {
		return false
	}
	c := task.Status.GetCondition(apis.ConditionSucceeded)
	fromPod := task.Status.PodName != "" && slices.Contains(podFailures, pipelinev1.TaskRunReason(c.Reason))
	return fromPod && !podstate.ExceededOwnLimit(c.Message)
}

// podDisruption says how a task's pod was taken away. An evicted pod is deleted as soon as
// it has stopped, so that often only its Events are left.
func (d *drive) podDisruption(ctx context.Context, task *pipelinev1.TaskRun) (how string, gone bool, err error) {
	name, message := task.Status.PodName, task.Status.GetCondition(apis.ConditionSucceeded).Message
	if podstate.EvictedForNodePressure(message) {
		return "evicted: " + message, false, nil
	}
	core := d.Kube.CoreV1()
	pods, err := core.Pods(task.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
	if err != nil {
		return "", false, fmt.Errorf("find pod %s: %w", name, err)
	}
	for _, pod := range pods.Items {
		how = podstate.Disruption(&pod)
		if how != "" || pod.DeletionTimestamp == nil {
			return how, false, nil
		}
	}
	events, err := core.Events(task.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.name=" + name})
	if err != nil {
		return "", true, fmt.Errorf("list the Events of pod %s: %w", name, err)
	}
	return disruptionIn(events.Items, task), true, nil
}

// disruptionIn reads the Events of a task's deleted pod. The Eviction API records
// none, but the kubelet records that it kills a step which still runs.
func disruptionIn(events []corev1.Event, task *pipelinev1.TaskRun) (how string) {
	for _, e := range events {
		switch {
		case e.CreationTimestamp.Before(&task.CreationTimestamp): // an earlier pod had the same name
		case e.Reason == "Preempted" || e.Reason == "Evicted":
			return e.Reason + ": " + e.Message
		case e.Reason == "Killing" && strings.HasPrefix(e.Message, "Stopping container step-"):
			how = "it was evicted or deleted"
		}
	}
	return how
}

// decide returns the job's plan for the run, unless the management cluster has disrupted it.
func (d *drive) decide() plan.RunPlan {
	next := d.job.Decide(d.RunFacts, d.now)
	if d.Disruption == "" || next.Step == plan.RunAccept {
		return d.job.Unstarted.Apply(d.RunFacts, next, d.now)
	}
	d.Failure.Message = "PipelineRun " + d.Name + " " + d.Disruption
	if !d.job.SharedTimeout {
		// The run is replaced like one that started no step, or its owner retries it with a backoff of its own.
		d.Unstarted, d.Cause = true, d.Failure.Message
		return d.job.Unstarted.Apply(d.RunFacts, next, d.now)
	}
	this := disruption{cause: d.Failure.Message, at: d.CreatedAt, earlier: d.Status.Disruptions}
	if d.Run != nil && d.Run.Status.CompletionTime != nil {
		this.at = d.Run.Status.CompletionTime.Time
	}
	return afterDisruption(d.job, d.RunFacts, this, d.now)
}

type disruption struct {
	cause string
	// at is the end of the run, or its creation if it has lost its guest and still runs.
	at time.Time
	// earlier is the number of the job's disruptions before this one.
	earlier int32
}

// afterDisruption repeats a run after a backoff, for as long as the shared timeout lasts.
func afterDisruption(job Job, f plan.RunFacts, d disruption, now time.Time) plan.RunPlan {
	if now.Sub(f.StartedAt) >= f.Timeout {
		f.State = plan.RunTimedOut
		next := job.Decide(f, now)
		next.Message = fmt.Sprintf("the timeout of %s has ended, and %s", f.Timeout, d.cause)
		return next
	}
	delay := backoff.Doubled(minDisruptionBackoff, maxDisruptionBackoff, d.earlier)
	left := delay - now.Sub(d.at)
	if left > 0 && left <= 2*delay { // a longer wait comes from a wrong clock
		return plan.RunPlan{Reason: v1alpha1.ReasonRunBlocked, Message: "waiting to repeat the run: " + d.cause, After: left}
	}
	return plan.RunPlan{Step: plan.RunRetry, Reason: v1alpha1.ReasonPreparing, Message: "starting another run, because " + d.cause}
}
