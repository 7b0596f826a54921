package runs

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/internal/base/podstate"
)

// Exit codes of a container that a signal ended: SIGKILL, and SIGTERM.
const (
	exitKilled     int32 = 137
	exitTerminated int32 = 143
)

const oomKilled = "OOMKilled"

// initKilled is Tekton's text on an init container of its own that was killed.
// A Go program that is process 1 ends with 2 when SIGTERM comes.
var initKilled = regexp.MustCompile(`^init container failed, "[^"]*" exited with code (2|137|143)\b`)

// LostPod says which pod was taken from a failed run, and empty when the run
// failed for a reason of its own: then another attempt would end the same way.
//
//	the TaskRun was cancelled or timed out, a container ran out of memory   its own
//	the pod was evicted                                                     lost
//	an init container of Tekton's was killed                                lost
//	no step failed, but the pod did                                         lost
//	the step ended with 13, 137 or 143                                      lost
//	else                                                                    its own
func LostPod(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) string {
	failed := firstFailed(causes(run, taskRuns))
	if failed == nil {
		return ""
	}
	why := lost(failed)
	if why == "" {
		return ""
	}
	return fmt.Sprintf("lost the pod of task %s (%s)", taskName(run, failed), why)
}

func lost(t *pipelinev1.TaskRun) string {
	c := t.Status.GetCondition(apis.ConditionSucceeded)
	step := failedStep(t)
	switch specificReason(c) {
	case pipelinev1.TaskRunReasonPodEvicted:
		return "evicted: " + Redact(c.Message)
	case pipelinev1.TaskRunReasonInitContainerFailed:
		if initKilled.MatchString(c.Message) {
			return "killed during startup"
		}
	case pipelinev1.TaskRunReasonFailed, pipelinev1.TaskRunReasonStepFailed:
		if step != nil && killed(step.Terminated) {
			return fmt.Sprintf("step %s, exit code %d", step.Name, step.Terminated.ExitCode)
		}
		if step == nil && t.Status.PodName != "" {
			return "no step had failed: " + Redact(c.Message)
		}
	}
	return ""
}

// specificReason derives from the message what Tekton before 1.12 reports as Failed.
func specificReason(c *apis.Condition) pipelinev1.TaskRunReason {
	switch reason := pipelinev1.TaskRunReason(c.Reason); {
	case reason != pipelinev1.TaskRunReasonFailed:
		return reason
	case podstate.EvictedForNodePressure(c.Message), podstate.ExceededOwnLimit(c.Message):
		return pipelinev1.TaskRunReasonPodEvicted
	case strings.HasSuffix(c.Message, oomKilled):
		return pipelinev1.TaskRunReasonStepOOM
	case strings.Contains(c.Message, `"sidecar-`):
		return pipelinev1.TaskRunReasonSidecarFailed
	case strings.HasPrefix(c.Message, "init container failed"):
		return pipelinev1.TaskRunReasonInitContainerFailed
	default:
		return reason
	}
}

func killed(end *corev1.ContainerStateTerminated) bool {
	return end.Reason != oomKilled && slices.Contains([]int32{ExitInterrupted, exitKilled, exitTerminated}, end.ExitCode)
}

// OutOfMemory says which step of a failed run was killed for its memory, and names its limit. It is empty for other failures.
func OutOfMemory(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) string {
	failed := firstFailed(causes(run, taskRuns))
	if failed == nil {
		return ""
	}
	return outOfMemory(failed)
}

func outOfMemory(t *pipelinev1.TaskRun) string {
	step, reason := failedStep(t), specificReason(t.Status.GetCondition(apis.ConditionSucceeded))
	if step == nil || (step.Terminated.Reason != oomKilled && reason != pipelinev1.TaskRunReasonStepOOM) {
		return ""
	}
	if limit := memoryLimit(t.Status.TaskSpec, step.Name); !limit.IsZero() {
		return fmt.Sprintf("step %s was OOMKilled at its memory limit of %s", step.Name, limit)
	}
	return fmt.Sprintf("step %s was OOMKilled by a LimitRange or a full node, as its Task sets no memory limit", step.Name)
}

func memoryLimit(task *pipelinev1.TaskSpec, step string) *resource.Quantity {
	if task == nil {
		return &resource.Quantity{}
	}
	for _, s := range task.Steps {
		if limit := s.ComputeResources.Limits.Memory(); s.Name == step && !limit.IsZero() {
			return limit
		}
	}
	return cmp.Or(task.StepTemplate, &pipelinev1.StepTemplate{}).ComputeResources.Limits.Memory()
}
