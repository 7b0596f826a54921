package stored

import "opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"

// AwaitGroups waits until two runs each have one waiting lease of a group of two. The run admitted has released its
// other lease, and the run incomplete has never had one. Only the condition GroupAdmitted allows the first a cluster.
func (n Namespace) AwaitGroups() {
	n.T.Helper()
	n.RequireReleased(n.LeaseOf("admitted") + "-early")
	n.Await("ClusterLease/"+n.LeaseOf("admitted"), "{.status.phase} "+admittedStatus, string(v1alpha1.LeasePending)+" True")
	n.awaitIncompleteGroup()
}

// ServeAdmittedGroup releases the lease job, for whose room the leases of AwaitGroups wait.
// The admitted one must get a cluster, although the other is older.
func (n Namespace) ServeAdmittedGroup() {
	n.T.Helper()
	n.Patch("ClusterLease/job", "spec: {release: true}")
	n.AwaitChange("ClusterLease/"+n.LeaseOf("admitted"), "{.status.boundTime}", "")
	n.awaitIncompleteGroup()
}

func (n Namespace) awaitIncompleteGroup() {
	n.T.Helper()
	n.Await("ClusterLease/"+n.LeaseOf("incomplete"), boundReason, string(v1alpha1.ReasonWaitingForGroup))
}
