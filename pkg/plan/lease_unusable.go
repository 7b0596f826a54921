package plan

import (
	"fmt"
	"time"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// NoPoolLimit is how long a lease without any other limit waits for a pool that it may use.
	NoPoolLimit = time.Hour
	// maxLeaseMetadata limits the labels, annotations, finalizers and owner references of a new lease, in bytes.
	maxLeaseMetadata = 64 << 10
)

// WaitsWithoutPool reports whether NoPoolLimit applies: the lease is outside every
// queue for a reason that only a user can remove, and has no limit of its own.
func WaitsWithoutPool(l *v1alpha1.ClusterLease, policy *v1alpha1.LeasePolicy) bool {
	if !leasereason.NoPool.Describes(l) {
		return false
	}
	outsideQueue := l.Status.Phase == v1alpha1.LeasePending && l.Status.InstanceRef == nil && l.Status.QueuePosition == 0
	return outsideQueue && PendingLimit(l, policy) == 0
}

// LeaseTooLarge says why a lease with this many bytes of metadata is refused. It is empty
// if it is accepted, as is every lease that this or an earlier release has begun to serve.
func LeaseTooLarge(l *v1alpha1.ClusterLease, metadataSize int) string {
	if l.Status.Phase != "" || metadataSize <= maxLeaseMetadata {
		return ""
	}
	return fmt.Sprintf("its labels, annotations, finalizers and owner references have %d bytes: shorten them to %d", metadataSize, maxLeaseMetadata)
}
