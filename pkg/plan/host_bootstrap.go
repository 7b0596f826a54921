package plan

import (
	"fmt"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// AwaitBootstrapReset keeps an instance from being Ready until its released bootstrap
// host has passed a reset. h is a live read of that Host, or nil if it does not exist.
func AwaitBootstrapReset(i *v1alpha1.ClusterInstance, h *v1alpha1.Host) GuestPlan {
	released := i.Status.Host.ReleasedHost
	giveUp := func(cause string) GuestPlan {
		return GuestPlan{Step: GuestGiveUp, Reason: v1alpha1.ReasonBootstrapHostNotReset, Message: fmt.Sprintf(
			"bootstrap Host %s may still have the cluster's keys, so the cluster is destroyed: %s; see kubectl get chost -n %s", released.Name, cause, i.Namespace)}
	}
	switch {
	case h == nil || h.UID != released.UID:
		return giveUp("the Host was deleted")
	case h.Spec.Claim == nil || h.Spec.Claim.ConsumerUID != i.UID:
		return GuestPlan{} // only a verified reset removes a claim (invariant 15)
	case h.Status.Phase == v1alpha1.HostQuarantined:
		return giveUp(hostReady(h).Message)
	}
	wait := BootstrapResetPending(i)
	if ready := hostReady(h); h.Status.Phase == v1alpha1.HostResetting && ready.Reason != string(v1alpha1.ReasonHostResetting) {
		wait.Message += "; " + ready.Reason + ": " + ready.Message
	}
	return wait
}

// BootstrapResetPending is the plan while the result of that reset is unknown.
func BootstrapResetPending(i *v1alpha1.ClusterInstance) GuestPlan {
	return GuestPlan{Step: GuestAils, Reason: v1alpha1.ReasonBootstrapHostResetting, Message: fmt.Sprintf(
		"waiting for the reset that removes the cluster's keys from bootstrap Host %s; if it fails, the cluster is destroyed", i.Status.Host.ReleasedHost.Name)}
}
