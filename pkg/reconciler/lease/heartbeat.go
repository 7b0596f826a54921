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

// observeRenewal records the time of a renewal, which enqueues the lease only to remove a generation.
func (r *Reconciler) observeRenewal(_, obj any) {
	lease, ok := obj.(*v1alpha1.ClusterLease)
	if ok && plan.NeedsHeartbeat(lease) {
		r.heartbeats.Store(lease.UID, r.heartbeat(lease).Observe(lease, r.Clock.Now()))
	}
	if ok && generationOutdated(lease) {
		r.EnqueueAfter(lease, 0)
	}
}

// confirmTerm lets clients see that the status answers their request for a ttl or a hold.
// A lease with a heartbeat has an observedGeneration only from then until its next renewal.
func confirmTerm(lease *v1alpha1.ClusterLease) { lease.Status.ObservedGeneration = lease.Generation }

func generationOutdated(lease *v1alpha1.ClusterLease) bool {
	observed := lease.Status.ObservedGeneration
	return lease.Spec.HeartbeatTimeout != nil && lease.Status.Phase == v1alpha1.LeaseBound && observed != 0 && observed != lease.Generation
}

// dropOutdatedGeneration keeps kubectl wait working without a status write for each renewal.
func dropOutdatedGeneration(lease *v1alpha1.ClusterLease) {
	if generationOutdated(lease) {
		lease.Status.ObservedGeneration = 0
		for n := range lease.Status.Conditions {
			lease.Status.Conditions[n].ObservedGeneration = 0
		}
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
