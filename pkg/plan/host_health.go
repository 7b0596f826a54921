package plan

import (
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostControlPlanes marks a spare as degraded while one of its control planes is not ready, so that it is not leased.
// health.Judge decides when to replace it. Leased and standalone clusters are in use, and stay Ready.
func HostControlPlanes(i *v1alpha1.ClusterInstance) GuestPlan {
	if i.Spec.ClaimRef != nil || i.Standalone() || i.Status.Host == nil || len(i.Status.Host.UnreadyControlPlanes) == 0 {
		return GuestPlan{}
	}
	return GuestPlan{GuestAils, v1alpha1.ReasonControlPlaneUnavailable, "the API server fails /readyz on Host " +
		strings.Join(i.Status.Host.UnreadyControlPlanes, ", ") + ": check that host and its port 6443"}
}
