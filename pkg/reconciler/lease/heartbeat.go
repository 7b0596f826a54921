package lease

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/logging"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// heartbeatRetry is the delay after a failed live read.
const heartbeatRetry = 10 * time.Second

// observeRenewal records the time of a renewal, which enqueues nothing.
func (r *Reconciler) observeRenewal(_, obj any) {
	if lease, ok := obj.(*v1alpha1.ClusterLease); ok && plan.NeedsHeartbeat(lease) {
		r.heartbeats.Store(lease.UID, r.heartbeat(lease).Observe(lease, r.Clock.Now()))
	}
}

func (r *Reconciler) heartbeat(lease *v1alpha1.ClusterLease) plan.Heartbeat {
	beat, _ := r.heartbeats.LoadOrStore(lease.UID, plan.Heartbeat{}.Observe(lease, r.Clock.Now()))
	return beat.(plan.Heartbeat)
}

// heartbeatLost reads the lease live if that is due, and schedules the next check.
// A renewal after the read makes the write that ends the lease conflict.
func (r *Reconciler) heartbeatLost(ctx context.Context, lease *v1alpha1.ClusterLease) bool {
	if !plan.NeedsHeartbeat(lease) {
		return false
	}
	beat := r.heartbeat(lease)
	if wait := beat.UntilRead(lease, r.Clock.Now()); wait > 0 {
		r.EnqueueAfter(lease, wait)
		return false
	}
	live, err := r.Client.GuestclusterV1alpha1().ClusterLeases(lease.Namespace).Get(ctx, lease.Name, metav1.GetOptions{})
	if err != nil { // not returned: release and ttl do not depend on this read
		logging.FromContext(ctx).Warnw("read lease to check its heartbeat", "error", err)
		live = nil
	}
	next, lost := beat.AfterRead(live, r.Clock.Now())
	wait := next.UntilRead(lease, r.Clock.Now())
	if wait <= 0 {
		wait = heartbeatRetry
	}
	r.EnqueueAfter(lease, wait)
	return r.heartbeats.CompareAndSwap(lease.UID, beat, next) && lost
}
