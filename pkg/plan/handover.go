package plan

import (
	"slices"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// BlockedLimit is how long a claimed cluster waits for a person to make way.
	BlockedLimit = 10 * time.Minute
	// ClaimPatience is how long the lease reconciler leaves a claim to the
	// binding, which is writing it, before it completes the claim itself.
	ClaimPatience = 2 * time.Second
)

// Obstacle is what keeps a claimed cluster from being handed over.
type Obstacle struct {
	Reason  v1alpha1.Reason
	Message string
	// Final obstacles cannot be removed: the lease ends.
	Final bool
}

// BlockedTooLong says whether a lease ends because of an obstacle.
// For a member of a group, the time counts from the last claim in that group, before which no hand-over is tried.
func BlockedTooLong(l *v1alpha1.ClusterLease, o Obstacle, now time.Time, group ...*v1alpha1.ClusterLease) bool {
	isRecent := func(l *v1alpha1.ClusterLease) bool {
		return l.Status.ClaimedTime != nil && now.Sub(l.Status.ClaimedTime.Time) < BlockedLimit
	}
	return o.Final || !slices.ContainsFunc(append(group, l), isRecent)
}

// ClaimPause is how long to leave an announced claim to the binding; zero when
// it is time to complete it.
func ClaimPause(l *v1alpha1.ClusterLease, now time.Time) time.Duration {
	if l.Status.ClaimedTime == nil || now.Before(l.Status.ClaimedTime.Time) { // the clock was set back
		return 0
	}
	return max(ClaimPatience-now.Sub(l.Status.ClaimedTime.Time), 0)
}
