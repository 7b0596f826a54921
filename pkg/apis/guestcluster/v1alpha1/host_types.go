package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Host is one machine of a HostInventory. The controller writes it;
// administrators edit the inventory and act on a Host through annotations and spec.drain.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=chost,categories=guestcluster
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Address",type=string,JSONPath=`.spec.address`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Consumer",type=string,JSONPath=`.spec.consumerRef.name`
// +kubebuilder:printcolumn:name="Arch",type=string,JSONPath=`.status.nodeInfo.architecture`
// +kubebuilder:printcolumn:name="CPUs",type=integer,JSONPath=`.status.nodeInfo.cpus`
// +kubebuilder:printcolumn:name="Memory-MiB",type=integer,JSONPath=`.status.nodeInfo.memoryMiB`
// +kubebuilder:printcolumn:name="OS",type=string,priority=1,JSONPath=`.status.nodeInfo.operatingSystem`
// +kubebuilder:printcolumn:name="Machine-ID",type=string,priority=1,JSONPath=`.spec.machineID`
// +kubebuilder:printcolumn:name="Suitable",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Suitable")].status`
// +kubebuilder:printcolumn:name="Drain",type=boolean,priority=1,JSONPath=`.spec.drain`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type Host struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   HostSpec   `json:"spec"`
	Status HostStatus `json:"status,omitempty"`
}

// HostSpec holds the host's settings, and the state that a backup must keep.
//
// +kubebuilder:validation:XValidation:rule="self.address == oldSelf.address && self.port == oldSelf.port",message="address and port are immutable"
// +kubebuilder:validation:XValidation:rule="self.inventoryRef == oldSelf.inventoryRef",message="inventoryRef is immutable"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.consumerRef) || !has(self.consumerRef) || self.consumerRef == oldSelf.consumerRef",message="consumerRef cannot change from one consumer to another"
// +kubebuilder:validation:XValidation:rule="has(oldSelf.consumerRef) || !has(self.consumerRef) || !has(oldSelf.claim)",message="a host cannot get a consumer before its reset has passed"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.claim) || has(self.claim) || has(oldSelf.reset)",message="only a reset removes the claim"
// +kubebuilder:validation:XValidation:rule="!has(self.reset) || (has(self.claim) && !has(self.consumerRef))",message="reset needs a claim and no consumerRef"
type HostSpec struct {
	// InventoryRef names the HostInventory that lists the host.
	InventoryRef LocalReference `json:"inventoryRef"`

	HostSettings `json:",inline"`

	// Drain takes the host out of service for maintenance. It gets no new consumer, its pool's spare is deleted, and it is
	// reset after its release. Once Drain is unset, the host is checked before it is allocated. The inventory does not change this field.
	// +optional
	Drain bool `json:"drain,omitempty"`
	// NodeAddressSource selects the Node's address if the host has no nodeAddress and is not listed by an
	// IPv4 address of its own. It is set when the Host is created, or by the inventory's annotation node-address-source. A Host without it uses DefaultRoute.
	// +optional
	NodeAddressSource NodeAddressSource `json:"nodeAddressSource,omitempty"`
	// HostKey is the pinned SSH host key, in authorized_keys format.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	HostKey string `json:"hostKey,omitempty"`
	// BastionHostKey is the pinned SSH host key of the bastion.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	BastionHostKey string `json:"bastionHostKey,omitempty"`
	// MachineID is the machine-id that the host last reported while it had no claim.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	MachineID string `json:"machineID,omitempty"`
	// ConsumerRef is the object for which the host is reserved.
	// +optional
	ConsumerRef *HostConsumer `json:"consumerRef,omitempty"`
	// Claim allows the consumer to change the host. It is set once all of the consumer's hosts are reserved,
	// and removed when a reset has passed verification.
	// +optional
	Claim *HostClaim `json:"claim,omitempty"`
	// Reset is set when the consumer or an administrator releases the host.
	// +optional
	Reset *HostReset `json:"reset,omitempty"`
}

// NodeAddressSource is a rule that selects one of a host's addresses for its Node.
// +kubebuilder:validation:Enum=SSH;DefaultRoute
type NodeAddressSource string

const (
	// NodeAddressFromSSH selects the address that SSH reaches, or an IPv4 address of the same interface.
	NodeAddressFromSSH NodeAddressSource = "SSH"
	// NodeAddressFromDefaultRoute selects the source address of the default route.
	NodeAddressFromDefaultRoute NodeAddressSource = "DefaultRoute"
)

// HostRole is the role of a host in its cluster.
// +kubebuilder:validation:Enum=Bootstrap;ControlPlane;Worker
type HostRole string

// Roles of a host.
const (
	HostRoleBootstrap    HostRole = "Bootstrap"
	HostRoleControlPlane HostRole = "ControlPlane"
	HostRoleWorker       HostRole = "Worker"
)

// HostConsumer names the object that uses a host, in the Host's namespace.
type HostConsumer struct {
	// Kind of the consumer.
	// +kubebuilder:validation:MaxLength=63
	Kind string `json:"kind"`
	// Name of the consumer.
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// UID of the consumer.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid"`
	// Role of the host in the consumer's cluster.
	Role HostRole `json:"role"`
}

// HostClaim identifies one use of a host. The claim file on the host holds the same values.
type HostClaim struct {
	// ClusterUID is the UID of the management cluster's namespace kube-system.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	ClusterUID types.UID `json:"clusterUID"`
	// HostUID is the UID that the Host had when it was claimed.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	HostUID types.UID `json:"hostUID"`
	// ConsumerUID is the UID of the consumer.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	ConsumerUID types.UID `json:"consumerUID"`
}

// HostResetMode controls what a reset may do.
// +kubebuilder:validation:Enum=Normal;Force;AcceptState
type HostResetMode string

const (
	// HostResetNormal cleans a host whose claim file matches, then compares it with the baseline.
	HostResetNormal HostResetMode = "Normal"
	// HostResetForce also cleans a host whose claim file was deleted, and needs no baseline.
	HostResetForce HostResetMode = "Force"
	// HostResetAcceptState cleans nothing and ignores the baseline. It passes if no Kubernetes is on the host.
	HostResetAcceptState HostResetMode = "AcceptState"
)

// HostReset is a request to reset a host.
type HostReset struct {
	// HostUID is the UID of the Host at the time of the request. A restored Host does not act on it.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	HostUID types.UID `json:"hostUID"`
	// Generation is the Host's generation at the time of the request. It makes the names of runs unique.
	Generation int64 `json:"generation"`
	// Mode of the reset.
	Mode HostResetMode `json:"mode"`
	// AcceptedDifferences is the differencesID that an administrator accepted. Verification passes with exactly those differences.
	// +optional
	// +kubebuilder:validation:MaxLength=16
	AcceptedDifferences string `json:"acceptedDifferences,omitempty"`
	// Attempt counts the runs that ended without a report. It is 3 for a reset that is too late to be repeated.
	// +optional
	Attempt int32 `json:"attempt,omitempty"`
	// Failure reports why the reset failed. It quarantines the host.
	// +optional
	Failure *HostProblem `json:"failure,omitempty"`
}

// HostProblem reports why a host cannot be used.
type HostProblem struct {
	// Reason becomes the reason of the condition Ready.
	// +kubebuilder:validation:MaxLength=128
	Reason Reason `json:"reason"`
	// Message states the cause and what to do.
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message"`
	// DifferencesID identifies the list of differences from the baseline. Hosts with the same list have the same ID.
	// +optional
	// +kubebuilder:validation:MaxLength=16
	DifferencesID string `json:"differencesID,omitempty"`
	// PresentedKey is the SSH host key that differs from the pinned one.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	PresentedKey string `json:"presentedKey,omitempty"`
	// Bastion is true when the bastion presented that key.
	// +optional
	Bastion bool `json:"bastion,omitempty"`
	// Claim is the content of an unexpected claim file on the host.
	// +optional
	Claim *HostClaim `json:"claim,omitempty"`
}

// HostPhase summarizes a Host's state.
// +kubebuilder:validation:Enum=Checking;Available;Unavailable;InUse;Resetting;Quarantined
type HostPhase string

// Phases of a Host. Only an Available host is allocated.
const (
	HostChecking    HostPhase = "Checking"
	HostAvailable   HostPhase = "Available"
	HostUnavailable HostPhase = "Unavailable"
	HostInUse       HostPhase = "InUse"
	HostResetting   HostPhase = "Resetting"
	HostQuarantined HostPhase = "Quarantined"
)

// HostStatus is the observed host.
//
// +structType=atomic
type HostStatus struct {
	// Phase is derived from the spec and the last check.
	// +optional
	Phase HostPhase `json:"phase,omitempty"`
	// NodeInfo holds the facts that were last read from the host.
	// +optional
	NodeInfo *HostNodeInfo `json:"nodeInfo,omitempty"`
	// LastCheck is the result of the last check, or of a reset that passed, found another claim or could not reach the host.
	// +optional
	LastCheck *HostCheck `json:"lastCheck,omitempty"`
	// ResetRequestTime is when the host was released, or when an administrator last recovered or resumed it.
	// A reset that has not connected within two hours of that time needs an administrator.
	// +optional
	ResetRequestTime *metav1.Time `json:"resetRequestTime,omitempty"`
	// LastMachine describes the last SSHMachine that released the host.
	// +optional
	LastMachine *HostLastMachine `json:"lastMachine,omitempty"`
	// Conditions are Ready, Suitable, HostnameUnique, MachineUnique and Deleting.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// HostLastMachine is what a host's reset and its next allocation need to know of a deleted SSHMachine.
type HostLastMachine struct {
	// UID of the SSHMachine.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid"`
	// Owner is the control plane or MachineDeployment whose next machine gets the host first, for three minutes after ResetTime.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	Owner string `json:"owner,omitempty"`
	// ResetTime is when the reset after this machine passed.
	// +optional
	ResetTime *metav1.Time `json:"resetTime,omitempty"`
	// FailedBootstraps counts the consecutive machines that got no Node on this host. Hosts with fewer are allocated first.
	// +optional
	FailedBootstraps int32 `json:"failedBootstraps,omitempty"`
	// LeaveEtcd is true if the machine may have an etcd member that Cluster API does not know. The reset removes it first.
	// +optional
	LeaveEtcd bool `json:"leaveEtcd,omitempty"`
}

// HostCheck is the result of checking a host.
type HostCheck struct {
	// ID identifies the check.
	// +kubebuilder:validation:MaxLength=128
	ID string `json:"id"`
	// Time at which the result was recorded.
	Time metav1.Time `json:"time"`
	// Inputs is a hash of the connection settings. A change repeats the check, and a drain clears it.
	// +kubebuilder:validation:MaxLength=64
	Inputs string `json:"inputs"`
	// Problem is set when the check failed.
	// +optional
	Problem *HostProblem `json:"problem,omitempty"`
	// Failures counts consecutive failed checks, for the backoff.
	// +optional
	Failures int32 `json:"failures,omitempty"`
}

// HostNodeInfo holds facts about a host.
type HostNodeInfo struct {
	// MachineID is the content of /etc/machine-id.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	MachineID string `json:"machineID,omitempty"`
	// BootID changes with every boot.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	BootID string `json:"bootID,omitempty"`
	// Hostname of the host. Its Node has the name of the Host instead.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Hostname string `json:"hostname,omitempty"`
	// Architecture is amd64 or arm64 on a supported host.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Architecture string `json:"architecture,omitempty"`
	// OperatingSystem is ID and VERSION_ID of os-release, such as debian-12.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	OperatingSystem string `json:"operatingSystem,omitempty"`
	// KernelVersion is the kernel's release.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	KernelVersion string `json:"kernelVersion,omitempty"`
	// CgroupVersion is 1 or 2.
	// +optional
	CgroupVersion int32 `json:"cgroupVersion,omitempty"`
	// CPUs is the number of logical processors.
	// +optional
	CPUs int32 `json:"cpus,omitempty"`
	// MemoryMiB is the total memory.
	// +optional
	MemoryMiB int64 `json:"memoryMiB,omitempty"`
	// RootVolumeGiB is the size of the root file system.
	// +optional
	RootVolumeGiB int64 `json:"rootVolumeGiB,omitempty"`
	// InternalIP is the IPv4 address of the host's Node.
	// +optional
	// +kubebuilder:validation:MaxLength=45
	InternalIP string `json:"internalIP,omitempty"`
	// Interface is the network interface that has InternalIP.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Interface string `json:"interface,omitempty"`
	// NodeFS is the file system of /var/lib/kubelet.
	// +optional
	NodeFS *HostFileSystem `json:"nodeFS,omitempty"`
	// ImageFS is the file system of /var/lib/containerd.
	// +optional
	ImageFS *HostFileSystem `json:"imageFS,omitempty"`
	// Network holds the host's networks, resolvers and firewall.
	// +optional
	Network *HostNetwork `json:"network,omitempty"`
}

// HostFileSystem is the size and the free space of a file system.
type HostFileSystem struct {
	// CapacityMiB is its size.
	CapacityMiB int64 `json:"capacityMiB"`
	// AvailableMiB is the free space, without the part that is reserved for root.
	AvailableMiB int64 `json:"availableMiB"`
	// Inodes is the number of inodes; 0 if there is no limit.
	// +optional
	Inodes int64 `json:"inodes,omitempty"`
	// InodesFree is the number of unused inodes.
	// +optional
	InodesFree int64 `json:"inodesFree,omitempty"`
}

// HostNetwork holds facts about a host's network.
type HostNetwork struct {
	// SSHIP is the IPv4 address that SSH reached, or one of the same interface.
	// +optional
	// +kubebuilder:validation:MaxLength=15
	SSHIP string `json:"sshIP,omitempty"`
	// Addresses are the host's IPv4 addresses with their prefix lengths. That of the Node is the first.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=18
	Addresses []string `json:"addresses,omitempty"`
	// Routes are the destinations of the host's IPv4 routes, without the default route and the subnets of Addresses.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=18
	Routes []string `json:"routes,omitempty"`
	// Resolvers are the name servers that pods would get.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=3
	// +kubebuilder:validation:items:MaxLength=45
	Resolvers []string `json:"resolvers,omitempty"`
	// Blocked lists the cluster traffic that the host's firewall drops, whatever its source. firewalld is not included.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Blocked []BlockedTraffic `json:"blocked,omitempty"`
}

// BlockedTraffic is traffic that a host's firewall drops.
type BlockedTraffic struct {
	// Traffic is a port such as 6443/tcp, or forward for the packets of pods.
	// +kubebuilder:validation:MaxLength=16
	Traffic string `json:"traffic"`
	// Firewall is ufw, iptables, or a table of nftables.
	// +kubebuilder:validation:MaxLength=64
	Firewall string `json:"firewall"`
}

// HostList is a list of Hosts.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type HostList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Host `json:"items"`
}
