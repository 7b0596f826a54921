// Package leasegroup reads from a lease which run it belongs to, and whether its group is admitted to the queue.
package leasegroup

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// RemoteRunAnnotation on a lease is the UID of the PipelineRun in another cluster that holds it.
	// The plugin sets it to a random value that the leases of one run --group-size share.
	RemoteRunAnnotation = guestcluster.GroupName + "/remote-run-uid"
	// MaxSize is the API's limit of spec.groupSize, and Tekton's default limit of a matrix.
	MaxSize = 256
)

// IsMember reports whether a lease declares a group.
func IsMember(l *v1alpha1.ClusterLease) bool { return l.Spec.GroupSize > 0 }

// Run identifies the PipelineRun of a lease within the lease's namespace. It is empty if there is none.
// A run in another cluster counts only for the members of a group.
func Run(l *v1alpha1.ClusterLease) string {
	remote := l.Annotations[RemoteRunAnnotation]
	switch {
	case l.Spec.HolderRef != nil:
		return string(l.Spec.HolderRef.UID)
	case IsMember(l) && remote != "":
		return "remote/" + remote
	}
	return ""
}

// AwaitsAdmission reports whether a lease is a member of a group, and may not get an instance now.
func AwaitsAdmission(l *v1alpha1.ClusterLease) bool {
	unserved := IsMember(l) && l.Status.InstanceRef == nil
	return unserved && !meta.IsStatusConditionTrue(l.Status.Conditions, v1alpha1.ConditionGroupAdmitted)
}
