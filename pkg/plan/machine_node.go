package plan

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// ProviderIDHolder names another host's Node or SSHMachine that has a provider ID, or none. The Nodes are
// listed live, so two machines that link at the same moment cannot both miss the other's Node.
func (f MachineFacts) ProviderIDHolder(id string, others []corev1.Node, machines []*infrav1.SSHMachine) (holder string) {
	if name := nodeWithProviderID(id, others); name != "" {
		return "Node " + name
	}
	for _, m := range machines {
		if m.UID != f.Machine.UID && m.Spec.ProviderID == id {
			holder = max(holder, "SSHMachine "+m.Name)
		}
	}
	return holder
}

// AwaitUnlinkedMachine says why a stale Node must stay; nil if it may be deleted. Cluster API links a deleted
// Machine to a Node as soon as exactly one has its provider ID, and then deletes that Node.
func (f MachineFacts) AwaitUnlinkedMachine(stale corev1.Node, others []corev1.Node, machines []*clusterapi.Machine) *v1alpha1.HostProblem {
	twin := nodeWithProviderID(stale.Spec.ProviderID, others)
	for _, m := range append(slices.Clip(machines), f.Owner) {
		unlinked := m.DeletionTimestamp != nil && m.Status.NodeRef.Name == "" && m.Spec.ClusterName == f.Cluster.Name
		if twin != "" && unlinked && m.Spec.ProviderID == stale.Spec.ProviderID {
			return &v1alpha1.HostProblem{Reason: infrav1.ReasonWaitingForNodeRemoval, Message: fmt.Sprintf(
				"Node %s must stay until Machine %s is gone, or Cluster API would delete Node %s, which has the same provider ID",
				stale.Name, m.Name, twin)}
		}
	}
	return nil
}

func nodeWithProviderID(id string, nodes []corev1.Node) string {
	for _, node := range nodes {
		if id != "" && node.Spec.ProviderID == id {
			return node.Name
		}
	}
	return ""
}
