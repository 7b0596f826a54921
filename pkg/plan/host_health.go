package plan

import (
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostControlPlanes keeps a spare with an unready control plane from being leased. health.Judge decides
// how long that may last. Leased and standalone clusters are in use, and stay Ready.
func HostControlPlanes(i *v1alpha1.ClusterInstance) GuestPlan {
	if i.Spec.ClaimRef != nil || i.Standalone() || i.Status.Host == nil || len(i.Status.Host.UnreadyControlPlanes) == 0 {
		return GuestPlan{}
	}
	return GuestPlan{GuestAils, v1alpha1.ReasonControlPlaneUnavailable, "the API server fails /readyz on Host " +
		strings.Join(i.Status.Host.UnreadyControlPlanes, ", ") + ": check that host and its port 6443"}
}
