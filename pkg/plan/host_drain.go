package plan

import (
	"cmp"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// SpareToDelete returns the pool's instance without a lease that keeps a host from being drained, or nil.
// A failed instance and one that only bootstraps on the host release it anyway. The allocator ends a mere reservation.
func (f HostFacts) SpareToDelete() *v1alpha1.ClusterInstance {
	h, i := f.Host, f.Instance
	if !h.Spec.Drain || h.Spec.Claim == nil || i == nil {
		return nil
	}
	spare := !i.Standalone() && i.Spec.ClaimRef == nil
	if !spare || f.releasesSoon() {
		return nil
	}
	return i
}

// releasesSoon says whether the instance gives up the host without being asked to.
func (f HostFacts) releasesSoon() bool {
	ending := f.Instance.DeletionTimestamp != nil || f.Instance.IsFailed()
	return ending || f.Host.Spec.ConsumerRef.Role == v1alpha1.HostRoleBootstrap
}

// drainAwaits says what frees a host that has a consumer.
func (f HostFacts) drainAwaits() string {
	switch i := f.Instance; {
	case f.Host.Spec.Claim == nil:
		return "the drain ends that reservation"
	case f.Host.Spec.ConsumerRef.Kind == infrav1.MachineKind && f.Host.Spec.ConsumerRef.Role == v1alpha1.HostRoleControlPlane:
		return "the drain waits until its Machine is gone. Do not delete a Cluster's only control plane: move it to a free " +
			"host with a rollout (spec.rollout.after of the KubeadmControlPlane), unless the endpoint is this host's address"
	case f.Host.Spec.ConsumerRef.Kind == infrav1.MachineKind:
		return "the drain waits until you delete its Machine"
	case i != nil && i.IsKept():
		return "provisioning.keepFailed keeps that failed guest, so the drain waits until that ends or you delete the instance"
	case i == nil || f.releasesSoon():
		return "the drain waits for the host's release"
	case i.Spec.ClaimRef != nil:
		return fmt.Sprintf("the drain waits for the end of lease %s/%s", i.Spec.ClaimRef.LeaseNamespace, i.Spec.ClaimRef.LeaseName)
	case i.Standalone():
		return "it has no pool, so the drain waits until you delete it"
	}
	return "the drain deletes that spare"
}

func (f HostFacts) drainedState() HostState {
	h, message := f.Host, "the host is drained"
	if check := h.Status.LastCheck; check != nil && check.Problem != nil {
		message += fmt.Sprintf(", and its last check found %s", check.Problem.Reason)
	}
	return HostState{v1alpha1.HostUnavailable, v1alpha1.ReasonHostDrained,
		fmt.Sprintf("%s. To return it to service: kubectl guestcluster uncordon -n %s %s", message, h.Namespace, h.Name)}
}

// MaintenanceBegins is true for a drained host whose status does not show that yet.
func (f HostFacts) MaintenanceBegins() bool {
	shown := cmp.Or(hostReady(f.Host), &metav1.Condition{}).Reason == string(v1alpha1.ReasonHostDrained)
	return f.State().Reason == v1alpha1.ReasonHostDrained && !shown
}
