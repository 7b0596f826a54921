package taskrun

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/releasetask"
)

type pipelineRun struct {
	Spec struct {
		Status   string                                      `json:"status"`
		Timeouts struct{ Pipeline, Finally metav1.Duration } `json:"timeouts"`
	} `json:"spec"`
	Status struct {
		CompletionTime   *metav1.Time `json:"completionTime"`
		StartTime        metav1.Time  `json:"startTime"`
		FinallyStartTime metav1.Time  `json:"finallyStartTime"`
		PipelineSpec     struct {
			Finally []named `json:"finally"`
		} `json:"pipelineSpec"`
		ChildReferences []childReference `json:"childReferences"`
		SkippedTasks    []named          `json:"skippedTasks"`
	} `json:"status"`
}

type childReference struct {
	metav1.TypeMeta
	Name             string `json:"name"`
	PipelineTaskName string `json:"pipelineTaskName"`
}

// Finally is the state of a PipelineRun's finally tasks.
type Finally struct {
	// Unfinished names the tasks that may still use a cluster.
	Unfinished []string
	// Unreadable says for each task that this step may not read why that is so.
	Unreadable []error
	// Cancelled says that a user has cancelled or stopped the run.
	Cancelled bool
	// TimesOut says that Tekton is about to stop the run, so that a new pod may never start.
	TimesOut bool
}

// Finally reads the finally tasks of a PipelineRun, except for the pipeline task own.
func (c Client) Finally(ctx context.Context, name, own string) (Finally, error) {
	run, err := get[pipelineRun](ctx, c, tektonV1.WithResource("pipelineruns"), name)
	if apierrors.IsNotFound(err) {
		return Finally{Cancelled: true}, nil
	}
	if err != nil {
		return Finally{}, err
	}
	state := Finally{Cancelled: run.Spec.Status != ""}
	state.TimesOut = endsSoon(run.Status.StartTime, run.Spec.Timeouts.Pipeline) ||
		endsSoon(run.Status.FinallyStartTime, run.Spec.Timeouts.Finally)
	if run.Status.CompletionTime != nil {
		return state, nil
	}
	for _, task := range run.Status.PipelineSpec.Finally {
		if task.Name == own || slices.Contains(run.Status.SkippedTasks, task) {
			continue
		}
		unfinished, err := c.mayUseCluster(ctx, run, task.Name)
		switch {
		case apierrors.IsForbidden(err):
			state.Unreadable = append(state.Unreadable, fmt.Errorf("finally task %s: %w", task.Name, err))
		case err != nil:
			return state, err
		case unfinished:
			state.Unfinished = append(state.Unfinished, task.Name)
		}
	}
	return state, nil
}

// endsSoon reports whether less than a minute is left of a timeout. A timeout of zero never ends.
func endsSoon(start metav1.Time, timeout metav1.Duration) bool {
	limited := !start.IsZero() && timeout.Duration > 0
	return limited && time.Until(start.Add(timeout.Duration)) < time.Minute
}

// mayUseCluster reports whether a task has yet to start, or has a child that runs and is no release.
// A matrix has several children.
func (c Client) mayUseCluster(ctx context.Context, run *pipelineRun, task string) (bool, error) {
	started := false
	for _, ref := range run.Status.ChildReferences {
		if ref.PipelineTaskName != task {
			continue
		}
		started = true
		found, err := c.child(ctx, ref)
		switch {
		case apierrors.IsNotFound(err): // Tekton creates it again.
			return true, nil
		case err != nil:
			return false, err
		case found.succeeded() == metav1.ConditionUnknown && !found.releases():
			return true, nil
		}
	}
	return !started, nil
}

func (c Client) child(ctx context.Context, ref childReference) (*child, error) {
	resource := ref.GroupVersionKind().GroupVersion().WithResource(strings.ToLower(ref.Kind) + "s")
	return get[child](ctx, c, resource, ref.Name)
}

func (c *child) succeeded() metav1.ConditionStatus {
	for _, condition := range c.Status.Conditions {
		if condition.Type == "Succeeded" {
			return condition.Status
		}
	}
	return metav1.ConditionUnknown
}

// releases is also true for a Task with further steps. Two of those would otherwise wait for each other.
func (c *child) releases() bool {
	for _, step := range c.Status.TaskSpec.Steps {
		if releasetask.IsStep(step.Command, step.Args) {
			return true
		}
	}
	return false
}
