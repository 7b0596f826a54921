package holder

import (
	"context"
	"fmt"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
)

// Works reports whether the cache shows a task of a lease's holder that runs and has none of the waiting leases. Such a task may lead to a release.
func (c *Checker) Works(lease *v1alpha1.ClusterLease, waiting []*v1alpha1.ClusterLease) bool {
	run, err := c.Lister.PipelineRuns(lease.Namespace).Get(lease.Spec.HolderRef.Name)
	return err == nil && hasOtherTask(run, waiting)
}

// Blocked reports whether the API server shows a holder that runs, and does nothing but wait for its leases.
func (c *Checker) Blocked(ctx context.Context, lease *v1alpha1.ClusterLease, waiting []*v1alpha1.ClusterLease) (bool, error) {
	run, err := c.Client.TektonV1().PipelineRuns(lease.Namespace).Get(ctx, lease.Spec.HolderRef.Name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("get holder %s/%s: %w", lease.Namespace, lease.Spec.HolderRef.Name, err)
	}
	return stateOf(run, lease) == plan.HolderRunning && !hasOtherTask(run, waiting), nil
}

// hasOtherTask reports whether a pipeline task runs besides those that created the waiting leases; false if the run does not say.
// Only the message has the completed ones: the controller may not read the TaskRuns of a CI namespace.
func hasOtherTask(run *pipelinev1.PipelineRun, waiting []*v1alpha1.ClusterLease) bool {
	var completed int
	if _, err := fmt.Sscanf(run.Status.GetCondition(apis.ConditionSucceeded).GetMessage(), "Tasks Completed: %d", &completed); err != nil {
		return false
	}
	begun := map[string]bool{}
	for _, child := range run.Status.ChildReferences {
		begun[child.PipelineTaskName] = true
	}
	// A matrix is one task with several leases, and a lease can exist before the status lists its task.
	unnamed := 0
	for _, l := range waiting {
		if task := l.Annotations[guestcluster.PipelineTaskAnnotation]; task != "" {
			delete(begun, task)
		} else {
			unnamed++
		}
	}
	return len(begun) > completed+unnamed
}
