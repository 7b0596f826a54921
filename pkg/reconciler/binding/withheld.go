package binding

import (
	"context"
	"errors"
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// serveWithheld offers each instance that Recreate withholds to the leases that
// plan.ServesDespiteInputs admits, and returns the remaining queue.
func (r *Reconciler) serveWithheld(ctx context.Context, pool *v1alpha1.ClusterPool, queue []plan.WaitingLease, hash string) ([]plan.WaitingLease, error) {
	if len(queue) == 0 {
		return nil, nil
	}
	withheld, err := r.available(pool, hash, plan.Withheld)
	// The oldest instance can serve the fewest leases.
	slices.SortFunc(withheld, func(a, b *v1alpha1.ClusterInstance) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	var pairs []plan.Pair
	for _, i := range withheld {
		if n := slices.IndexFunc(queue, func(w plan.WaitingLease) bool { return plan.ServesDespiteInputs(pool, i, hash, w.Lease) }); n >= 0 && !r.discardInvalid(ctx, i) {
			pairs = append(pairs, plan.Pair{WaitingLease: queue[n], Instance: i})
			queue = slices.Delete(queue, n, n+1)
		}
	}
	_, commitErr := r.commit(ctx, pairs)
	return queue, errors.Join(err, commitErr)
}
