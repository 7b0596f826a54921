package v1alpha1

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// SSHMachine runs a Machine on one Host of a HostInventory.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=sshm,categories=cluster-api
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.metadata.labels['cluster\.x-k8s\.io/cluster-name']`
// +kubebuilder:printcolumn:name="Host",type=string,JSONPath=`.status.hostRef.name`
// +kubebuilder:printcolumn:name="Provider-ID",type=string,priority=1,JSONPath=`.spec.providerID`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type SSHMachine struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// +kubebuilder:default={}
	// +kubebuilder:validation:XValidation:rule="!has(oldSelf.providerID) || (has(self.providerID) && self.providerID == oldSelf.providerID)",message="providerID is immutable once set"
	Spec   SSHMachineSpec   `json:"spec,omitempty"`
	Status SSHMachineStatus `json:"status,omitempty"`
}

// ConsumerUID returns the UID in the consumerRef and the claim of the machine's Host.
func (m *SSHMachine) ConsumerUID() types.UID { return cmp.Or(m.Status.ConsumerUID, m.UID) }

// SSHMachineSpec selects a host.
type SSHMachineSpec struct {
	// ProviderID is that of the Node, by default guestcluster:// and the machine-id as a UUID. The controller sets it,
	// for a control plane also if its bootstrap has not succeeded.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	ProviderID string `json:"providerID,omitempty"`
	// InventoryRef replaces that of the SSHCluster. A change has no effect once status.hostRequest is set.
	// +optional
	InventoryRef *v1alpha1.LocalReference `json:"inventoryRef,omitempty"`
	// HostSelector selects Hosts by label; default is all of the inventory. A change does not move a machine that has a host.
	// +optional
	// +nullable
	HostSelector *v1alpha1.HostSelector `json:"hostSelector,omitempty"`
	// IgnoreResetError completes the machine's deletion when the reset of its host fails. The host stays Quarantined.
	// +optional
	IgnoreResetError bool `json:"ignoreResetError,omitempty"`
}

// SSHMachineStatus is the observed machine.
type SSHMachineStatus struct {
	// Initialization is provisioned when the machine's Node has its providerID.
	// +optional
	Initialization Initialization `json:"initialization,omitempty,omitzero"`
	// HostRequest is set once the bootstrap data is accepted, and does not change.
	// +optional
	HostRequest *HostRequest `json:"hostRequest,omitempty"`
	// HostRef names the Host that is claimed for the machine.
	// +optional
	HostRef *v1alpha1.HostReference `json:"hostRef,omitempty"`
	// ConsumerUID is the UID by which the Host names this machine.
	// It is set once a moved or restored machine has resumed.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	ConsumerUID types.UID `json:"consumerUID,omitempty"`
	// Addresses of the host.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=8
	Addresses []MachineAddress `json:"addresses,omitempty"`
	// FailureDomain is the zone of the host.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	FailureDomain string `json:"failureDomain,omitempty"`
	// Run is the current attempt to bootstrap the host.
	// +optional
	Run *v1alpha1.RunStatus `json:"run,omitempty"`
	// Conditions are Ready, Paused and Bootstrapped.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// HostRequest is what a machine needs from an inventory, besides its selector.
type HostRequest struct {
	// InventoryRef is that of the SSHMachine, or else of the SSHCluster.
	InventoryRef v1alpha1.LocalReference `json:"inventoryRef"`
	// Role is ControlPlane or Worker.
	Role v1alpha1.HostRole `json:"role"`
	// KubernetesVersion is that of the Machine, or else of the inventory.
	KubernetesVersion v1alpha1.ReleaseVersion `json:"kubernetesVersion"`
	// FailureDomain is that of the Machine.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	FailureDomain string `json:"failureDomain,omitempty"`
	// Requirements are what the bootstrap data needs from a host.
	// +optional
	Requirements *HostRequirements `json:"requirements,omitempty"`
}

// HostRequirements exclude the hosts on which a machine cannot work. A field that is not set excludes none.
type HostRequirements struct {
	// CPUs is the least number of logical processors.
	// +optional
	CPUs int32 `json:"cpus,omitempty"`
	// MemoryMiB is the least total memory.
	// +optional
	MemoryMiB int64 `json:"memoryMiB,omitempty"`
	// EvictionHard holds the kubelet's thresholds for disks, such as nodefs.available<10%.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	// +kubebuilder:validation:items:MaxLength=64
	EvictionHard []string `json:"evictionHard,omitempty"`
	// Ports must not be blocked by the host's firewall. An example is 6443/tcp.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=16
	Ports []string `json:"ports,omitempty"`
	// Resolver is true if the host needs a name server that pods can reach.
	// +optional
	Resolver bool `json:"resolver,omitempty"`
}

// MachineAddress is one address of a host.
type MachineAddress struct {
	// Type of the address.
	// +kubebuilder:validation:Enum=Hostname;ExternalIP;InternalIP;ExternalDNS;InternalDNS
	Type string `json:"type"`
	// Address is a name or an IP address.
	// +kubebuilder:validation:MaxLength=256
	Address string `json:"address"`
}

// SSHMachineList is a list of SSHMachines.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type SSHMachineList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []SSHMachine `json:"items"`
}
