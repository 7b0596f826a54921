package plan

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// MachineFacts is what the next step of an SSHMachine is derived from.
type MachineFacts struct {
	Machine *infrav1.SSHMachine
	// Owner and Cluster are nil if a live read found none.
	Owner   *clusterapi.Machine
	Cluster *clusterapi.Cluster
	// Peers are the Cluster's other control planes, if Owner is a control plane.
	Peers []*clusterapi.Machine
	// Host is the result of MachineHost.
	Host *v1alpha1.Host
	// Named are the claimed Hosts whose consumerRef names an SSHMachine of this name, with any UID.
	Named []*v1alpha1.Host
	// Terminating is true while the namespace is being deleted.
	Terminating bool
}

// MachineStep is what to do about an SSHMachine.
type MachineStep int

// The steps of an SSHMachine, from creation to deletion.
const (
	// MachineReport sets the condition Ready, if the plan has a reason.
	MachineReport MachineStep = iota
	MachineAddFinalizer
	MachineRequestHost
	MachineRecordHost
	MachineDeleteStaleNodes
	MachineStartRun
	MachineFollowRun
	MachineLinkNode
	// MachineResume gives a moved or restored machine its Host again, if its cluster proves that it runs there.
	MachineResume
	// MachineRelease releases the host and waits for its reset.
	MachineRelease
	// MachineAbandon removes the finalizer and leaves the host running.
	MachineAbandon
)

// MachinePlan is the next step of an SSHMachine.
type MachinePlan struct {
	Step    MachineStep
	Reason  v1alpha1.Reason
	Message string
}

// Paused says whether the SSHMachine or its Cluster is paused.
func (f MachineFacts) Paused() bool { return clusterapi.Paused(f.Machine.ObjectMeta, f.Cluster) }

// Next decides the next step.
func (f MachineFacts) Next() MachinePlan {
	m := f.Machine
	switch {
	case m.DeletionTimestamp != nil:
		return f.deletion()
	case f.Paused():
		return MachinePlan{}
	case f.Owner == nil:
		return MachinePlan{Reason: infrav1.ReasonWaitingForOwner, Message: "no Machine owns this SSHMachine yet; if this lasts, check that Cluster API is running, and the Machine's spec.infrastructureRef"}
	case f.Cluster == nil:
		return MachinePlan{Reason: infrav1.ReasonWaitingForOwner, Message: fmt.Sprintf("Cluster %s does not exist: create it", f.Owner.Spec.ClusterName)}
	case !slices.Contains(m.Finalizers, infrav1.MachineFinalizer):
		return MachinePlan{Step: MachineAddFinalizer}
	case f.Host == nil:
		if next, decided := f.hostlessPlan(); decided {
			return next
		}
	case m.Status.Initialization.Provisioned:
		return MachinePlan{Reason: v1alpha1.ReasonProvisioned}
	}
	return f.provisioning()
}

// k0sControlPlanes create neither of the ConfigMaps that kubeadm join reads, cluster-info and kubeadm-config.
var k0sControlPlanes = []string{"K0smotronControlPlane", "K0sControlPlane"}

func (f MachineFacts) provisioning() MachinePlan {
	status := f.Machine.Status
	ended := meta.FindStatusCondition(status.Conditions, infrav1.ConditionBootstrapped)
	switch {
	case ended != nil && ended.Status == metav1.ConditionTrue:
		return MachinePlan{Step: MachineLinkNode}
	case ended != nil:
		return MachinePlan{Reason: v1alpha1.Reason(ended.Reason), Message: ended.Message + f.deletionCaveat()}
	case status.Run != nil && status.Run.UID != "":
		return MachinePlan{Step: MachineFollowRun}
	case f.Owner.DeletionTimestamp != nil:
		return MachinePlan{Reason: infrav1.ReasonWaitingForOwner, Message: "the Machine is being deleted"}
	case f.Host == nil && slices.Contains(k0sControlPlanes, f.Cluster.Spec.ControlPlaneRef.Kind):
		return MachinePlan{Reason: infrav1.ReasonUnsupportedBootstrapData, Message: fmt.Sprintf(
			"Cluster %s has a %s, which runs k0s: only kubeadm is supported, and it cannot join k0s; create the Cluster with another control plane, such as a KubeadmControlPlane",
			f.Cluster.Name, f.Cluster.Spec.ControlPlaneRef.Kind)}
	case !f.Cluster.Status.Initialization.InfrastructureProvisioned:
		return MachinePlan{Reason: infrav1.ReasonWaitingForClusterInfrastructure, Message: "waiting for the endpoint of Cluster " + f.Cluster.Name}
	case f.Owner.Spec.Bootstrap.DataSecretName == "":
		return MachinePlan{Reason: infrav1.ReasonWaitingForBootstrapData, Message: "waiting for the Machine's bootstrap data"}
	case f.Host == nil:
		return MachinePlan{Step: MachineRequestHost}
	case status.HostRef == nil:
		return MachinePlan{Step: MachineRecordHost}
	case status.Run == nil:
		return MachinePlan{Step: MachineDeleteStaleNodes}
	}
	return MachinePlan{Step: MachineStartRun}
}

// deletion keeps a host until Cluster API has finished with its Node. An SSHMachine is
// deleted earlier by hand, with its CRD, or by the foreground deletion of an owner.
func (f MachineFacts) deletion() MachinePlan {
	step, host := f.deletionStep(), f.Machine.Status.HostRef
	switch {
	case step == MachineRelease && f.unresumed() && f.isLastControlPlane():
		return MachinePlan{Reason: infrav1.ReasonLastControlPlane, Message: fmt.Sprintf(
			"the last control plane of Cluster %s was deleted before it had resumed. It stays, because its replacement "+
				"could create an empty cluster. To keep the cluster, make sure that the management cluster reaches "+
				"the endpoint, add a free host if there is none, and follow %s", f.Cluster.Name, replacementGuide)}
	case step != MachineRelease || host == nil:
	case f.Owner.DeletionTimestamp == nil:
		return MachinePlan{Reason: infrav1.ReasonWaitingForOwner,
			Message: fmt.Sprintf("this SSHMachine was deleted before its Machine, so Cluster API 1.14 and later will not drain its Node: "+
				"drain the Node yourself, then delete Machine %s to reset Host %s", f.Owner.Name, host.Name) + f.deletionCaveat()}
	case f.Owner.NodeStage() != "":
		return MachinePlan{Reason: infrav1.ReasonWaitingForOwner,
			Message: fmt.Sprintf("Machine %s still needs Host %s (%s); if this lasts, read the Machine's conditions Deleting and Paused", f.Owner.Name, host.Name, f.Owner.NodeStage())}
	case f.Host != nil && f.isLastControlPlane():
		advice := "With an endpoint of your own and a free host, you can keep the cluster: see " + replacementGuide +
			". Otherwise back the cluster up, then delete the Cluster"
		return MachinePlan{Reason: infrav1.ReasonLastControlPlane,
			Message: fmt.Sprintf("Cluster %s has no other control plane that stays, so Host %s is not reset: it may have "+
				"the only copy of etcd. %s", f.Cluster.Name, host.Name, advice)}
	}
	return MachinePlan{Step: step}
}

const replacementGuide = "docs/reference/cluster-api.md#replace-a-deleted-control-plane"

// isLastControlPlane reports whether an initialized Cluster that is not being deleted has no other control plane that
// has a Node and stays. Cluster API cannot replace this one, because a new control plane has to join a running one.
func (f MachineFacts) isLastControlPlane() bool {
	// A move drops the Cluster's status, but clusterctl moves and saves only initialized Clusters.
	moved := f.Machine.Status.ConsumerUID != "" || f.unresumed()
	initialized := f.Cluster.Status.Initialization.ControlPlaneInitialized || moved
	living := initialized && f.Cluster.DeletionTimestamp == nil
	stays := func(peer *clusterapi.Machine) bool {
		return peer.Status.NodeRef.Name != "" && peer.DeletionTimestamp == nil
	}
	return living && f.Owner.IsControlPlane() && !slices.ContainsFunc(f.Peers, stays)
}

// deletionCaveat returns a warning to append to any advice to delete the Machine, if it is the last control plane.
func (f MachineFacts) deletionCaveat() string {
	if !f.isLastControlPlane() {
		return ""
	}
	return ". But Cluster API does not replace a Cluster's only control plane after its deletion (see " +
		replacementGuide + "): if this one works, replace it with a rollout, which needs a free host, " +
		"or else create the Cluster again"
}

// deletionStep releases a host only while Machine and Cluster exist: Cluster API keeps
// both until the SSHMachine is gone. Otherwise they may live on elsewhere (invariant 15).
func (f MachineFacts) deletionStep() MachineStep {
	moved := func(object metav1.ObjectMeta) bool {
		return metav1.HasAnnotation(object, clusterapi.DeleteForMoveAnnotation)
	}
	switch {
	case !slices.Contains(f.Machine.Finalizers, infrav1.MachineFinalizer):
		return MachineReport
	case f.Terminating:
		return MachineAbandon
	case f.Paused():
		return MachineReport // clusterctl move removes the finalizer itself, and fails if the object is gone
	case f.Owner == nil || f.Cluster == nil || moved(f.Machine.ObjectMeta) || moved(f.Owner.ObjectMeta):
		return MachineAbandon
	}
	return MachineRelease
}

// AwaitMachineReset says what the deletion of a machine waits for after its release; nil for nothing.
func AwaitMachineReset(m *infrav1.SSHMachine, hosts []v1alpha1.Host) *v1alpha1.HostProblem {
	for _, h := range hosts {
		if h.Spec.Claim == nil || h.Spec.Claim.ConsumerUID != m.ConsumerUID() {
			continue
		}
		cause := cmp.Or(hostReady(&h), &metav1.Condition{}).Message
		if h.Status.Phase != v1alpha1.HostQuarantined {
			return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostResetting, Message: fmt.Sprintf("waiting for the reset of Host %s: %s", h.Name, cause)}
		}
		if !m.Spec.IgnoreResetError {
			return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonResetFailed,
				Message: fmt.Sprintf("Host %s is Quarantined; repair it, or set spec.ignoreResetError on this SSHMachine: %s", h.Name, cause)}
		}
	}
	return nil
}
