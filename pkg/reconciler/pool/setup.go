package pool

import (
	"context"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// checkSetup validates the Pipeline of template.setup, and template.workspaces. A problem gets the reason
// InvalidTemplate, with which the pool keeps its existing spares.
func (r *Reconciler) checkSetup(ctx context.Context, pool *v1alpha1.ClusterPool) (v1alpha1.Verdict, error) {
	problem, err := r.Catalog.CheckSetup(ctx, pool.Namespace, pool.Spec.Type, pool.Spec.Provisioning, &pool.Spec.Template)
	if problem != "" {
		r.EnqueueAfter(pool, kit.RetryInterval)
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonInvalidTemplate, Message: problem}, nil
	}
	return provider.Allowed(), err
}
