package host

import (
	"context"
	"fmt"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// runBlockage returns a problem while a task of an unfinished run cannot proceed.
func (r *dependencies) runBlockage(ctx context.Context, run *pipelinev1.PipelineRun) error {
	cause, err := r.finder(run.Namespace).Blockage(ctx, r.kube, run, r.clock.Now())
	if cause == "" {
		return err
	}
	return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonRunBlocked, Message: cause}
}

// repeatRefused returns a problem for a run whose pod never started, and later deletes the
// run so that it is recreated. Such a run says nothing about the host, and counts as no attempt.
func (r *dependencies) repeatRefused(ctx context.Context, run *pipelinev1.PipelineRun) error {
	cause, retry, err := r.finder(run.Namespace).Refusal(ctx, run, r.clock.Now())
	if retry {
		err = r.deleteRun(ctx, run)
	}
	if cause == "" || err != nil {
		return err
	}
	return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonRunBlocked, Message: cause}
}

// reportAllocation sets or removes the inventory's condition AllocationAllowed.
func (r *dependencies) reportAllocation(ctx context.Context, cached *v1alpha1.HostInventory, err error) (after time.Duration, _ error) {
	if err != nil && !denial.Is(err) {
		return 0, err
	}
	inventory := cached.DeepCopy()
	var changed bool
	if err == nil {
		changed = meta.RemoveStatusCondition(&inventory.Status.Conditions, v1alpha1.ConditionAllocationAllowed)
	} else {
		after = denial.RetryInterval
		changed = meta.SetStatusCondition(&inventory.Status.Conditions, metav1.Condition{
			Type: v1alpha1.ConditionAllocationAllowed, Status: metav1.ConditionFalse,
			Reason: string(v1alpha1.ReasonRequestRefused), Message: denial.Message(err, cached.Status.Conditions),
		})
	}
	if changed {
		if _, err := r.hosts.Inventories(inventory.Namespace).UpdateStatus(ctx, inventory, metav1.UpdateOptions{}); err != nil {
			return 0, fmt.Errorf("write status: %w", err)
		}
	}
	return after, nil
}
