package holder

import (
	"context"
	"fmt"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
)

// Works reports whether the cache shows more running tasks of a lease's holder than it has waiting leases. Such a task may lead to a release.
func (c *Checker) Works(lease *v1alpha1.ClusterLease, waiting int) bool {
	run, err := c.Lister.PipelineRuns(lease.Namespace).Get(lease.Spec.HolderRef.Name)
	return err == nil && runningTasks(run) > waiting
}

// Blocked reports whether the API server shows a holder that runs, and does nothing but wait for its leases.
func (c *Checker) Blocked(ctx context.Context, lease *v1alpha1.ClusterLease, waiting int) (bool, error) {
	run, err := c.Client.TektonV1().PipelineRuns(lease.Namespace).Get(ctx, lease.Spec.HolderRef.Name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("get holder %s/%s: %w", lease.Namespace, lease.Spec.HolderRef.Name, err)
	}
	return stateOf(run, lease) == plan.HolderRunning && runningTasks(run) <= waiting, nil
}

// runningTasks counts the pipeline tasks that have begun and not completed; zero if the run does not say.
// Only the message has the completed ones: the controller may not read the TaskRuns of a CI namespace.
func runningTasks(run *pipelinev1.PipelineRun) int {
	var completed int
	if _, err := fmt.Sscanf(run.Status.GetCondition(apis.ConditionSucceeded).GetMessage(), "Tasks Completed: %d", &completed); err != nil {
		return 0
	}
	begun := map[string]bool{}
	for _, child := range run.Status.ChildReferences {
		begun[child.PipelineTaskName] = true
	}
	return len(begun) - completed
}
