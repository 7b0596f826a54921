package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// MoveGuide has the procedures that move a Cluster to another management cluster, and that restore it.
const MoveGuide = "docs/operate/move-or-restore.md"

// unresumed reports whether the machine was moved or restored, and has not got its Host back. Cluster API gives a
// Machine its provider ID only after provisioning. A copy keeps that ID, but not the SSHMachine's status.
func (f MachineFacts) unresumed() bool {
	return f.Owner.Spec.ProviderID != "" && f.Machine.Status.HostRef == nil
}

// ResumeInterval is when a machine that cannot resume tries again. It grows with the machine's age, because each
// attempt on an unreachable cluster occupies a worker until its timeout.
func ResumeInterval(m *infrav1.SSHMachine, now time.Time) time.Duration {
	return min(max(now.Sub(m.CreationTimestamp.Time), 5*time.Second), 30*time.Second)
}

// hostlessPlan decides for a machine without a Host. It reports false if the machine may ask for a free one.
func (f MachineFacts) hostlessPlan() (_ MachinePlan, decided bool) {
	m, message := f.Machine, ""
	earlier := slices.IndexFunc(f.Named, func(h *v1alpha1.Host) bool { return h.Spec.ConsumerRef.UID != m.UID })
	bootstrapped := meta.IsStatusConditionTrue(m.Status.Conditions, infrav1.ConditionBootstrapped)
	switch {
	case m.Spec.ProviderID != "" && len(f.Named) > 0:
		return MachinePlan{Step: MachineResume}, true
	case earlier >= 0:
		h := f.Named[earlier]
		message = fmt.Sprintf("Host %s is claimed for an earlier SSHMachine of this name, so this one takes no host. "+
			"If that host's Node is still wanted, set spec.providerID to the Node's provider ID. "+
			"Otherwise: %s --force-reset", h.Name, recoverCommand(h))
	case m.Spec.ProviderID != "" || m.Status.HostRef != nil || bootstrapped:
		message = "no claimed Host names this SSHMachine in spec.consumerRef, but its Node may still run. " +
			"After a move or a restore, copy the saved Hosts (" + MoveGuide + "). If they are gone, replace the Machine " +
			"with a rollout (docs/reference/cluster-api.md#without-a-backup-of-the-hosts); its former host is not reset"
	default:
		return MachinePlan{}, false
	}
	return MachinePlan{Reason: infrav1.ReasonHostLost, Message: message}, true
}

// Resume returns the status of a moved or restored machine on a Host that names it. nodes are those of the workload
// cluster that have the Host's machine-id. If they do not prove that the machine runs there, it returns the problem.
func (f MachineFacts) Resume(h *v1alpha1.Host, nodes []corev1.Node) (infrav1.SSHMachineStatus, *v1alpha1.HostProblem) {
	m, missing := f.Machine, ""
	switch {
	case len(nodes) != 1:
		missing = fmt.Sprintf("%d Nodes have its machine-id %s, and exactly one must", len(nodes), h.Spec.MachineID)
	case nodes[0].Spec.ProviderID != m.Spec.ProviderID:
		missing = fmt.Sprintf("its Node %s has the provider ID %q, not this machine's",
			nodes[0].Name, nodes[0].Spec.ProviderID)
	}
	if missing != "" {
		return m.Status, &v1alpha1.HostProblem{Reason: infrav1.ReasonHostLost, Message: fmt.Sprintf(
			"Host %s names this SSHMachine, but %s: compare the Machines with the Nodes (%s)",
			h.Name, missing, MoveGuide)}
	}
	// A restored Host has no facts until its next reset. Its label has the full hostname, which the Node may have cut.
	hostname, _ := nodeNames(h)
	node, seen := nodes[0].Status, h.DeepCopy()
	seen.Status.NodeInfo = &v1alpha1.HostNodeInfo{
		InternalIP: nodeAddress(node, corev1.NodeInternalIP),
		Hostname:   cmp.Or(hostname, nodeAddress(node, corev1.NodeHostName)),
	}
	status, consumer := WithHost(m.Status, seen), h.Spec.ConsumerRef
	status.ConsumerUID, status.Initialization.Provisioned = consumer.UID, true
	status.HostRequest = &infrav1.HostRequest{
		InventoryRef: h.Spec.InventoryRef, Role: consumer.Role, FailureDomain: f.Owner.Spec.FailureDomain,
		KubernetesVersion: cmp.Or(f.Owner.Spec.Version, v1alpha1.ReleaseVersion(node.NodeInfo.KubeletVersion)),
	}
	return status, nil
}

func nodeAddress(node corev1.NodeStatus, kind corev1.NodeAddressType) string {
	for _, address := range node.Addresses {
		if address.Type == kind {
			return address.Address
		}
	}
	return ""
}
