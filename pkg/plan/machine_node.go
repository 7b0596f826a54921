package plan

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// ProviderIDUser names another Node or SSHMachine that already has the provider ID, or returns "". The Nodes must come
// from the API server and not from a cache, so that two machines with the same ID cannot both miss the other's Node.
func (f MachineFacts) ProviderIDUser(id string, others []corev1.Node, machines []*infrav1.SSHMachine) (user string) {
	if name := nodeWithProviderID(id, others); name != "" {
		return "Node " + name
	}
	for _, m := range machines {
		if m.UID != f.Machine.UID && m.Spec.ProviderID == id {
			user = max(user, "SSHMachine "+m.Name)
		}
	}
	return user
}

// AwaitUnlinkedMachine returns why a stale Node must not be deleted yet, or nil. If a terminating Machine has no
// nodeRef, Cluster API deletes the Node with its provider ID as soon as there is only one, which would then be another
// host's Node.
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
