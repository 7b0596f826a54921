// Package clusterapi declares the parts of Cluster API's v1beta2 kinds that the
// controller reads. Upstream: sigs.k8s.io/cluster-api, api/core/v1beta2.
package clusterapi

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// GroupVersion is that of Cluster and Machine.
var GroupVersion = schema.GroupVersion{Group: "cluster.x-k8s.io", Version: "v1beta2"}

// Labels and annotations of the provider contract.
const (
	ClusterNameLabel        = "cluster.x-k8s.io/cluster-name"
	ControlPlaneLabel       = "cluster.x-k8s.io/control-plane"
	ControlPlaneNameLabel   = "cluster.x-k8s.io/control-plane-name"
	DeploymentNameLabel     = "cluster.x-k8s.io/deployment-name"
	PausedAnnotation        = "cluster.x-k8s.io/paused"
	ManagedByAnnotation     = "cluster.x-k8s.io/managed-by"
	BlockMoveAnnotation     = "clusterctl.cluster.x-k8s.io/block-move"
	DeleteForMoveAnnotation = "clusterctl.cluster.x-k8s.io/delete-for-move"
)

// KubeconfigKey holds the admin kubeconfig in the Secret <cluster>-kubeconfig.
const KubeconfigKey = "value"

// Cluster is a workload cluster.
type Cluster struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Paused               bool                `json:"paused"`
		ControlPlaneEndpoint infrav1.APIEndpoint `json:"controlPlaneEndpoint"`
		InfrastructureRef    struct {
			Kind string `json:"kind"`
			Name string `json:"name"`
		} `json:"infrastructureRef"`
		ControlPlaneRef struct {
			Kind string `json:"kind"`
		} `json:"controlPlaneRef"`
		// Topology is set if a ClusterClass supplies the references.
		Topology       *struct{} `json:"topology"`
		ClusterNetwork struct {
			Pods     networkRanges `json:"pods"`
			Services networkRanges `json:"services"`
		} `json:"clusterNetwork"`
	} `json:"spec"`
	Status struct {
		Initialization struct {
			InfrastructureProvisioned bool `json:"infrastructureProvisioned"`
			ControlPlaneInitialized   bool `json:"controlPlaneInitialized"`
		} `json:"initialization"`
		ControlPlane struct {
			DesiredReplicas int `json:"desiredReplicas"`
		} `json:"controlPlane"`
		FailureDomains []infrav1.FailureDomain `json:"failureDomains"`
	} `json:"status"`
}

type networkRanges struct {
	CIDRBlocks []string `json:"cidrBlocks"`
}

// Machine is one node of a Cluster.
type Machine struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		ClusterName   string                  `json:"clusterName"`
		Version       v1alpha1.ReleaseVersion `json:"version"`
		FailureDomain string                  `json:"failureDomain"`
		ProviderID    string                  `json:"providerID"`
		Bootstrap     struct {
			ConfigRef struct {
				Kind string `json:"kind"`
			} `json:"configRef"`
			DataSecretName string `json:"dataSecretName"`
		} `json:"bootstrap"`
	} `json:"spec"`
	Status struct {
		NodeRef struct {
			Name string `json:"name"`
		} `json:"nodeRef"`
		NodeInfo struct {
			MachineID string `json:"machineID"`
		} `json:"nodeInfo"`
		Conditions []struct {
			Type   string `json:"type"`
			Reason string `json:"reason"`
		} `json:"conditions"`
	} `json:"status"`
}

// nodeStages are the reasons of a Machine's condition Deleting before its infrastructure is due.
// KubeadmControlPlane removes the etcd member in a pre-terminate hook.
var nodeStages = []string{"NotDeleting", "InternalError", "WaitingForPreDrainHook", "DrainingNode", "WaitingForVolumeDetach", "WaitingForPreTerminateHook"}

// NodeStage returns the stage of the Machine's deletion if that still needs its Node, and else "".
func (m *Machine) NodeStage() string {
	for _, c := range m.Status.Conditions {
		if c.Type == "Deleting" && slices.Contains(nodeStages, c.Reason) {
			return c.Reason
		}
	}
	return ""
}

// IsControlPlane says whether the Machine, which may be nil, is a control plane.
func (m *Machine) IsControlPlane() bool {
	return m != nil && metav1.HasLabel(m.ObjectMeta, ControlPlaneLabel)
}

// IsPeer says whether two Machines of a namespace, which may be nil, are different control planes of one Cluster.
func (m *Machine) IsPeer(other *Machine) bool {
	return m.IsControlPlane() && other.IsControlPlane() && m.UID != other.UID && m.Spec.ClusterName == other.Spec.ClusterName
}

// Owner returns an object's reference to a Cluster or Machine; its name is empty if there is none.
func Owner(object metav1.Object, kind string) metav1.OwnerReference {
	for _, ref := range object.GetOwnerReferences() {
		if ref.Kind == kind && strings.HasPrefix(ref.APIVersion, GroupVersion.Group+"/") {
			return ref
		}
	}
	return metav1.OwnerReference{}
}

// Paused says whether an object or its Cluster, which may be nil, is paused.
func Paused(object metav1.ObjectMeta, cluster *Cluster) bool {
	return metav1.HasAnnotation(object, PausedAnnotation) || (cluster != nil && cluster.Spec.Paused)
}
