package follow

import (
	"context"
	"slices"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/pkg/runs"
)

// Started reports whether a step of a run may have started. A TaskRun that is gone counts as started.
func (f Finder) Started(ctx context.Context, kube kubernetes.Interface, run *pipelinev1.PipelineRun) (bool, error) {
	taskRuns, err := f.taskRuns(ctx, run)
	if err != nil || len(taskRuns) < len(runs.Outcome(run).TaskRuns) || slices.ContainsFunc(taskRuns, stepStarted) {
		return true, err
	}
	// While Tekton is stopped, a pod runs without a trace in its TaskRun. If the run times out meanwhile,
	// Tekton ends it first, and then cancels the TaskRun without reading the pod (pkg/reconciler/taskrun: ReconcileKind).
	if run.IsDone() && !slices.ContainsFunc(taskRuns, func(t *pipelinev1.TaskRun) bool { return !t.IsDone() || t.IsCancelled() }) {
		return false, nil
	}
	pods, err := listPods(ctx, kube, run)
	if run.IsDone() && apierrors.IsForbidden(err) { // a copy of an older role must not hide the run's end
		return false, nil
	}
	return slices.ContainsFunc(pods, podStarted), err
}

// GaveUp reports whether Tekton has failed a task of a run before any of its steps started.
func (f Finder) GaveUp(ctx context.Context, run *pipelinev1.PipelineRun) (bool, error) {
	taskRuns, err := f.taskRuns(ctx, run)
	return slices.ContainsFunc(taskRuns, func(t *pipelinev1.TaskRun) bool { return t.IsFailure() && !stepStarted(t) }), err
}

// podStarted allows for Tekton's entrypoint, which holds the first step until the pod is annotated (pkg/pod/entrypoint.go).
func podStarted(pod corev1.Pod) bool {
	ran := pod.Status.Phase == corev1.PodRunning || pod.Status.Phase == corev1.PodSucceeded || slices.ContainsFunc(pod.Status.ContainerStatuses, stepContainerRan)
	return ran && pod.Annotations["tekton.dev/ready"] == "READY"
}

// stepContainerRan allows for the kubelet, which reports the waiting containers of an ended pod as terminated, without a start.
func stepContainerRan(c corev1.ContainerStatus) bool {
	end := c.State.Terminated
	return strings.HasPrefix(c.Name, "step-") && (c.State.Running != nil || c.LastTerminationState.Terminated != nil || (end != nil && !end.StartedAt.IsZero()))
}

// stepStarted allows for the TaskRuns that Tekton fails itself: it then reports a waiting step as
// terminated, with the TaskRun's reason and an invented start (pkg/reconciler/taskrun: terminateStepsInPod).
// That start is the TaskRun's completion since Tekton 1.20, and its creation in earlier releases.
func stepStarted(t *pipelinev1.TaskRun) bool {
	return t.IsSuccessful() || slices.ContainsFunc(t.Status.Steps, func(s pipelinev1.StepState) bool {
		end := s.Terminated
		invented := end != nil && (end.StartedAt.Equal(t.Status.CompletionTime) || end.StartedAt.Equal(&t.CreationTimestamp))
		ran := end != nil && (end.Reason != t.Status.GetCondition(apis.ConditionSucceeded).GetReason() || !invented)
		return ran || s.Running != nil || s.ImageID != ""
	})
}
