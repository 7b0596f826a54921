package plan

import (
	"fmt"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostedFacts is what is known of the hosted cluster of a provisioned instance.
type HostedFacts struct {
	// Name of the HostedCluster and of its NodePool.
	Name string
	// Gone names what a live GET did not find, or found being deleted.
	Gone string
	// Unavailable says why the control plane does not serve; Unwell what is wrong with nodes.
	Unavailable, Unwell string
	// Rotated: HyperShift wrote another admin kubeconfig than the one handed over.
	Rotated bool
	// Claimed: the instance serves a lease.
	Claimed bool
}

// Hosted judges the health of a hosted cluster. health.Judge decides how long it may be unhealthy.
//
//	HostedCluster or NodePool gone                give up
//	kubeconfig rotated, unclaimed                 give up
//	rotated and claimed, unavailable, unwell      ails: not handed out, said on the lease
//	else                                          runs
func Hosted(f HostedFacts) GuestPlan {
	ails := GuestPlan{Step: GuestAils}
	switch {
	case f.Gone != "":
		return GuestPlan{GuestGiveUp, v1alpha1.ReasonGuestLost, f.Gone + " was deleted: the cluster is lost"}
	case f.Rotated:
		ails.Reason, ails.Message = v1alpha1.ReasonCredentialsChanged, fmt.Sprintf(
			"HyperShift rotated the admin kubeconfig of HostedCluster %s: the published kubeconfig may no longer be valid", f.Name)
		if !f.Claimed {
			ails.Step = GuestGiveUp
		}
		return ails
	case f.Unavailable != "":
		ails.Reason, ails.Message = v1alpha1.ReasonControlPlaneUnavailable, fmt.Sprintf("the control plane of HostedCluster %s is not available: %s", f.Name, f.Unavailable)
	case f.Unwell != "":
		ails.Reason, ails.Message = v1alpha1.ReasonNodesNotReady, fmt.Sprintf("nodes of NodePool %s are not healthy: %s", f.Name, f.Unwell)
	default:
		return GuestPlan{Step: GuestRuns}
	}
	return ails
}
