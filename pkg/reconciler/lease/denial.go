package lease

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/claim"
)

func refusal(lease *v1alpha1.ClusterLease, err error) *plan.Obstacle {
	return &plan.Obstacle{Reason: v1alpha1.ReasonRequestRefused, Message: denial.Message(err, lease.Status.Conditions)}
}

// reportDenial shows a denial that ended a reconcile. The lease's next step overwrites it.
func (r *Reconciler) reportDenial(ctx context.Context, cached *v1alpha1.ClusterLease, denied error) error {
	lease, o := cached.DeepCopy(), refusal(cached, denied)
	switch {
	case !lease.Wanted() || lease.Status.Phase == v1alpha1.LeaseBound:
		lease.MarkDegraded(o.Reason, o.Message)
	case lease.Status.InstanceRef != nil:
		lease.MarkBlocked(o.Reason, o.Message)
	case !slices.Contains(lease.Finalizers, guestcluster.LeaseFinalizer): // afterwards, the binding controller writes this status
		lease.MarkWaiting(o.Reason, o.Message, 0, metav1.Time{})
	}
	return claim.WriteStatus(ctx, r.Client, cached, lease)
}
