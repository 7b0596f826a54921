package plan

import (
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostControlPlanes keeps a spare with an unready control plane from being leased, and fails
// it like an unreachable one. Since, peers and failing are as in ProbeFacts. Leased and standalone clusters are in use, and stay Ready.
func HostControlPlanes(i *v1alpha1.ClusterInstance, since time.Time, peers, failing int, now time.Time) GuestPlan {
	if i.Spec.ClaimRef != nil || i.Standalone() || i.Status.Host == nil || len(i.Status.Host.UnreadyControlPlanes) == 0 {
		return GuestPlan{}
	}
	next := GuestPlan{GuestAils, v1alpha1.ReasonControlPlaneUnavailable, "the API server fails /readyz on Host " +
		strings.Join(i.Status.Host.UnreadyControlPlanes, ", ") + ": check that host and its port 6443"}
	if degradedTooLong(i.Status.ReadyTime != nil, since, peers, failing, now) {
		next.Step = GuestGiveUp
	}
	return next
}
