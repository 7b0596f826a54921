package plan

import (
	"cmp"
	"strings"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Waits reports whether a lease wants a cluster and has none.
func Waits(l *v1alpha1.ClusterLease) bool { return goesOn(l) && l.Status.InstanceRef == nil }

// Queued reports whether a lease waits, and the binding controller has found nothing that keeps it out of the queue.
func Queued(l *v1alpha1.ClusterLease) bool {
	return Waits(l) && !leasereason.Unqueued.Describes(l)
}

// goesOn is false for a lease that has ended, or that the lease controller is about to end.
func goesOn(l *v1alpha1.ClusterLease) bool {
	failed := l.Spec.HolderFailed || leasereason.Fatal.Describes(l)
	return l.Wanted() && !failed
}

// InRun returns the lease at its place in the queue, given the other leases of its run. It ignores any others.
func (w WaitingLease) InRun(leases []*v1alpha1.ClusterLease) WaitingLease {
	if !hasRun(w.Lease) {
		return w
	}
	for _, l := range leases {
		ofRun := runOf(l) == runOf(w.Lease) && l.PoolNamespace() == w.Lease.PoolNamespace()
		isFirst := w.first == nil || compareLeaseAges(l, w.first) < 0
		if ofRun && isFirst && HasInstance(l) {
			w.first = l
		}
	}
	return w
}

// compareLeases is the order of the queue for every limit: a budget, maxSize, maxPerNamespace and hosts.
//
// Among equal priorities, the next lease of a run takes the place of the run's first. So the room that a failed run
// frees goes to a run that can then finish, and not to a new one that would take its place in the circle.
// Times have whole seconds, so such a lease also wins a tie.
func compareLeases(a, b WaitingLease) int {
	firstOfA, firstOfB := cmp.Or(a.first, a.Lease), cmp.Or(b.first, b.Lease)
	order := cmp.Or(
		cmp.Compare(a.standing, b.standing),
		cmp.Compare(b.Priority, a.Priority),
		firstOfA.CreationTimestamp.Time.Compare(firstOfB.CreationTimestamp.Time),
		compareBool(a.first == nil, b.first == nil),
	)
	if order != 0 {
		return order
	}
	return cmp.Or(compareLeaseAges(firstOfA, firstOfB), compareLeaseAges(a.Lease, b.Lease))
}

func compareLeaseAges(a, b *v1alpha1.ClusterLease) int {
	return cmp.Or(
		a.CreationTimestamp.Time.Compare(b.CreationTimestamp.Time),
		strings.Compare(a.Namespace, b.Namespace),
		strings.Compare(a.Name, b.Name),
	)
}

// runID identifies a PipelineRun. It has the namespace, because the author of a lease chooses its holderRef.
type runID struct {
	namespace string
	uid       string
}

func hasRun(l *v1alpha1.ClusterLease) bool { return leasegroup.Run(l) != "" }

// runOf is zero for a lease without a run.
func runOf(l *v1alpha1.ClusterLease) runID {
	if !hasRun(l) {
		return runID{}
	}
	return runID{l.Namespace, leasegroup.Run(l)}
}
