package binding

import (
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxRetryDelay bounds how long a lease waits after an outdated cache has caught up.
const maxRetryDelay = 5 * time.Second

// retryDelay is how long to wait for the cache to show a newer version of a lease.
// It is the time that this version has been known to be outdated, so the pauses double.
func (r *Reconciler) retryDelay(cached *v1alpha1.ClusterLease) time.Duration {
	now := r.Clock.Now()
	note, _ := r.outdated.Note(cached)
	since, err := time.Parse(time.RFC3339Nano, note)
	if err != nil { // there is no note yet
		since = now
		r.outdated.AddNote(cached, "", since.Format(time.RFC3339Nano))
	}
	return min(max(now.Sub(since), renewalDelay), maxRetryDelay)
}
