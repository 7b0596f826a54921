package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ClusterLease requests one cluster from a pool and holds it until release.
//
// +genclient
// +genreconciler:krshapedlogic=false
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=clease,categories=guestcluster
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Pool",type=string,JSONPath=`.*.poolRef.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Instance",type=string,JSONPath=`.status.instanceRef.name`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.ocpVersion`
// +kubebuilder:printcolumn:name="Expires",type=string,JSONPath=`.status.expiresAt`
// +kubebuilder:printcolumn:name="Queue",type=integer,priority=1,JSONPath=`.status.queuePosition`
// +kubebuilder:printcolumn:name="Holder",type=string,priority=1,JSONPath=`.spec.holderRef.name`
// +kubebuilder:printcolumn:name="Requested-By",type=string,priority=1,JSONPath=`.spec.requestedBy`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Bound")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 200",message="a lease's name may have at most 200 characters"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.endedTime) || ((!has(oldSelf.spec.ttl) || (has(self.spec.ttl) && (!self.spec.ttl.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$') || duration(self.spec.ttl) >= duration(oldSelf.spec.ttl)))) && (!has(oldSelf.spec.release) || !oldSelf.spec.release || (has(self.spec.release) && self.spec.release)))",message="this lease has ended and cannot be reused: delete it, then create it again"
type ClusterLease struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   ClusterLeaseSpec   `json:"spec"`
	Status ClusterLeaseStatus `json:"status,omitempty"`
}

// ClusterLeaseSpec is immutable except for ttl and holdOnFailure (added or raised), renewTime, and release and holderFailed (set once).
//
// +kubebuilder:validation:XValidation:rule="has(self.poolRef) != has(self.poolSelector)",message="set either poolRef or poolSelector"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.poolRef) || (has(self.poolRef) && self.poolRef == oldSelf.poolRef)",message="poolRef is immutable: create another lease"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.poolSelector) || (has(self.poolSelector) && self.poolSelector == oldSelf.poolSelector)",message="poolSelector is immutable: create another lease; a client that does not know the field must patch the lease, not update it"
// +kubebuilder:validation:XValidation:rule="has(self.requestedBy) == has(oldSelf.requestedBy) && (!has(self.requestedBy) || self.requestedBy == oldSelf.requestedBy)",message="requestedBy is immutable"
// +kubebuilder:validation:XValidation:rule="has(self.priority) == has(oldSelf.priority) && (!has(self.priority) || self.priority == oldSelf.priority)",message="priority is immutable"
// +kubebuilder:validation:XValidation:rule="has(self.acquireTimeout) == has(oldSelf.acquireTimeout) && (!has(self.acquireTimeout) || self.acquireTimeout == oldSelf.acquireTimeout)",message="acquireTimeout is immutable"
// +kubebuilder:validation:XValidation:rule="has(self.holderRef) == has(oldSelf.holderRef) && (!has(self.holderRef) || self.holderRef == oldSelf.holderRef)",message="holderRef is immutable"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.ttl) || (has(self.ttl) && (!self.ttl.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$') || duration(self.ttl) >= duration(oldSelf.ttl)))",message="ttl may be added or raised, never lowered or removed"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.release) || !oldSelf.release || (has(self.release) && self.release)",message="release cannot be unset"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.holdOnFailure) || (has(self.holdOnFailure) && (!self.holdOnFailure.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$') || duration(self.holdOnFailure) >= duration(oldSelf.holdOnFailure)))",message="holdOnFailure may be added or raised, never lowered or removed"
// +kubebuilder:validation:XValidation:rule="has(self.heartbeatTimeout) == has(oldSelf.heartbeatTimeout) && (!has(self.heartbeatTimeout) || self.heartbeatTimeout == oldSelf.heartbeatTimeout)",message="heartbeatTimeout is immutable"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.holderFailed) || !oldSelf.holderFailed || (has(self.holderFailed) && self.holderFailed)",message="holderFailed cannot be unset"
// +kubebuilder:validation:XValidation:rule="has(self.groupSize) == has(oldSelf.groupSize) && (!has(self.groupSize) || self.groupSize == oldSelf.groupSize)",message="groupSize is immutable: create another lease; a client that does not know the field must patch the lease, not update it"
// +kubebuilder:validation:XValidation:rule="!has(self.groupSize) || !has(self.poolSelector)",message="a lease with groupSize must name its pool: use poolRef instead of poolSelector"
type ClusterLeaseSpec struct {
	// PoolRef names the pool. Set either this or poolSelector. Immutable.
	// +optional
	PoolRef PoolReference `json:"poolRef,omitzero"`
	// PoolSelector accepts a cluster from any pool that it matches and that allows the lease's namespace. Immutable.
	// +optional
	PoolSelector *PoolSelector `json:"poolSelector,omitempty"`
	// TTL is how long the lease lasts once it is bound.
	// +optional
	TTL *Duration `json:"ttl,omitempty"`
	// RequestedBy identifies the requester; informational only. Immutable.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	RequestedBy string `json:"requestedBy,omitempty"`
	// Priority orders pending leases, highest first. It is capped by the pool's maxPriority.
	// +optional
	// +kubebuilder:default=0
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=1000
	Priority int32 `json:"priority,omitempty"`
	// AcquireTimeout ends the lease if it is not bound within this time after its creation.
	// Without it or the pool's maxPending, the lease ends after an hour without a pool that it may use.
	// +optional
	AcquireTimeout *Duration `json:"acquireTimeout,omitempty"`
	// HolderRef is the PipelineRun the lease serves; the lease ends with it.
	// +optional
	HolderRef *HolderReference `json:"holderRef,omitempty"`
	// GroupSize is how many leases the PipelineRun needs at once from this namespace of pools, each with this value.
	// None is served before all exist, and none is bound before all have an instance.
	// Such groups never wait for each other in a circle. Immutable.
	// +optional
	// +kubebuilder:validation:Minimum=2
	// +kubebuilder:validation:Maximum=256
	GroupSize int32 `json:"groupSize,omitempty"`
	// Release ends the lease and deletes its cluster. It cannot be unset.
	// +optional
	Release bool `json:"release,omitempty"`
	// HoldOnFailure keeps the cluster this long after the holder has failed, within the pool's maxHold, maxTTL and maxHeld.
	// Raising it extends a hold.
	// +optional
	HoldOnFailure *Duration `json:"holdOnFailure,omitempty"`
	// HolderFailed reports a failed test that the status of a PipelineRun does not show.
	// The lease is then held if holdOnFailure and the pool allow it, and ends otherwise.
	// +optional
	HolderFailed bool `json:"holderFailed,omitempty"`
	// HeartbeatTimeout ends the lease when renewTime has not changed for this long. A held lease needs no heartbeat.
	// +optional
	HeartbeatTimeout *Duration `json:"heartbeatTimeout,omitempty"`
	// RenewTime is the holder's last heartbeat, in UTC. Only its changes count, so the holder's clock may be wrong.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Format=date-time
	// +kubebuilder:validation:Pattern=`^[0-9]{4}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?Z$`
	RenewTime *metav1.Time `json:"renewTime,omitempty"`
}

// HolderReference names the PipelineRun, in the lease's namespace, that a lease serves.
type HolderReference struct {
	// APIVersion is tekton.dev/v1.
	// +kubebuilder:validation:Enum=tekton.dev/v1
	APIVersion string `json:"apiVersion"`
	// Kind is PipelineRun.
	// +kubebuilder:validation:Enum=PipelineRun
	Kind string `json:"kind"`
	// Name of the PipelineRun.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// UID of the PipelineRun.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid"`
}

// LeasePhase summarizes a lease's state.
// +kubebuilder:validation:Enum=Pending;Bound;Releasing;Released;Failed
type LeasePhase string

const (
	// LeasePending waits for an instance.
	LeasePending LeasePhase = "Pending"
	// LeaseBound holds an instance whose kubeconfig is in the access Secret.
	LeaseBound LeasePhase = "Bound"
	// LeaseReleasing is releasing its instance.
	LeaseReleasing LeasePhase = "Releasing"
	// LeaseReleased ended after having been bound, or was released while it waited.
	LeaseReleased LeasePhase = "Released"
	// LeaseFailed ended without ever being bound, or lost its instance.
	LeaseFailed LeasePhase = "Failed"
)

// ClusterLeaseStatus is the observed lease.
//
// +structType=atomic
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.boundTime) || (has(self.boundTime) && self.boundTime == oldSelf.boundTime && has(self.instanceRef) && self.instanceRef == oldSelf.instanceRef)",message="boundTime and instanceRef are immutable once the lease is Bound"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.poolRef) || !has(oldSelf.instanceRef) || !has(self.instanceRef) || (has(self.poolRef) && self.poolRef == oldSelf.poolRef)",message="poolRef is immutable while the lease has an instanceRef"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.phase) || !(oldSelf.phase in ['Released', 'Failed']) || (has(self.phase) && self.phase == oldSelf.phase)",message="the phase of an ended lease is immutable"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.phase) || oldSelf.phase != 'Releasing' || (has(self.phase) && self.phase in ['Releasing', 'Released', 'Failed'])",message="a lease that is being released cannot be bound again"
// +kubebuilder:validation:XValidation:rule="!has(self.phase) || self.phase != 'Bound' || (has(self.instanceRef) && has(self.boundTime) && has(self.kubeconfigSecretRef))",message="Bound needs instanceRef, boundTime and kubeconfigSecretRef"
type ClusterLeaseStatus struct {
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Phase of the lease.
	// +optional
	Phase LeasePhase `json:"phase,omitempty"`
	// PoolRef is the pool that serves a lease with a poolSelector. It can change until the lease is Bound.
	// +optional
	PoolRef *PoolReference `json:"poolRef,omitempty"`
	// InstanceRef is the instance; written before the claim, immutable once the lease is Bound.
	// +optional
	InstanceRef *ObjectReference `json:"instanceRef,omitempty"`
	// KubeconfigSecretRef names the Secret <lease>-access in the lease's namespace.
	// +optional
	KubeconfigSecretRef *LocalReference `json:"kubeconfigSecretRef,omitempty"`
	// OCPVersion of the cluster.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	OCPVersion string `json:"ocpVersion,omitempty"`
	// Topology of the cluster.
	// +optional
	// +kubebuilder:validation:MaxLength=16
	Topology string `json:"topology,omitempty"`
	// APIEndpoint is the external https URL of the cluster's API.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	APIEndpoint string `json:"apiEndpoint,omitempty"`
	// ConsoleURL is the address of the OpenShift web console, if it is exposed.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	ConsoleURL string `json:"consoleURL,omitempty"`
	// ClaimedTime is when instanceRef was written.
	// +optional
	ClaimedTime *metav1.Time `json:"claimedTime,omitempty"`
	// BoundTime is when the lease became Bound.
	// +optional
	BoundTime *metav1.Time `json:"boundTime,omitempty"`
	// ExpiresAt is boundTime plus the effective ttl, or heldUntil during a hold.
	// +optional
	ExpiresAt *metav1.Time `json:"expiresAt,omitempty"`
	// HeldTime is when the hold began.
	// +optional
	HeldTime *metav1.Time `json:"heldTime,omitempty"`
	// HeldUntil is when the hold after the holder's failure ends. The phase stays Bound until then.
	// +optional
	HeldUntil *metav1.Time `json:"heldUntil,omitempty"`
	// EndedTime is when the lease was Released or Failed; the lease is deleted an hour later.
	// +optional
	EndedTime *metav1.Time `json:"endedTime,omitempty"`
	// EffectiveTTL is spec.ttl or the pool's default, capped by its maximum.
	// +optional
	EffectiveTTL *Duration `json:"effectiveTTL,omitempty"`
	// EffectiveAcquireTimeout is spec.acquireTimeout or the pool's maxPending, whichever is shorter.
	// +optional
	EffectiveAcquireTimeout *Duration `json:"effectiveAcquireTimeout,omitempty"`
	// EffectivePriority is spec.priority capped by the pool's maxPriority.
	// +optional
	EffectivePriority *int32 `json:"effectivePriority,omitempty"`
	// QueuePosition counts from 1 among the leases that wait for the pool.
	// +optional
	QueuePosition int32 `json:"queuePosition,omitempty"`
	// QueuePositionTime is when queuePosition was recorded.
	// +optional
	QueuePositionTime *metav1.Time `json:"queuePositionTime,omitempty"`
	// Conditions: Bound, and Ready which mirrors it; GuestAPIReachable once the instance has been unreachable.
	// Extendable is False while the pool does not allow the namespace of a bound lease.
	// CatalogsReady is False if the cluster had an operator catalog that was not ready.
	// GroupAdmitted is True while a lease with a groupSize may get a cluster.
	// Holdable is False after another lease of the same run has failed with the reason Deadlock.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// ClusterLeaseList is a list of ClusterLeases.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type ClusterLeaseList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []ClusterLease `json:"items"`
}
