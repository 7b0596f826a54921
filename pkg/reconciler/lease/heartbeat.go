package lease

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"knative.dev/pkg/logging"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

const (
	// heartbeatRetry is the delay after a failed live read.
	heartbeatRetry = 10 * time.Second
	// maxWebhookOutage is how long an unreachable webhook can delay the end of a lease.
	maxWebhookOutage = time.Hour
)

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
	retry := heartbeatRetry
	if live != nil && renewalKey(live) == renewalKey(lease) {
		left := r.excusedByWebhook(ctx, lease)
		if left > 0 {
			live, retry = nil, min(left, max(retry, lease.Spec.HeartbeatTimeout.Duration.Duration/4))
		}
	}
	next, lost := beat.AfterRead(live, r.Clock.Now())
	wait := next.UntilRead(lease, r.Clock.Now())
	if wait <= 0 {
		wait = retry
	}
	r.EnqueueAfter(lease, wait)
	return r.heartbeats.CompareAndSwap(lease.UID, beat, next) && lost
}

// renewalKey names the last renewal of a lease.
func renewalKey(lease *v1alpha1.ClusterLease) string {
	return fmt.Sprint(lease.UID, lease.Spec.RenewTime)
}

// excusedByWebhook tries a renewal as a dry run. If an unreachable webhook
// refuses it, it returns for how much longer that may excuse the holder.
func (r *Reconciler) excusedByWebhook(ctx context.Context, lease *v1alpha1.ClusterLease) time.Duration {
	patch := fmt.Appendf(nil, `{"spec":{"renewTime":%q}}`, r.Clock.Now().UTC().Format(time.RFC3339))
	leases := r.Client.GuestclusterV1alpha1().ClusterLeases(lease.Namespace)
	_, err := leases.Patch(ctx, lease.Name, types.MergePatchType, patch, metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
	if err == nil || !denial.WebhookUnreachable(err.Error()) {
		return 0
	}
	outage, known := r.refusedRenewals.Age(r.Clock, renewalKey(lease))
	if !known {
		r.refusedRenewals.Add(r.Clock, renewalKey(lease), 24*maxWebhookOutage)
		kit.Warn(ctx, lease, v1alpha1.ReasonRequestRefused,
			"missed heartbeats do not end this lease for up to an hour, because renewals are refused: "+denial.Message(err, nil))
	}
	return maxWebhookOutage - outage
}

// blameWebhook corrects the message of a lease that ends because its renewals were refused for too long.
func (r *Reconciler) blameWebhook(lease *v1alpha1.ClusterLease, next *plan.LeasePlan) {
	outage, _ := r.refusedRenewals.Age(r.Clock, renewalKey(lease))
	if next.Reason == v1alpha1.ReasonHeartbeatLost && outage >= maxWebhookOutage {
		next.Message = "no heartbeat for over an hour, in which an unreachable webhook refused renewals: see the lease's Events"
	}
}
