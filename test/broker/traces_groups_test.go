package broker_test

import (
	"slices"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// handOverBound is how long a member may keep an instance without being bound, once no member lacks one.
const handOverBound = 3 * time.Minute

// requireWholeGroups fails the trace if a member is bound while another lacks an instance, or if one keeps
// an instance although its group is complete or has failed.
func (m *mixedTrace) requireWholeGroups(leases []v1alpha1.ClusterLease) {
	for _, l := range leases {
		groupWaits := slices.ContainsFunc(leases, func(other v1alpha1.ClusterLease) bool {
			sameRun := l.Spec.GroupSize > 1 && other.Spec.GroupSize > 1 && other.Spec.HolderRef.UID == l.Spec.HolderRef.UID
			return sameRun && other.Wanted() && other.Status.InstanceRef == nil
		})
		since, idle := m.idleSince[l.UID]
		switch {
		case groupWaits && l.Status.BoundTime != nil:
			m.t.Fatalf("invariant broken: lease %s is bound while its group waits", l.Name)
		case !broker.AwaitsGroup(&l):
		case groupWaits:
			m.counts["members seen waiting with an instance"]++
			delete(m.idleSince, l.UID)
		case !idle:
			m.idleSince[l.UID] = time.Now()
		case time.Since(since) > handOverBound:
			m.t.Fatalf("invariant broken: lease %s keeps an instance, and no member of its group waits for one: %s",
				l.Name, l.Status.BoundMessage())
		}
	}
}
