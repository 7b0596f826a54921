package acquire

import (
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
)

var taskRunResource = schema.GroupVersionResource{Group: "tekton.dev", Version: "v1", Resource: "taskruns"}

// taskRun has the fields from which Tekton decides on a retry.
type taskRun struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Retries int    `json:"retries"`
		Status  string `json:"status"`
	} `json:"spec"`
	Status struct {
		CompletionTime *metav1.Time  `json:"completionTime"`
		RetriesStatus  []pastAttempt `json:"retriesStatus"`
	} `json:"status"`
}

type pastAttempt struct {
	PodName string `json:"podName"`
}

// retriesAfter reports whether another pod follows one that fails.
func (r *taskRun) retriesAfter(pod string) bool {
	cancelled := r.Spec.Status == "TaskRunCancelled" || r.Metadata.DeletionTimestamp != nil
	if cancelled || r.Status.CompletionTime != nil {
		return false
	}
	// After a timeout, Tekton may count the attempt before its pod gets the signal.
	counted := slices.Contains(r.Status.RetriesStatus, pastAttempt{pod})
	return counted || len(r.Status.RetriesStatus) < r.Spec.Retries
}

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
	if a.Holder.RunName == "" || a.taskRuns == nil {
		return a.Holder.Ref() != nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), abandonTimeout)
	defer cancel()
	run, err := a.taskRuns.Get(ctx, a.Holder.RunName)
	switch {
	case apierrors.IsNotFound(err):
		return false
	case err != nil:
		a.say("cannot tell whether a retry follows: %v", err)
		return a.Holder.Ref() != nil
	}
	return run.retriesAfter(a.pod)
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
