// Package clusterapi declares the parts of Cluster API's v1beta2 kinds that the
// controller reads. Upstream: sigs.k8s.io/cluster-api, api/core/v1beta2.
package clusterapi

import (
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
			DataSecretName string `json:"dataSecretName"`
		} `json:"bootstrap"`
	} `json:"spec"`
	Status struct {
		NodeInfo struct {
			MachineID string `json:"machineID"`
		} `json:"nodeInfo"`
	} `json:"status"`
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
