// Package topology holds the static facts of each cluster type, for packages
// that cannot depend on a provider: decisions, builders and access checks.
package topology

import (
	"time"

	rbacv1 "k8s.io/api/rbac/v1"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Topology describes a cluster type. The zero value requires nothing.
type Topology struct {
	// Kinds are the third-party kinds that an instance consists of.
	Kinds []Kind
	// Operator names what to install when Kinds are not served, and
	// OperatorMissing is the condition reason. Both default to KubeVirt's.
	Operator        string
	OperatorMissing v1alpha1.Reason
	// RoutesInAllNamespaces is set when Routes are created outside the instance's namespace.
	RoutesInAllNamespaces bool
	// PodRole is the ClusterRole that the controller needs in the namespace if it creates pods for the type.
	PodRole string
	// ExternalHostOnly limits the serving certificate to the external hostname.
	ExternalHostOnly bool
	// PublicCredentials is set when the clusters accept credentials that everyone can download.
	PublicCredentials bool
	// Drained is set when a spare's pods are in its namespace, so that it can leave a cordoned machine.
	Drained bool
	// Autoscaled is set when a cluster may remove idle Nodes by itself.
	Autoscaled bool
	// Unkeepable is set when the controller does not know what a failed guest consists of, or how it is exposed.
	Unkeepable bool
	// SpareMaxAge is the default of a pool's spec.spareMaxAge; zero is no limit.
	SpareMaxAge time.Duration
	// MinimumVM is the smallest VM or node pod that a template may ask for; nil if the type creates none.
	MinimumVM *VMSize
	// Size returns what an instance counts against a budget; nil if it counts nothing.
	Size func(*v1alpha1.ClusterTemplate) Size
	// Fits returns an error if a LimitRange refuses the nodes or VMs; nil if they are not in the instance's namespace.
	Fits func(*v1alpha1.ClusterTemplate, limitrange.Set) error
	// StepRules returns additional permissions for an instance's steps. It may be nil.
	StepRules func(*v1alpha1.ClusterInstance) []rbacv1.PolicyRule
}

// VMSize is the size of a VM, with memory and disk in bytes.
type VMSize struct {
	Cores        int32
	Memory, Disk int64
}

var topologies = map[v1alpha1.ClusterType]Topology{
	v1alpha1.TypeCustom: {Size: customSize, Autoscaled: true, Unkeepable: true},
	v1alpha1.TypeCRC: {
		// crc-org/crc, pkg/crc/validation/validation.go: ValidateCPUs, ValidateMemory, ValidateDiskSize.
		MinimumVM: &VMSize{Cores: 4, Memory: 10752 << 20, Disk: 31 << 30},
		Size:      crcSize,
		Fits:      crcFits,
		Kinds: []Kind{
			{Resource: VirtualMachines, Label: guestcluster.InstanceUIDLabel},
			{Resource: VirtualMachineInstances, Label: guestcluster.EndpointLabel, Condition: ConditionPaused},
			{Resource: DataVolumes, Label: guestcluster.InstanceUIDLabel},
		},
		PublicCredentials: true,
		Drained:           true,
		SpareMaxAge:       480 * time.Hour,
		StepRules: func(i *v1alpha1.ClusterInstance) []rbacv1.PolicyRule {
			return []rbacv1.PolicyRule{WriteRule("configmaps", i.GatherName())}
		},
	},
	v1alpha1.TypePod: {
		// An idle control plane and its node's own processes take about 760Mi.
		MinimumVM: &VMSize{Cores: 1, Memory: 1 << 30},
		Size:      podSize,
		Fits:      podFits,
		PodRole:   PodNodesRole,
		Drained:   true,
		StepRules: func(i *v1alpha1.ClusterInstance) []rbacv1.PolicyRule {
			events := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"events"}, Verbs: []string{"list"}}
			return []rbacv1.PolicyRule{WriteRule("configmaps", i.GatherName()), events}
		},
	},
	v1alpha1.TypeHCP: {
		// openshift/hypershift, cmd/nodepool/kubevirt/create.go: the limits for cores and disk.
		// It has none for memory; 4Gi is that command's default, below those of its API and guides.
		MinimumVM: &VMSize{Cores: 1, Memory: 4 << 30, Disk: 16 << 30},
		Size:      hcpSize,
		Kinds: []Kind{
			{Resource: HostedClusters, Label: guestcluster.InstanceUIDLabel, Condition: ConditionAvailable},
			{Resource: NodePools, Label: guestcluster.InstanceUIDLabel, Condition: ConditionNodesHealthy},
		},
		Operator:              "HyperShift, by the multicluster engine for example",
		OperatorMissing:       v1alpha1.ReasonHyperShiftMissing,
		RoutesInAllNamespaces: true,
		// HyperShift refuses a certificate that shares a name with its own.
		ExternalHostOnly: true,
		StepRules: func(i *v1alpha1.ClusterInstance) []rbacv1.PolicyRule {
			name := i.HostedClusterName()
			return []rbacv1.PolicyRule{{
				APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get"},
				ResourceNames: []string{name + "-admin-kubeconfig", name + "-kubeadmin-password"},
			}, WriteRule("configmaps", i.GatherName())}
		},
	},
}

// Of returns the facts of a cluster type.
func Of(kind v1alpha1.ClusterType) Topology { return topologies[kind] }

// WriteRule permits reading and updating one object of the core API group.
func WriteRule(resource, name string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{
		APIGroups: []string{""}, Resources: []string{resource}, ResourceNames: []string{name},
		Verbs: []string{"get", "update", "patch"},
	}
}
