package pool

import (
	"context"
	"errors"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// inputsPause is how often the content of Secrets is looked at when nothing
// else wakes the pool: the controller does not watch Secrets.
const inputsPause = 10 * time.Minute

// readInputs updates the pool's hash of the inputs of a new instance, and reports whether those are known.
// If a Secret is missing or invalid, the hash stays and the refusal names that Secret. It is then read again soon.
func (r *Reconciler) readInputs(
	ctx context.Context, pool *v1alpha1.ClusterPool,
) (known bool, refusal *kit.RefusedError, err error) {
	in, err := r.providers()[pool.Spec.Type].PoolInputs(ctx, pool)
	if errors.As(err, &refusal) {
		r.EnqueueAfter(pool, accessPause)
		return false, refusal, nil
	}
	if err != nil {
		return false, nil, err
	}
	egress, err := provider.Egress(ctx, r.Kube, pool.Namespace, &pool.Spec.Template)
	if err != nil || (in == nil && egress.TrustedCA == nil) {
		return err == nil, nil, err
	}
	hash, known := plan.InputsHashWithCA(pool, in, egress.TrustedCA)
	pool.Status.InputsHash = hash
	if known {
		r.EnqueueAfter(pool, inputsPause)
	} else {
		r.EnqueueAfter(pool, accessPause)
	}
	return known, nil, nil
}
