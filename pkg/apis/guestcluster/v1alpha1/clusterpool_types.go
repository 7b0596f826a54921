package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ClusterPool keeps a supply of interchangeable clusters for leases.
//
// +genclient
// +genreconciler:krshapedlogic=false
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=cpool,categories=guestcluster
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.warmSpares,statuspath=.status.availableInstances
// +kubebuilder:printcolumn:name="Type",type=string,JSONPath=`.spec.type`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Available",type=integer,JSONPath=`.status.availableInstances`
// +kubebuilder:printcolumn:name="Leased",type=integer,JSONPath=`.status.leasedInstances`
// +kubebuilder:printcolumn:name="Total",type=integer,JSONPath=`.status.totalInstances`
// +kubebuilder:printcolumn:name="Max",type=integer,JSONPath=`.spec.maxSize`
// +kubebuilder:printcolumn:name="Waiting",type=integer,JSONPath=`.status.pendingLeases`
// +kubebuilder:printcolumn:name="Provisioning",type=integer,priority=1,JSONPath=`.status.provisioningInstances`
// +kubebuilder:printcolumn:name="Failed",type=integer,priority=1,JSONPath=`.status.failedInstances`
// +kubebuilder:printcolumn:name="Failures",type=integer,priority=1,JSONPath=`.status.consecutiveFailures`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 40",message="a pool's name may have at most 40 characters"
type ClusterPool struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   ClusterPoolSpec   `json:"spec"`
	Status ClusterPoolStatus `json:"status,omitempty"`
}

// ClusterPoolSpec is the desired state of a pool.
//
// +kubebuilder:validation:XValidation:rule="self.type == oldSelf.type",message="type is immutable: create another pool"
// +kubebuilder:validation:XValidation:rule="self.minSize <= self.maxSize",message="minSize may not exceed maxSize"
// +kubebuilder:validation:XValidation:rule="self.warmSpares <= self.maxSize",message="warmSpares may not exceed maxSize"
// +kubebuilder:validation:XValidation:rule="!has(self.schedules) || self.schedules.all(s, (!has(s.minSize) || s.minSize <= self.maxSize) && (!has(s.warmSpares) || s.warmSpares <= self.maxSize))",message="a schedule's minSize and warmSpares may not exceed maxSize"
// +kubebuilder:validation:XValidation:rule="self.type != 'custom' || (has(self.provisioning) && has(self.provisioning.pipeline))",message="type custom needs provisioning.pipeline"
// +kubebuilder:validation:XValidation:rule="self.type != 'crc' || has(self.template.crcVersion) || (has(self.template.releaseImage) && has(self.template.bundleSSHKeyRef))",message="type crc needs template.crcVersion, or template.releaseImage with template.bundleSSHKeyRef"
// +kubebuilder:validation:XValidation:rule="self.type != 'hcp' || (has(self.template.releaseImage) && !self.template.releaseImage.contains('://'))",message="type hcp needs template.releaseImage, the image of an OpenShift release such as quay.io/openshift-release-dev/ocp-release:4.20.42-multi"
// +kubebuilder:validation:XValidation:rule="self.type == 'crc' || !(has(self.template.crcVersion) || has(self.template.crcArch) || has(self.template.bundleSSHKeyRef))",message="template.crcVersion, crcArch and bundleSSHKeyRef are for type crc only"
// +kubebuilder:validation:XValidation:rule="self.type == 'hcp' || !(has(self.template.nodePoolReplicas) || has(self.template.controllerAvailabilityPolicy) || has(self.template.idmsRef) || has(self.template.hcpWorkerSSHKeyRef))",message="template.nodePoolReplicas, controllerAvailabilityPolicy, idmsRef and hcpWorkerSSHKeyRef are for type hcp only"
// +kubebuilder:validation:XValidation:rule="self.type != 'custom' || !has(self.template.releaseImage)",message="template.releaseImage is for types crc and hcp only: pass values to a custom Pipeline through template.params"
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
// +kubebuilder:validation:XValidation:rule="self.type != 'custom' || !has(self.provisioning) || !has(self.provisioning.keepFailed)",message="provisioning.keepFailed is not for type custom"
// +kubebuilder:validation:XValidation:rule="self.type == 'hcp' || !has(self.template.hcp)",message="template.hcp is for type hcp only"
// +kubebuilder:validation:XValidation:rule="self.type == 'crc' || !has(self.provisioning) || !has(self.provisioning.schedulingTimeout)",message="provisioning.schedulingTimeout is for type crc only"
type ClusterPoolSpec struct {
	// Type is the topology of the clusters. Immutable.
	Type ClusterType `json:"type"`
	// MinSize is the minimum number of instances, claimed ones included.
	// +optional
	// +kubebuilder:default=0
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=500
	MinSize int32 `json:"minSize"`
	// WarmSpares is the number of Ready unclaimed instances to keep ahead of demand.
	// +optional
	// +kubebuilder:default=0
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=500
	WarmSpares int32 `json:"warmSpares"`
	// Schedules override minSize and warmSpares during recurring windows. Where windows overlap, the first
	// schedule in the list applies.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(a, self.exists_one(b, a.name == b.name))",message="each schedule needs a name of its own"
	Schedules []PoolSchedule `json:"schedules,omitempty"`
	// MaxSize is the maximum number of instances, including failed and terminating ones.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=500
	MaxSize int32 `json:"maxSize"`
	// MaxConcurrent is how many instances may provision at one time.
	// +optional
	// +kubebuilder:default=3
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=500
	MaxConcurrent int32 `json:"maxConcurrent"`
	// Paused stops creation and scale-down; leases still bind to Ready instances and release still works.
	// +optional
	Paused bool `json:"paused,omitempty"`
	// AllowedNamespaces selects the namespaces whose leases may use the pool; default is the pool's own only.
	// +optional
	AllowedNamespaces *NamespaceSelector `json:"allowedNamespaces,omitempty"`
	// UpdateStrategy controls the replacement of unclaimed instances whose template is stale.
	// +optional
	// +kubebuilder:default=OnReplenish
	UpdateStrategy UpdateStrategy `json:"updateStrategy,omitempty"`
	// SpareMaxAge is how long after becoming Ready an unclaimed instance is replaced; default 480h for crc, else none.
	// +optional
	SpareMaxAge *Duration `json:"spareMaxAge,omitempty"`
	// Lease holds limits and defaults of the pool's leases.
	// +optional
	Lease *LeasePolicy `json:"lease,omitempty"`
	// Provisioning configures how instances are provisioned.
	// +optional
	Provisioning *Provisioning `json:"provisioning,omitempty"`
	// Template describes the cluster of each instance.
	Template ClusterTemplate `json:"template"`
}

// UpdateStrategy controls the replacement of unclaimed instances whose template is
// stale: OnReplenish replaces them one at a time while no lease is pending, Recreate
// at once, and never binds them.
// +kubebuilder:validation:Enum=OnReplenish;Recreate
type UpdateStrategy string

const (
	// UpdateOnReplenish replaces stale spares one at a time while no lease is pending.
	UpdateOnReplenish UpdateStrategy = "OnReplenish"
	// UpdateRecreate replaces stale spares at once.
	UpdateRecreate UpdateStrategy = "Recreate"
)

// NamespaceSelector is a label selector over namespaces; an empty one selects all.
type NamespaceSelector struct {
	// MatchLabels must all be present.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	MatchLabels map[string]LabelValue `json:"matchLabels,omitempty"`
	// MatchExpressions must all match.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	MatchExpressions []NamespaceRequirement `json:"matchExpressions,omitempty"`
}

// NamespaceRequirement is one expression of a NamespaceSelector.
//
// +kubebuilder:validation:XValidation:rule="(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",message="In and NotIn need values; Exists and DoesNotExist take none; if you delete its last entry, a selector matches everything"
type NamespaceRequirement struct {
	// Key of the label.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=317
	Key string `json:"key"`
	// Operator relates key and values.
	// +kubebuilder:validation:Enum=In;NotIn;Exists;DoesNotExist
	Operator metav1.LabelSelectorOperator `json:"operator"`
	// Values for In and NotIn.
	// +optional
	// +kubebuilder:validation:MaxItems=32
	Values []LabelValue `json:"values,omitempty"`
}

// LeasePolicy holds limits and defaults of a pool's leases.
//
// +kubebuilder:validation:XValidation:rule="!has(self.defaultTTL) || !has(self.maxTTL) || duration(self.defaultTTL) <= duration(self.maxTTL)",message="defaultTTL may not exceed maxTTL"
type LeasePolicy struct {
	// DefaultTTL is the ttl of a lease that sets none.
	// +optional
	DefaultTTL *Duration `json:"defaultTTL,omitempty"`
	// MaxTTL caps every ttl.
	// +optional
	MaxTTL *Duration `json:"maxTTL,omitempty"`
	// MaxPending is how long a lease may wait at most.
	// +optional
	MaxPending *Duration `json:"maxPending,omitempty"`
	// MaxPriority caps every priority.
	// +optional
	// +kubebuilder:default=0
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=1000
	MaxPriority int32 `json:"maxPriority,omitempty"`
	// MaxPerNamespace is how many instances the leases of one namespace may hold
	// at a time; no limit when absent.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=500
	MaxPerNamespace int32 `json:"maxPerNamespace,omitempty"`
	// MaxHold caps every holdOnFailure; default 4h.
	// +optional
	MaxHold *Duration `json:"maxHold,omitempty"`
	// MaxHeld is how many clusters may be held after a failure at one time; default 1. Zero disables holds.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=500
	MaxHeld *int32 `json:"maxHeld,omitempty"`
}

// Provisioning configures how instances are provisioned.
type Provisioning struct {
	// Timeout of one instance's provisioning, over all attempts.
	// +optional
	// +kubebuilder:default="60m"
	Timeout *Duration `json:"timeout,omitempty"`
	// RetryLimit is the number of consecutive failures that opens the circuit breaker.
	// +optional
	// +kubebuilder:default=3
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	RetryLimit int32 `json:"retryLimit,omitempty"`
	// Pipeline in the controller's namespace; default provision-<type>, required for custom.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Pipeline string `json:"pipeline,omitempty"`
	// DeprovisionPipeline names a Pipeline in the controller's namespace that deletes what pipeline created outside
	// this cluster. An instance keeps its slot until it has succeeded (custom).
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	DeprovisionPipeline string `json:"deprovisionPipeline,omitempty"`
	// SchedulingTimeout is how long a VM may wait for a node before its instance fails; default 5m (crc).
	// +optional
	SchedulingTimeout *Duration `json:"schedulingTimeout,omitempty"`
	// KeepFailed is how long the pool keeps the guest of one failed instance that was never leased; by default it keeps
	// none. A lease that has no other room ends that sooner (crc, hcp, host, pod).
	// +optional
	KeepFailed *Duration `json:"keepFailed,omitempty"`
}

// ClusterPoolStatus is the observed state of a pool.
//
// +structType=atomic
type ClusterPoolStatus struct {
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Version of new clusters, if it is known. A poolSelector matches it as guestcluster.opdev.io/version.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Version string `json:"version,omitempty"`
	// Architecture of new clusters, if it is known. A poolSelector matches it as guestcluster.opdev.io/arch.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Architecture string `json:"architecture,omitempty"`
	// TotalInstances counts every instance object of the pool.
	// +optional
	TotalInstances int32 `json:"totalInstances"`
	// ReadyInstances counts Ready instances, including claimed ones.
	// +optional
	ReadyInstances int32 `json:"readyInstances"`
	// AvailableInstances counts instances that can be bound now.
	// +optional
	AvailableInstances int32 `json:"availableInstances"`
	// LeasedInstances counts claimed instances that are not terminating.
	// +optional
	LeasedInstances int32 `json:"leasedInstances"`
	// ProvisioningInstances counts instances that have not become Ready yet.
	// +optional
	ProvisioningInstances int32 `json:"provisioningInstances"`
	// TerminatingInstances counts instances that are being deleted.
	// +optional
	TerminatingInstances int32 `json:"terminatingInstances"`
	// FailedInstances counts failed instances.
	// +optional
	FailedInstances int32 `json:"failedInstances"`
	// PendingLeases counts leases that wait for an instance of this pool.
	// +optional
	PendingLeases int32 `json:"pendingLeases"`
	// ConsecutiveFailures counts failed instances since the last success.
	// +optional
	ConsecutiveFailures int32 `json:"consecutiveFailures"`
	// NextAttemptTime is when the open circuit breaker allows the next instance.
	// +optional
	NextAttemptTime *metav1.Time `json:"nextAttemptTime,omitempty"`
	// SurplusSince is when the pool began to have more spares than it needs.
	// +optional
	SurplusSince *metav1.Time `json:"surplusSince,omitempty"`
	// LastFailure is the latest failure of an instance that never became Ready, or of a spare while consecutiveFailures is 0.
	// +optional
	LastFailure *FailureStatus `json:"lastFailure,omitempty"`
	// CountedFailures are the UIDs of existing failed instances that consecutiveFailures has already counted.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=500
	// +kubebuilder:validation:items:Type=string
	// +kubebuilder:validation:items:MaxLength=64
	CountedFailures []types.UID `json:"countedFailures,omitempty"`
	// HoldGrants are the leases that were granted a hold; the list enforces lease.maxHeld.
	// Ended leases are removed when it is full.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=500
	HoldGrants []ClaimReference `json:"holdGrants,omitempty"`
	// InputsHash identifies the content of the Secrets and of the bundle that
	// instances are created from: an HMAC, keyed by the pool's UID.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	InputsHash string `json:"inputsHash,omitempty"`
	// Schedule has the effective minSize and warmSpares and their next change; unset without spec.schedules.
	// +optional
	Schedule *ScheduleStatus `json:"schedule,omitempty"`
	// SizeInBudget is set while the namespace's budget has no room for a further lease of this pool, even if spares
	// gave way. It is the number of the pool's leased, spare and coming instances that the budget covers.
	// +optional
	SizeInBudget *int32 `json:"sizeInBudget,omitempty"`
	// Conditions: Ready, CapacityAvailable, ProvisioningAllowed, ProvisioningHealthy, AllInstancesCurrent, SchedulesValid, APIRestricted.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// ClusterPoolList is a list of ClusterPools.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type ClusterPoolList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []ClusterPool `json:"items"`
}
