package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ClusterInstance is one disposable cluster. It serves at most one lease.
//
// +genclient
// +genreconciler:krshapedlogic=false
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=cinst,categories=guestcluster
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Type",type=string,JSONPath=`.spec.type`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.ocpVersion`
// +kubebuilder:printcolumn:name="Lease",type=string,JSONPath=`.spec.claimRef.leaseName`
// +kubebuilder:printcolumn:name="Lease-Namespace",type=string,priority=1,JSONPath=`.spec.claimRef.leaseNamespace`
// +kubebuilder:printcolumn:name="Endpoint",type=string,priority=1,JSONPath=`.status.apiEndpoint`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Stage",type=string,priority=1,JSONPath=`.status.host.stage`
type ClusterInstance struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   ClusterInstanceSpec   `json:"spec"`
	Status ClusterInstanceStatus `json:"status,omitempty"`
}

// ClusterInstanceSpec is immutable except for claimRef, which is set once.
//
// +kubebuilder:validation:XValidation:rule="self.type == oldSelf.type",message="type is immutable"
// +kubebuilder:validation:XValidation:rule="has(self.poolRef) == has(oldSelf.poolRef) && (!has(self.poolRef) || self.poolRef == oldSelf.poolRef)",message="poolRef is immutable"
// +kubebuilder:validation:XValidation:rule="has(self.slot) == has(oldSelf.slot) && (!has(self.slot) || self.slot == oldSelf.slot)",message="slot is immutable"
// +kubebuilder:validation:XValidation:rule="self.template == oldSelf.template",message="template is immutable: delete the instance and create another"
// +kubebuilder:validation:XValidation:rule="has(self.provisioning) == has(oldSelf.provisioning) && (!has(self.provisioning) || self.provisioning == oldSelf.provisioning)",message="provisioning is immutable"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.claimRef) || (has(self.claimRef) && self.claimRef == oldSelf.claimRef)",message="claimRef is set once: an instance serves only one lease"
// +kubebuilder:validation:XValidation:rule="(has(self.poolRef) && has(self.poolRef.uid)) == has(self.slot)",message="poolRef.uid and slot must be set together; omit both for a standalone instance"
// +kubebuilder:validation:XValidation:rule="self.type != 'custom' || (has(self.provisioning) && has(self.provisioning.pipeline))",message="type custom needs provisioning.pipeline"
// +kubebuilder:validation:XValidation:rule="self.type != 'crc' || has(self.template.crcVersion) || (has(self.template.releaseImage) && has(self.template.bundleSSHKeyRef))",message="type crc needs template.crcVersion, or template.releaseImage with template.bundleSSHKeyRef"
// +kubebuilder:validation:XValidation:rule="self.type != 'hcp' || (has(self.template.releaseImage) && !self.template.releaseImage.contains('://'))",message="type hcp needs template.releaseImage, the image of an OpenShift release such as quay.io/openshift-release-dev/ocp-release:4.20.42-multi"
// +kubebuilder:validation:XValidation:rule="self.type == 'hcp' || !(has(self.template.nodePoolReplicas) || has(self.template.controllerAvailabilityPolicy) || has(self.template.idmsRef) || has(self.template.hcpWorkerSSHKeyRef))",message="template.nodePoolReplicas, controllerAvailabilityPolicy, idmsRef and hcpWorkerSSHKeyRef are for type hcp only"
// +kubebuilder:validation:XValidation:rule="self.type == 'custom' || !has(self.template.params)",message="template.params is for type custom only"
// +kubebuilder:validation:XValidation:rule="(self.type == 'host') == has(self.template.host)",message="type host needs template.host, which is for that type only"
// +kubebuilder:validation:XValidation:rule="self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory) || has(self.template.cores) || has(self.template.rootVolumeSize) || has(self.template.storageClassName) || has(self.template.vmNodeSelector))",message="type host takes no releaseImage, memory, cores, rootVolumeSize, storageClassName or vmNodeSelector: choose hosts with hostSelector"
// +kubebuilder:validation:XValidation:rule="(self.type == 'pod') == has(self.template.pod)",message="type pod needs template.pod, which is for that type only"
// +kubebuilder:validation:XValidation:rule="self.type != 'pod' || !(has(self.template.releaseImage) || has(self.template.rootVolumeSize) || has(self.template.storageClassName))",message="type pod takes no releaseImage, rootVolumeSize or storageClassName: its nodes run template.pod.image and have no volumes"
// +kubebuilder:validation:XValidation:rule="self.type == 'custom' || !has(self.provisioning) || !has(self.provisioning.deprovisionPipeline)",message="provisioning.deprovisionPipeline is for type custom only"
// +kubebuilder:validation:XValidation:rule="self.type == 'custom' || !has(self.template.exposure) || self.template.exposure.type != 'External'",message="template.exposure.type External is for type custom only"
// +kubebuilder:validation:XValidation:rule="self.type != 'hcp' || !has(self.template.exposure) || self.template.exposure.type == 'Route'",message="type hcp supports only template.exposure.type Route"
// +kubebuilder:validation:XValidation:rule="self.type == 'crc' || !has(self.template.appsRoutes)",message="template.appsRoutes is for type crc only"
// +kubebuilder:validation:XValidation:rule="self.type == 'crc' || !(has(self.template.crcPreset) || has(self.template.vmCPURequest))",message="template.crcPreset and vmCPURequest are for type crc only"
// +kubebuilder:validation:XValidation:rule="!has(self.template.crcPreset) || self.template.crcPreset != 'okd' || !has(self.template.crcArch) || self.template.crcArch == 'amd64'",message="OKD bundles exist only for amd64: remove template.crcArch, or use crcPreset openshift"
// +kubebuilder:validation:XValidation:rule="self.type == 'crc' || !has(self.template.crc)",message="template.crc is for type crc only"
// +kubebuilder:validation:XValidation:rule="has(self.slot) || !has(self.provisioning) || !has(self.provisioning.keepFailed)",message="provisioning.keepFailed is for pools only"
// +kubebuilder:validation:XValidation:rule="self.type == 'hcp' || !has(self.template.hcp)",message="template.hcp is for type hcp only"
// +kubebuilder:validation:XValidation:rule="self.type == 'crc' || !has(self.provisioning) || !has(self.provisioning.schedulingTimeout)",message="provisioning.schedulingTimeout is for type crc only"
type ClusterInstanceSpec struct {
	// Type is the topology.
	Type ClusterType `json:"type"`
	// PoolRef is the pool the instance was created for; unset for a standalone one.
	// +optional
	PoolRef *OwnerPool `json:"poolRef,omitempty"`
	// Slot is the instance's number in its pool, from 0.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=499
	Slot *int32 `json:"slot,omitempty"`
	// Provisioning configures how the instance is provisioned; its retryLimit is not used.
	// +optional
	Provisioning *Provisioning `json:"provisioning,omitempty"`
	// Template describes the cluster.
	Template ClusterTemplate `json:"template"`
	// ClaimRef is the one lease this instance serves. Written once by the controller.
	// +optional
	ClaimRef *ClaimReference `json:"claimRef,omitempty"`
}

// ClaimReference names the lease that an instance serves.
type ClaimReference struct {
	// LeaseNamespace is the lease's namespace.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	LeaseNamespace string `json:"leaseNamespace"`
	// LeaseName is the lease's name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	LeaseName string `json:"leaseName"`
	// LeaseUID is the lease's UID.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	LeaseUID types.UID `json:"leaseUID"`
}

// InstancePhase summarizes the conditions.
// +kubebuilder:validation:Enum=Provisioning;Ready;Failed;Terminating
type InstancePhase string

const (
	// InstanceProvisioning means that the cluster is being created.
	InstanceProvisioning InstancePhase = "Provisioning"
	// InstanceReady means that provisioning succeeded; condition Ready reports whether it can be bound now.
	InstanceReady InstancePhase = "Ready"
	// InstanceFailed means that the cluster will never be Ready.
	InstanceFailed InstancePhase = "Failed"
	// InstanceTerminating means that the cluster is being deleted.
	InstanceTerminating InstancePhase = "Terminating"
)

// ClusterInstanceStatus is the observed cluster.
//
// +structType=atomic
type ClusterInstanceStatus struct {
	// Phase is derived from conditions.
	// +optional
	Phase InstancePhase `json:"phase,omitempty"`
	// OCPVersion is the version the guest reports.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	OCPVersion string `json:"ocpVersion,omitempty"`
	// Topology is a copy of spec.type, for CI to read.
	// +optional
	// +kubebuilder:validation:MaxLength=16
	Topology string `json:"topology,omitempty"`
	// APIEndpoint is the URL of the guest API, with a Route https://api-<part of the name>-<16 hex>.<ingress domain>;
	// assigned before provisioning and never changed. With exposure External, the server of the provisioned kubeconfig.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	APIEndpoint string `json:"apiEndpoint,omitempty"`
	// Exposure is how apiEndpoint is served, fixed for the instance's life. With an endpoint, empty means Route.
	// +optional
	Exposure ExposureType `json:"exposure,omitempty"`
	// ConsoleURL is the address of the OpenShift web console, if it is exposed.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	ConsoleURL string `json:"consoleURL,omitempty"`
	// KubeconfigSecretRef names the Secret with the kubeconfig, in the instance's namespace.
	// +optional
	KubeconfigSecretRef *LocalReference `json:"kubeconfigSecretRef,omitempty"`
	// ReadyTime is when the instance first became Ready.
	// +optional
	ReadyTime *metav1.Time `json:"readyTime,omitempty"`
	// HealthyAtReady counts the healthy Nodes, APIServices, ClusterOperators and pods of kube-system at readyTime.
	// A spare is withheld while it falls short of these. The key nodeleases is added once a Node has been seen to renew its Lease.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	HealthyAtReady map[string]int32 `json:"healthyAtReady,omitempty"`
	// Run is the current provisioning run.
	// +optional
	Run *RunStatus `json:"run,omitempty"`
	// SetupRun is the current run of template.setup.
	// +optional
	SetupRun *RunStatus `json:"setupRun,omitempty"`
	// Deprovision is the progress of provisioning.deprovisionPipeline.
	// +optional
	Deprovision *DeprovisionStatus `json:"deprovision,omitempty"`
	// Failure reports why the instance is Failed.
	// +optional
	Failure *FailureStatus `json:"failure,omitempty"`
	// CRC identifies the instance's VM, disk and bundle (crc).
	// +optional
	CRC *CRCStatus `json:"crc,omitempty"`
	// HyperShift identifies the instance's HostedCluster (hcp).
	// +optional
	HyperShift *HyperShiftStatus `json:"hyperShift,omitempty"`
	// Host is the state of a cluster on SSH hosts.
	// +optional
	Host *HostClusterStatus `json:"host,omitempty"`
	// Conditions: Ready, Provisioned, GuestAPIReachable, VersionMismatch, RootDiskExpanded, CatalogsReady, ProvisioningAllowed, SetupSucceeded, Kept, Deprovisioned, Deleting.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// CRCStatus identifies the resources of a crc instance.
type CRCStatus struct {
	// VMName is the name of the VirtualMachine.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	VMName string `json:"vmName,omitempty"`
	// DataVolumeName is the name of the root disk's DataVolume and PersistentVolumeClaim.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	DataVolumeName string `json:"dataVolumeName,omitempty"`
	// VMIUID is the UID of the current VirtualMachineInstance; it changes when the VM restarts.
	// +kubebuilder:validation:Type=string
	// +optional
	// +kubebuilder:validation:MaxLength=64
	VMIUID types.UID `json:"vmiUID,omitempty"`
	// Bundle is the source of the disk, recorded before any resource is created.
	// +optional
	Bundle *BundleIdentity `json:"bundle,omitempty"`
}

// BundleIdentity is a CRCBundle as it was when a disk was cloned from it.
type BundleIdentity struct {
	// Name of the CRCBundle.
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// UID of the CRCBundle.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid"`
	// VolumeUID is the UID of the golden volume's PersistentVolumeClaim.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	VolumeUID types.UID `json:"volumeUID"`
	// SHA256 of the bundle file.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	SHA256 string `json:"sha256,omitempty"`
}

// HyperShiftStatus identifies the resources of an hcp instance.
type HyperShiftStatus struct {
	// HostedClusterName is the name of the HostedCluster and NodePool, in the instance's namespace.
	// +kubebuilder:validation:MaxLength=63
	HostedClusterName string `json:"hostedClusterName"`
	// HostedClusterUID is the UID of the HostedCluster; empty until provisioning has succeeded.
	// +kubebuilder:validation:Type=string
	// +optional
	// +kubebuilder:validation:MaxLength=64
	HostedClusterUID types.UID `json:"hostedClusterUID,omitempty"`
	// ControlPlaneNamespace is where HyperShift runs the control plane.
	// +kubebuilder:validation:MaxLength=63
	ControlPlaneNamespace string `json:"controlPlaneNamespace"`
}

// ClusterInstanceList is a list of ClusterInstances.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type ClusterInstanceList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []ClusterInstance `json:"items"`
}
