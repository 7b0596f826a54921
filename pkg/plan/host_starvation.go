package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

const (
	// starvationAge is how long a request waits before free hosts are withheld for it.
	starvationAge = 10 * time.Minute
	// A request waits for a lease until that is half as old as the request, within
	// these bounds. So it outlasts any usual lease, and no lease stops allocation for good.
	minLeaseWait, maxLeaseWait = time.Hour, 24 * time.Hour
	// bindGrace covers the time between an instance becoming Ready and its claim.
	bindGrace = 30 * time.Second
)

// hostReleases predicts which hosts become free without an administrator.
type hostReleases struct {
	now       time.Time
	bound     BindTimes
	instances map[types.UID]*v1alpha1.ClusterInstance
	// deleted has the deletion times of SSHMachines. No other machine releases its host.
	deleted map[types.UID]time.Time
}

func newHostReleases(instances []*v1alpha1.ClusterInstance, bound BindTimes, machines []*infrav1.SSHMachine, now time.Time) hostReleases {
	r := hostReleases{now, bound, map[types.UID]*v1alpha1.ClusterInstance{}, map[types.UID]time.Time{}}
	for _, i := range instances {
		r.instances[i.UID] = i
	}
	for _, m := range machines {
		if m.DeletionTimestamp != nil {
			r.deleted[m.ConsumerUID()] = m.DeletionTimestamp.Time
		}
	}
	return r
}

// expected reports whether a request of some age waits for a host. Each state counts for a limited time.
func (r hostReleases) expected(h *v1alpha1.Host, waited time.Duration) bool {
	within := func(since time.Time, limit time.Duration) bool { return r.now.Sub(since) < limit }
	ref, ready := h.Spec.ConsumerRef, hostReady(h)
	switch {
	case !inService(h) || ready == nil:
		return false
	case ref == nil: // Ready is still True until the status shows the reset or the check
		return ready.Status == metav1.ConditionTrue || within(ready.LastTransitionTime.Time, stuckAfter)
	}
	i, leaseWait := r.instances[ref.UID], min(max(waited/2, minLeaseWait), maxLeaseWait)
	switch {
	case i == nil:
		return within(r.deleted[ref.UID], stuckAfter)
	case i.DeletionTimestamp != nil:
		return within(i.DeletionTimestamp.Time, stuckAfter)
	case i.IsKept():
		return false
	case i.IsFailed():
		return within(i.Status.Failure.Time.Time, stuckAfter)
	case i.Status.ReadyTime != nil && i.Spec.ClaimRef == nil:
		return within(i.Status.ReadyTime.Time, bindGrace)
	case i.Status.ReadyTime != nil:
		return within(i.Status.ReadyTime.Time, leaseWait) || within(r.bound[i.UID], leaseWait)
	case i.Status.Run != nil && i.Status.Run.StartedAt != nil:
		return within(i.Status.Run.StartedAt.Time, leaseWait)
	}
	return within(i.CreationTimestamp.Time, leaseWait)
}

// starvedRequest returns the first request past starvationAge that the free and the expected hosts can satisfy, and
// the free hosts among those that it would get. A run's next lease, and the requests ahead of it, need not be old.
func starvedRequest(waiting []*hostRequest, free, hosts []*v1alpha1.Host, releases hostReleases) (*hostRequest, []*v1alpha1.Host) {
	// A spare never gives its hosts back, so it is not starved while a lease could use a free host.
	leaseWaits := slices.ContainsFunc(waiting, func(r *hostRequest) bool {
		forLease := r.lease.Lease != nil && r.pool != ""
		return forLease && slices.ContainsFunc(free, r.matches)
	})
	old := slices.DeleteFunc(slices.Clone(waiting), func(r *hostRequest) bool {
		young := releases.now.Sub(r.since) < starvationAge && !r.inOrder
		return young || (leaseWaits && r.lease.Lease == nil)
	})
	slices.SortStableFunc(old, func(a, b *hostRequest) int {
		if a.inOrder || b.inOrder {
			return compareBool(b.inOrder, a.inOrder)
		}
		return cmp.Or(compareRequests(a, b), a.since.Compare(b.since))
	})
	for _, r := range old {
		candidates := slices.Clone(free)
		for _, h := range hosts {
			if !allocatable(h) && releases.expected(h, releases.now.Sub(r.since)) {
				candidates = append(candidates, h)
			}
		}
		needs := unspread(r.needs) // prefer a free host to one in another zone
		if found := newHostSupply(candidates).take(needs); found != nil {
			return r, slices.DeleteFunc(slices.Clone(free), func(h *v1alpha1.Host) bool {
				return !slices.ContainsFunc(found, func(r HostReservation) bool { return r.Host == h })
			})
		}
	}
	return nil, nil
}

func withheldMessage(hosts []*v1alpha1.Host, consumer v1alpha1.HostConsumer) string {
	if len(hosts) == 0 {
		return ""
	}
	var names []string
	for _, h := range hosts {
		names = append(names, h.Name)
	}
	return fmt.Sprintf("Available hosts (%s) are withheld for %s %s, which is first in the queue and needs more", nameSome(names), consumer.Kind, consumer.Name)
}
