package acquire

import (
	"context"
	"errors"
	"time"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
)

// stop deletes a waiting lease, unless a signal ended ctx and a retry will wait in its place.
func (a *Acquirer) stop(ctx context.Context) {
	if errors.Is(ctx.Err(), context.Canceled) && a.expectsRetry() {
		a.say("leaving lease %s/%s for a retry of this task", a.Holder.Namespace, a.Holder.LeaseName())
		return
	}
	a.abandon()
}

// expectsRetry reads the TaskRun. If it cannot, it is true for a lease that has a holder, which ends with its run.
func (a *Acquirer) expectsRetry() bool {
	if a.Holder.RunName == "" || a.local.Config == nil {
		return a.Holder.Ref() != nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), abandonTimeout)
	defer cancel()
	follows, err := a.local.RetryFollows(ctx, a.Holder.RunName, a.pod)
	if err != nil {
		a.say("cannot tell whether a retry follows: %v", err)
		return a.Holder.Ref() != nil
	}
	return follows
}

// ofThisTask reports whether an attempt of this task created a lease of the holder.
func (o *Options) ofThisTask(lease *v1alpha1.ClusterLease) bool {
	task := lease.Annotations[guestcluster.PipelineTaskAnnotation]
	return o.Holder.Bare() || (task != "" && task == o.Holder.PipelineTask)
}

// failedForGood reports whether a new lease would only repeat the wait of an earlier attempt.
func (o *Options) failedForGood(lease *v1alpha1.ClusterLease) bool {
	reason := lease.Status.BoundReason()
	return o.ofThisTask(lease) && (reason == v1alpha1.ReasonAcquireTimeout || leasereason.Fatal.Includes(reason))
}

// waitingSince returns when an earlier attempt created a lease that still waits, or the zero time.
func (a *Acquirer) waitingSince(ctx context.Context) time.Time {
	lease, err := a.find(ctx)
	if err != nil || lease == nil {
		return time.Time{}
	}
	if !a.ofThisTask(lease) || !lessee.Pending(lease) {
		return time.Time{}
	}
	return lease.CreationTimestamp.Time
}
