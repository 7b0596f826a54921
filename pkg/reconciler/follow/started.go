package follow

import (
	"context"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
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
	if run.IsDone() {
		return false, nil
	}
	// While Tekton is stopped, a pod runs without a trace in its TaskRun.
	pods, err := listPods(ctx, kube, run)
	return slices.ContainsFunc(pods, podStarted), err
}

// GaveUp reports whether Tekton has failed a task of a run before any of its steps started.
func (f Finder) GaveUp(ctx context.Context, run *pipelinev1.PipelineRun) (bool, error) {
	taskRuns, err := f.taskRuns(ctx, run)
	return slices.ContainsFunc(taskRuns, func(t *pipelinev1.TaskRun) bool { return t.IsFailure() && !stepStarted(t) }), err
}

// podStarted allows for Tekton's entrypoint, which holds the first step until the pod is annotated (pkg/pod/entrypoint.go).
func podStarted(pod corev1.Pod) bool {
	return pod.Status.Phase != corev1.PodPending && (pod.Status.Phase != corev1.PodRunning || pod.Annotations["tekton.dev/ready"] == "READY")
}

// stepStarted allows for the TaskRuns that Tekton fails itself: it then reports a waiting step as
// terminated, with the TaskRun's reason, and its creation as the start (pkg/reconciler/taskrun: terminateStepsInPod).
func stepStarted(t *pipelinev1.TaskRun) bool {
	return t.IsSuccessful() || slices.ContainsFunc(t.Status.Steps, func(s pipelinev1.StepState) bool {
		end := s.Terminated
		ran := end != nil && (end.Reason != t.Status.GetCondition(apis.ConditionSucceeded).GetReason() || !end.StartedAt.Equal(&t.CreationTimestamp))
		return ran || s.Running != nil || s.ImageID != ""
	})
}
