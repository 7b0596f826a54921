package pool

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/pool/resources"
)

// tryReplacement creates an instance in a dry run if Recreate is about to delete outdated spares, because admission
// may refuse the new template. A full quota is no refusal here, since those spares are what fills it.
func (r *Reconciler) tryReplacement(
	ctx context.Context, pool *v1alpha1.ClusterPool, f plan.PoolFacts, deletions []plan.Deletion, hash string,
) error {
	n := slices.IndexFunc(f.Instances, func(i plan.PoolInstance) bool {
		outdatedSpare := i.Ready && i.Stale
		return outdatedSpare && slices.ContainsFunc(deletions, func(d plan.Deletion) bool { return d.UID == i.UID })
	})
	recreates := pool.Spec.UpdateStrategy == v1alpha1.UpdateRecreate && f.Allowed.OK
	if n < 0 || !recreates {
		return nil
	}
	instances := r.Client.GuestclusterV1alpha1().ClusterInstances(pool.Namespace)
	dryRun := metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}
	_, err := instances.Create(ctx, resources.Instance(pool, f.Instances[n].Slot, hash), dryRun)
	// The API server checks whether the name is taken only after admission.
	admitted := err == nil || apierrors.IsAlreadyExists(err)
	if admitted || denial.ByQuota(err.Error()) {
		return nil
	}
	return err
}
