// Package driver starts and follows the PipelineRuns of all controllers. A caller describes
// its runs as a Job, calls Drive in each reconcile, and decides what success and failure mean.
package driver

import (
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// Job describes the runs of one purpose.
type Job struct {
	Owner     kit.Owner
	Namespace string
	// Name names an attempt. It is nil if the caller counts attempts itself.
	Name func(attempt int32) string
	// Build returns the run, after creating the objects that it needs; nil to start none yet.
	Build func(timeout time.Duration) (*pipelinev1.PipelineRun, error)
	// Timeout bounds each attempt, or all together if SharedTimeout is set.
	Timeout       time.Duration
	SharedTimeout bool
	Unstarted     plan.UnstartedPolicy
	// Decide is plan.Run, or a variant of it.
	Decide func(plan.RunFacts, time.Time) plan.RunPlan
	// Diagnose describes a run that has ended. The default is runs.Failure.
	Diagnose func(*pipelinev1.PipelineRun, []*pipelinev1.TaskRun) v1alpha1.FailureStatus
	// Inspect may amend the facts before Decide is called.
	Inspect func(*Attempt) error
	// Reported is the owner's current condition. A failure quotes it, because Tekton
	// does not keep what a task waited for.
	Reported metav1.Condition
}

// Attempt is what is known of the current run.
type Attempt struct {
	plan.RunFacts
	// Run is trimmed as the informer has it; nil if there is none.
	Run *pipelinev1.PipelineRun
	// Pending says which queue holds the run back; empty if none does.
	Pending string
	// Disruption continues the run's name with what the management cluster did to it or to its guest. It may be empty.
	Disruption string
	// Failure is complete, but for reason and time, when the Result's Step is RunFail.
	Failure v1alpha1.FailureStatus
}

// Result is the outcome of Drive. Its Step is never RunRepeat, and its Reason is empty if Build returned no run.
type Result struct {
	plan.RunPlan
	Attempt
	// Status is for the caller to store.
	Status v1alpha1.RunStatus
}
