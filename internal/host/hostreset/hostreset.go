// Package hostreset decides for how long the reset of a host may start without an administrator (invariant 15).
// A reset deletes what was created since the claim. The later it runs, the more of that belongs to the host's owner.
package hostreset

import (
	"cmp"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// Limit is how long after its request a reset may start.
	Limit = 2 * time.Hour
	// MaxAttempts bounds the runs of one reset that end without a report.
	MaxAttempts = 3
	// Warning ends the message of a reset that now needs an administrator.
	Warning = "The host runs its old cluster until you recover it. That deletes the cluster, and all files " +
		"created since the claim in Kubernetes' directories, also your own: in /etc/kubernetes, /var/lib/etcd, " +
		"/var/lib/containerd, local volumes and others. It also empties any emptyDirectories of the inventory. " +
		"Move your files first"
	// maxCause leaves room in a condition for the Warning and a command.
	maxCause = 340
)

// MetAnotherClaim reports whether a normal reset has found the claim file of another consumer.
func MetAnotherClaim(reset *v1alpha1.HostReset, p *v1alpha1.HostProblem) bool {
	occupied := p != nil && p.Reason == v1alpha1.ReasonHostOccupied && p.Claim != nil
	return occupied && reset.Mode == v1alpha1.HostResetNormal
}

// WasUnreachable reports whether the reset that a release requests has failed to reach the host.
func WasUnreachable(reset *v1alpha1.HostReset, p *v1alpha1.HostProblem) bool {
	ordinary := reset.Mode == v1alpha1.HostResetNormal && reset.AcceptedDifferences == ""
	return ordinary && p != nil && p.Reason == v1alpha1.ReasonHostUnreachable
}

// AwaitsConnection reports whether a reset never connected and has not been stopped.
// It is false for a reset that lost its connection, because the reset may have caused that.
func AwaitsConnection(h *v1alpha1.Host) bool {
	reset, check := h.Spec.Reset, cmp.Or(h.Status.LastCheck, &v1alpha1.HostCheck{})
	if reset == nil || reset.Attempt >= MaxAttempts {
		return false
	}
	return WasUnreachable(reset, reset.Failure) && check.ID != DisconnectedID(reset)
}

// DisconnectedID is the ID of the last check after a reset has lost its connection. If that record is missing,
// the reset counts as due, and its finished run is read again.
func DisconnectedID(reset *v1alpha1.HostReset) string {
	return fmt.Sprint("disconnected-", reset.Generation)
}

// RequestTime returns the status.resetRequestTime of a Host whose condition Ready is about to get the given reason.
func RequestTime(h *v1alpha1.Host, reason v1alpha1.Reason, now time.Time) *metav1.Time {
	reset, recorded := h.Spec.Reset, h.Status.ResetRequestTime
	shown := meta.FindStatusCondition(h.Status.Conditions, v1alpha1.ConditionReady)
	own := reset != nil && reset.HostUID == h.UID // a restored Host has the request of another object
	if !own || shown == nil {
		return nil
	}
	requested := reset.Failure == nil && shown.ObservedGeneration <= reset.Generation
	// A deleted Host is reset in spite of a pause, but nobody has resumed it.
	resumed := shown.Reason == string(v1alpha1.ReasonHostPaused) && mayClean(h, reason) && h.DeletionTimestamp == nil
	switch {
	case requested || resumed:
		return new(metav1.NewTime(now))
	case recorded == nil && h.Status.Phase == v1alpha1.HostResetting:
		// Earlier versions recorded no time, but the condition has been Unknown since the request.
		return shown.LastTransitionTime.DeepCopy()
	}
	return recorded
}

// Deadline is when the Limit ends for a Host that has a status.resetRequestTime.
func Deadline(h *v1alpha1.Host) time.Time { return h.Status.ResetRequestTime.Add(Limit) }

// mayClean reports whether a Host with this reason gets runs that delete files.
func mayClean(h *v1alpha1.Host, reason v1alpha1.Reason) bool {
	repeated := reason == v1alpha1.ReasonHostUnreachable && AwaitsConnection(h)
	return repeated || reason == v1alpha1.ReasonHostResetting
}

// Overdue says why no further run of a Host's reset may start. It is empty if one may, and if none is wanted.
func Overdue(h *v1alpha1.Host, reason v1alpha1.Reason, now time.Time) string {
	requested := h.Status.ResetRequestTime
	switch {
	case !mayClean(h, reason):
	case requested == nil:
		return "the time of the release is unknown"
	case now.Sub(requested.Time).Abs() >= Limit: // a time far in the future comes from a wrong clock
		return "two hours have passed"
	case h.Spec.Drain && h.Spec.Reset.Failure != nil:
		return "the host is drained"
	}
	return ""
}

// Stop returns a copy of the Host whose reset has failed and has no attempt left, so that only an administrator
// can repeat it. The failure keeps the cause for which the reset has waited.
func Stop(h *v1alpha1.Host, why string) *v1alpha1.Host {
	h = h.DeepCopy()
	shown := cmp.Or(meta.FindStatusCondition(h.Status.Conditions, v1alpha1.ConditionReady), &metav1.Condition{})
	unstarted := &v1alpha1.HostProblem{Reason: v1alpha1.ReasonResetFailed, Message: shown.Message}
	failure := cmp.Or(h.Spec.Reset.Failure, unstarted)
	cause := v1alpha1.Truncate(failure.Message, maxCause)
	failure.Message = fmt.Sprintf("the reset is no longer tried, because %s (last state: %s). %s", why, cause, Warning)
	h.Spec.Reset.Failure, h.Spec.Reset.Attempt = failure, MaxAttempts
	return h
}
