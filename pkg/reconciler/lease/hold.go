package lease

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
)

// holderState remembers that a holder failed: the run may have been pruned since.
func (r *Reconciler) holderState(ctx context.Context, lease *v1alpha1.ClusterLease) (plan.Holder, error) {
	if lease.Held() {
		return plan.HolderFailed, nil
	}
	state, err := r.Holders.Cached(ctx, lease)
	if _, failed := r.failedHolders.Load(lease.UID); failed {
		return plan.HolderFailed, nil
	}
	return state, err
}

// requestHold starts the hold if the pool grants it, and ends the lease otherwise.
func (r *Reconciler) requestHold(ctx context.Context, lease *v1alpha1.ClusterLease, term plan.HoldTerm) error {
	refused, err := r.grant(ctx, lease)
	switch {
	case denial.Is(err): // retrying would keep the cluster without any limit
		return r.end(ctx, lease, plan.RefuseHold(denial.Message(err, nil)))
	case err != nil:
		return err
	case refused != "":
		return r.end(ctx, lease, plan.RefuseHold(refused))
	}
	return r.writeHold(ctx, lease, term, "")
}

func (r *Reconciler) writeHold(ctx context.Context, lease *v1alpha1.ClusterLease, term plan.HoldTerm, extensionRefusal string) error {
	before := lease.DeepCopy()
	lease.MarkExtensionRefusal(extensionRefusal)
	lease.MarkHeld(term.Since, term.Until, term.Limit)
	confirmTerm(lease)
	if err := claim.WriteStatus(ctx, r.Client, before, lease); err != nil {
		return err
	}
	r.unseen.Add(before, lease.ResourceVersion)
	controller.GetEventRecorder(ctx).Event(lease, corev1.EventTypeNormal, string(v1alpha1.ReasonHeldOnFailure), lease.Status.BoundMessage())
	return nil
}

// grant adds the lease to its pool's holdGrants, or says why not. The pool's
// resourceVersion orders concurrent requests.
func (r *Reconciler) grant(ctx context.Context, lease *v1alpha1.ClusterLease) (refused string, err error) {
	pools := r.Client.GuestclusterV1alpha1().ClusterPools(lease.PoolNamespace())
	pool, err := pools.Get(ctx, lease.PoolName(), metav1.GetOptions{})
	switch {
	case catalog.ObjectNotFound(err):
		return "pool " + lease.PoolKey() + " no longer exists", nil
	case err != nil:
		return "", fmt.Errorf("get pool: %w", err)
	case slices.Contains(pool.Status.HoldGrants, lease.Claim()):
		return "", nil
	}
	if plan.HoldsExhausted(pool) != "" {
		if pool.Status.HoldGrants, err = r.activeGrants(ctx, pool.Status.HoldGrants); err != nil {
			return "", err
		}
	}
	if refused = plan.HoldsExhausted(pool); refused != "" {
		return refused, nil
	}
	if err := r.checkFresh(ctx, lease); err != nil {
		return "", err
	}
	pool.Status.HoldGrants = append(pool.Status.HoldGrants, lease.Claim())
	if _, err := pools.UpdateStatus(ctx, pool, metav1.UpdateOptions{}); err != nil {
		return "", fmt.Errorf("record the hold in pool %s: %w", lease.PoolKey(), err)
	}
	return "", nil
}

// activeGrants drops the grants of leases that are ending or gone, which cannot be undone.
// A lease that is not held yet keeps its grant: its status write may be in flight.
func (r *Reconciler) activeGrants(ctx context.Context, grants []v1alpha1.ClaimReference) ([]v1alpha1.ClaimReference, error) {
	var active []v1alpha1.ClaimReference
	for _, g := range grants {
		live, err := r.Client.GuestclusterV1alpha1().ClusterLeases(g.LeaseNamespace).Get(ctx, g.LeaseName, metav1.GetOptions{})
		if err != nil && !catalog.ObjectNotFound(err) {
			return nil, fmt.Errorf("get held lease: %w", err)
		}
		if err == nil && live.UID == g.LeaseUID && live.Wanted() {
			active = append(active, g)
		}
	}
	return active, nil
}
