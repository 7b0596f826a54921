package plan

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostDemand is what leases and Clusters mean for the allocation of an inventory's hosts.
type HostDemand struct {
	Bound BindTimes
	// Waiting has, by the name of the pool, the leases that wait for a cluster on these hosts.
	Waiting map[string][]WaitingLease
	// Clusters are those of Cluster API in the inventory's namespace.
	Clusters []*clusterapi.Cluster
	// Leases and Pools are those that AdmitGroups takes.
	Leases []*v1alpha1.ClusterLease
	Pools  []*v1alpha1.ClusterPool
}

// sortRequests puts the requests that have no hosts into the order in which they get them.
//
// Requests with more specific selectors go first, so that others do not take the only hosts that suit them. The order
// of the queue breaks a tie. But up to the last request of a run that has a cluster, that order alone counts.
func (d HostDemand) sortRequests(waiting []*hostRequest, instances []*v1alpha1.ClusterInstance) {
	d.assignLeases(waiting, instances)
	slices.SortStableFunc(waiting, compareRequests)
	inOrder := 0
	for n, r := range waiting {
		if r.isForNextLease() {
			inOrder = n + 1
		}
	}
	for _, r := range waiting[:inOrder] {
		r.inOrder = true
	}
	slices.SortStableFunc(waiting[inOrder:], func(a, b *hostRequest) int { return b.priority - a.priority })
}

// compareRequests puts the requests for spares last.
func compareRequests(a, b *hostRequest) int {
	if a.lease.Lease == nil || b.lease.Lease == nil {
		return compareBool(a.lease.Lease == nil, b.lease.Lease == nil)
	}
	return compareLeases(a.lease, b.lease)
}

func (r *hostRequest) isForNextLease() bool { return r.lease.first != nil }

// assignLeases finds the lease that each request would serve. A pool's instances go to its leases in order, first
// those that have hosts already. A standalone instance or a machine ranks as a lease of priority 0, as under a budget.
func (d HostDemand) assignLeases(waiting []*hostRequest, instances []*v1alpha1.ClusterInstance) {
	byUID := map[types.UID]*hostRequest{}
	for _, r := range waiting {
		byUID[r.consumer.UID] = r
		own := metav1.ObjectMeta{Name: r.consumer.Name, CreationTimestamp: metav1.NewTime(r.since)}
		r.lease = WaitingLease{Lease: &v1alpha1.ClusterLease{ObjectMeta: own}}
	}
	supply := slices.DeleteFunc(slices.Clone(instances), func(i *v1alpha1.ClusterInstance) bool {
		unreachable := i.Status.ReadyTime != nil && !i.IsReady()
		available := isLive(i) && i.Spec.ClaimRef == nil && !unreachable
		asked := i.Status.Run != nil || WantsHosts(i)
		return i.Standalone() || !(available && asked)
	})
	slices.SortFunc(supply, func(a, b *v1alpha1.ClusterInstance) int {
		return cmp.Or(
			strings.Compare(a.Spec.PoolRef.Name, b.Spec.PoolRef.Name),
			compareBool(byUID[a.UID] != nil, byUID[b.UID] != nil),
			compareAges(a, b),
		)
	})
	var pool string
	var leases []WaitingLease
	for _, i := range supply {
		if i.Spec.PoolRef.Name != pool {
			pool = i.Spec.PoolRef.Name
			leases = slices.SortedFunc(slices.Values(d.Waiting[pool]), compareLeases)
		}
		var next WaitingLease
		if len(leases) > 0 {
			next, leases = leases[0], leases[1:]
		}
		if byUID[i.UID] != nil {
			byUID[i.UID].lease = next
		}
	}
}
