package instance

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/runs"
)

// explain turns an error that a person can act on into conditions.
func (r *Reconciler) explain(ctx context.Context, i *v1alpha1.ClusterInstance, err error) (time.Duration, error) {
	var wait *provider.WaitError
	var foreign *provider.ForeignError
	var refused *provider.RefusedError
	switch {
	case errors.As(err, &refused):
		r.markFailed(i, refused.Reason, v1alpha1.FailureStatus{Message: refused.Message})
		return 0, nil
	case errors.As(err, &wait):
	case errors.As(err, &foreign):
		wait = &provider.WaitError{Reason: v1alpha1.ReasonForeignObject, Message: foreign.Error(), After: provider.RetryInterval}
	case apierrors.IsForbidden(err):
		wait = r.forbidden(ctx, i, err)
	default:
		return 0, err
	}
	switch {
	case wait.Denied || (i.IsProvisioned() && !i.IsFailed()):
		i.MarkNotAllowed(wait.Reason, wait.Message)
	case i.IsFailed():
		return 0, err
	default:
		i.MarkProvisioning(wait.Reason, wait.Message)
	}
	return wait.After, nil
}

// forbidden names the command that gives the missing right, or what the API
// server said when the right is there: a quota or a policy, for example.
func (r *Reconciler) forbidden(ctx context.Context, i *v1alpha1.ClusterInstance, err error) *provider.WaitError {
	wait := &provider.WaitError{Reason: v1alpha1.ReasonAccessMissing, Message: runs.Redact(err.Error()), Denied: true, After: provider.RetryInterval}
	if apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		wait.Reason = v1alpha1.ReasonNamespaceTerminating
		return wait
	}
	if command, ok, askErr := r.access.Instances(ctx, i.Namespace, i.Spec.Type); askErr == nil && !ok {
		wait.Message = plan.AccessMissing(i.Namespace, command)
	}
	return wait
}

// writeStatus writes once, guarded by the resourceVersion that was read: a
// conflict means that this pass was decided on old facts and is done anew.
func (r *Reconciler) writeStatus(ctx context.Context, original, i *v1alpha1.ClusterInstance) error {
	i.MarkDerived()
	if equality.Semantic.DeepEqual(original.Status, i.Status) {
		return nil
	}
	updated, err := r.client.GuestclusterV1alpha1().ClusterInstances(i.Namespace).UpdateStatus(ctx, i, metav1.UpdateOptions{})
	if err != nil {
		return fmt.Errorf("write status: %w", err)
	}
	i.ResourceVersion = updated.ResourceVersion
	r.metrics.Instance(ctx, original, i)
	event.Transition(ctx, i, original.Status.Conditions, i.Status.Conditions)
	return nil
}
