package lease

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/claim"
)

const (
	reuseAdvice = "this lease has ended and cannot be reused: delete it, then create it again"
	// maxCause leaves room for the advice and the Secret's note in a condition.
	maxCause = 640
)

// endMessage adds advice to a lease that its user may apply again: one without a run or a generated name.
func endMessage(lease *v1alpha1.ClusterLease, cause string) string {
	if lease.Status.InstanceRef != nil {
		cause = v1alpha1.Truncate(cause, maxCause)
	}
	ofRun := lease.Spec.HolderRef != nil || lease.Annotations[leasegroup.RemoteRunAnnotation] != ""
	if ofRun || lease.GenerateName != "" {
		return cause
	}
	return cause + "; " + reuseAdvice
}

// secretNote begins the last part of an ended lease's message while its access
// Secret may exist. Stored leases carry it, so it must not change.
func secretNote(lease *v1alpha1.ClusterLease) string {
	return "; Secret " + lease.AccessSecretName() + " "
}

// afterEnd retries a forbidden deletion of the access Secret, and warns about spec changes, which have no effect.
func (r *Reconciler) afterEnd(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	before, message := lease.DeepCopy(), lease.Status.BoundMessage()
	if cause, _, noted := strings.Cut(message, secretNote(lease)); noted && lease.Status.InstanceRef != nil {
		left, err := r.withdrawSecret(ctx, lease)
		if err != nil {
			return err
		}
		if left == "" {
			message = cause
		} else {
			r.EnqueueAfter(lease, plan.DestroyPause(lease.Status.EndedTime.Time, r.Clock.Now()))
		}
	}
	edited := lease.Status.ObservedGeneration != lease.Generation && lease.Spec.HeartbeatTimeout == nil // a late renewal is not an edit
	if !edited && message == before.Status.BoundMessage() {
		return nil
	}
	lease.MarkEnded(lease.Status.BoundReason(), message, *lease.Status.EndedTime)
	err := claim.WriteStatus(ctx, r.Client, before, lease)
	if err == nil && edited {
		controller.GetEventRecorder(ctx).Event(lease, corev1.EventTypeWarning, "LeaseEnded", "the change has no effect: "+reuseAdvice)
	}
	return err
}
