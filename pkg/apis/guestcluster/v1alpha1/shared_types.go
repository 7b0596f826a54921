package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ClusterType is the topology of a pool's clusters.
// +kubebuilder:validation:Enum=crc;hcp;host;pod;custom
type ClusterType string

const (
	// TypeCRC is an OpenShift Local VM on KubeVirt.
	TypeCRC ClusterType = "crc"
	// TypeHCP is a HyperShift hosted cluster whose nodes are VMs on KubeVirt.
	TypeHCP ClusterType = "hcp"
	// TypeHost is Kubernetes that kubeadm installs on the SSH hosts of a HostInventory.
	TypeHost ClusterType = "host"
	// TypePod is Kubernetes that kubeadm installs in privileged pods of the management cluster.
	TypePod ClusterType = "pod"
	// TypeCustom is a cluster that the Pipeline in spec.provisioning.pipeline creates.
	TypeCustom ClusterType = "custom"
)

// Duration is a positive Go duration such as 90m or 1h30m. The API server
// refuses what time.ParseDuration refuses, so that no stored object can break
// a typed client.
// +kubebuilder:validation:Type=string
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$') && duration(self) > duration('0s')",message="must be a positive duration such as 90m or 48h"
type Duration struct {
	metav1.Duration `json:"-"`
}

// LocalReference names an object in the namespace of the object that refers to it.
type LocalReference struct {
	// Name of the object.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
}

// ClusterTemplate describes the cluster of each instance.
type ClusterTemplate struct {
	// CRCVersion is the OpenShift Local bundle version, such as 4.22.14 (crc). If it is set,
	// releaseImage and bundleSSHKeyRef are ignored.
	// +optional
	// +kubebuilder:validation:MaxLength=40
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9A-Za-z.-]+)?$')",message="write the bundle's OpenShift version as three numbers without a leading v, such as 4.22.14"
	CRCVersion string `json:"crcVersion,omitempty"`
	// CRCArch is the architecture of the bundle; default amd64 (crc).
	// +optional
	// +kubebuilder:validation:Enum=amd64;arm64
	CRCArch string `json:"crcArch,omitempty"`
	// ReleaseImage is, for crc, the URL of a disk image extracted from a bundle; ignored if crcVersion is set. Use
	// https:// or docker://, because the disk is not verified and http:// allows tampering in transit.
	// For hcp it is the OpenShift release, such as quay.io/openshift-release-dev/ocp-release:4.20.42-multi.
	// It must not contain a user or password.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^([A-Za-z][A-Za-z0-9+.-]*://[^\s/?#@\\]+([/?#]\S*)?|[^\s/?#@\\]+(/[^\s/?#\\]\S*)?)$`
	ReleaseImage string `json:"releaseImage,omitempty"`
	// OCPVersion is the version CI expects; a different one is reported as condition VersionMismatch.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	OCPVersion string `json:"ocpVersion,omitempty"`
	// Memory of the cluster's VM, or of each of its nodes; default 14Gi, or 2Gi for type pod.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == string ? (self.size() <= 32 && self.matches('^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$') && isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))) : int(self) > 0",message="must be a positive quantity such as 14Gi"
	Memory *resource.Quantity `json:"memory,omitempty"`
	// Cores of the cluster's VM, or of each of its nodes; default 4, or 2 for type pod.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=512
	Cores int32 `json:"cores,omitempty"`
	// RootVolumeSize is the size of each root disk; default 80Gi for crc, 32Gi for hcp.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == string ? (self.size() <= 32 && self.matches('^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$') && isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))) : int(self) > 0",message="must be a positive quantity such as 14Gi"
	RootVolumeSize *resource.Quantity `json:"rootVolumeSize,omitempty"`
	// StorageClassName of the root disks, and of etcd for hcp; default is the class of the golden volume, else the cluster's default.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	StorageClassName string `json:"storageClassName,omitempty"`
	// VMNodeSelector is the node selector of the cluster's VMs or node pods.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	VMNodeSelector map[string]LabelValue `json:"vmNodeSelector,omitempty"`
	// PullSecretRef names a Secret with key .dockerconfigjson in the pool's namespace; default pull-secret, or none for crcPreset okd (crc, hcp).
	// For type pod it has no default, and is the image pull secret of the node pods.
	// For type host it has no default, and has the logins for imageMirrors and the inventory's imageRepository, which lessees can read.
	// +optional
	PullSecretRef *LocalReference `json:"pullSecretRef,omitempty"`
	// BundleSSHKeyRef names a Secret with key id_ecdsa in the pool's namespace; ignored if crcVersion is set (crc).
	// +optional
	BundleSSHKeyRef *LocalReference `json:"bundleSSHKeyRef,omitempty"`
	// NodePoolReplicas is the number of worker nodes; default 1 (hcp).
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	NodePoolReplicas int32 `json:"nodePoolReplicas,omitempty"`
	// ControllerAvailabilityPolicy selects one or three replicas of each control plane component; default
	// SingleReplica (hcp).
	// +optional
	// +kubebuilder:validation:Enum=SingleReplica;HighlyAvailable
	ControllerAvailabilityPolicy string `json:"controllerAvailabilityPolicy,omitempty"`
	// IDMSRef names an ImageDigestMirrorSet, an ImageContentSourcePolicy or one of each, whose mirrors the hosted
	// cluster uses (hcp).
	// +optional
	IDMSRef *LocalReference `json:"idmsRef,omitempty"`
	// HCPWorkerSSHKeyRef names a Secret with key id_rsa.pub in the pool's namespace, for SSH access to nodes (hcp).
	// +optional
	HCPWorkerSSHKeyRef *LocalReference `json:"hcpWorkerSSHKeyRef,omitempty"`
	// Params are passed to the Pipeline (custom).
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Params map[string]ParamValue `json:"params,omitempty"`
	// Host describes the cluster and selects its hosts (host).
	// +optional
	Host *HostTemplate `json:"host,omitempty"`
	// Pod describes the cluster and the image of its nodes (pod).
	// +optional
	Pod *PodTemplate `json:"pod,omitempty"`
	// Proxy is the HTTP proxy through which the cluster reaches other networks.
	// +optional
	Proxy *Proxy `json:"proxy,omitempty"`
	// TrustedCARef names a ConfigMap in the pool's namespace with certificates that the cluster trusts,
	// such as those of a proxy or a mirror. All its keys are read.
	// +optional
	TrustedCARef *LocalReference `json:"trustedCARef,omitempty"`
	// ImageMirrors are the registries from which the cluster pulls images in place of their sources.
	// The names of all sources and mirrors may take 160 KiB together.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=255
	ImageMirrors []ImageMirror `json:"imageMirrors,omitempty"`
	// Labels are added to the instance and to the objects that are created for it.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	Labels map[string]LabelValue `json:"labels,omitempty"`
	// Annotations are added to the instance and to the objects that are created for it.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	Annotations map[string]AnnotationValue `json:"annotations,omitempty"`
	// VMTolerations allow the cluster's VMs or node pods on tainted nodes.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	VMTolerations []Toleration `json:"vmTolerations,omitempty"`
	// StepPlacement selects the nodes for the pods of the provisioning run.
	// +optional
	StepPlacement *Placement `json:"stepPlacement,omitempty"`
	// AllowedSourceRanges are the addresses and CIDRs that may use the cluster's Route or load balancer; default all.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=60
	// +kubebuilder:validation:items:MaxLength=49
	AllowedSourceRanges []string `json:"allowedSourceRanges,omitempty"`
	// AllowExpiredBundle accepts a bundle that is not expected to renew its certificates (crc).
	// +optional
	AllowExpiredBundle bool `json:"allowExpiredBundle,omitempty"`
	// Setup is a Pipeline that runs against each new cluster before it is Ready.
	// +optional
	Setup *SetupPipeline `json:"setup,omitempty"`
	// Exposure configures how clients reach the cluster's API; default Route, or ClusterIP where Routes are not served.
	// For type crc it is also ClusterIP unless allowedSourceRanges or appsRoutes is set.
	// +optional
	Exposure *Exposure `json:"exposure,omitempty"`
	// AppsRoutes exposes the cluster's own Routes; default none (crc).
	// +optional
	AppsRoutes AppsRoutes `json:"appsRoutes,omitempty"`
	// CRCPreset is the distribution in the bundle or disk: openshift, the default, or okd, which needs no pull secret (crc).
	// +optional
	CRCPreset CRCPreset `json:"crcPreset,omitempty"`
	// VMCPURequest is the CPU that each VM reserves on its node, at most its cores; default is KubeVirt's,
	// a tenth of the cores (crc).
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == string ? (self.size() <= 32 && self.matches('^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$') && isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))) : int(self) > 0",message="must be a positive quantity such as 2 or 1500m"
	VMCPURequest *resource.Quantity `json:"vmCPURequest,omitempty"`
	// HCP holds the network settings of the hosted cluster (hcp).
	// +optional
	HCP *HCPTemplate `json:"hcp,omitempty"`
	// CRC holds the settings of the guest (crc).
	// +optional
	CRC *CRCTemplate `json:"crc,omitempty"`
	// PriorityClassName names the PriorityClass of the cluster's VMs or node pods, and of the pods of its runs.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// Workspaces bind the workspaces that the setup Pipeline declares and, for type custom, those of the provisioning
	// and deprovision Pipelines.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.filter(w, has(w.volumeClaimTemplate)).size() <= 1",message="only one workspace may have a volumeClaimTemplate: share it with subPath in the Pipeline"
	Workspaces []Workspace `json:"workspaces,omitempty"`
}

// LabelValue is the value of a label.
// +kubebuilder:validation:MaxLength=63
type LabelValue string

// ParamValue is the value of a Pipeline param of type string.
// +kubebuilder:validation:MaxLength=4096
type ParamValue string

// PoolReference names a pool; for a lease the namespace defaults to its own.
type PoolReference struct {
	// Name of the ClusterPool.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=40
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// Namespace of the ClusterPool; default is the lease's own.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$`
	Namespace string `json:"namespace,omitempty"`
}

// OwnerPool is the pool an instance was created for.
type OwnerPool struct {
	// Name of the ClusterPool, in the instance's namespace.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=40
	Name string `json:"name"`
	// UID of the ClusterPool, set by the pool controller. Without it the name is
	// informational and the instance is standalone: no pool counts, binds or deletes it.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid,omitempty"`
}

// ObjectReference names one object by identity.
type ObjectReference struct {
	// Namespace of the object.
	// +kubebuilder:validation:MaxLength=63
	Namespace string `json:"namespace"`
	// Name of the object.
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// UID of the object.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid"`
}

// FailureStatus is the diagnosis of a failed provisioning run. Its texts are redacted.
type FailureStatus struct {
	// Instance is the name of the failed instance.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Instance string `json:"instance,omitempty"`
	// InstanceUID is the UID of the failed instance.
	// +kubebuilder:validation:Type=string
	// +optional
	// +kubebuilder:validation:MaxLength=64
	InstanceUID types.UID `json:"instanceUID,omitempty"`
	// Reason is the reason of the instance's Ready condition.
	// +kubebuilder:validation:MaxLength=128
	Reason string `json:"reason"`
	// Run is the name of the PipelineRun.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Run string `json:"run,omitempty"`
	// Task is the name of the pipeline task that failed.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Task string `json:"task,omitempty"`
	// Step is the name of the step that failed.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Step string `json:"step,omitempty"`
	// ExitCode of the failed step: 10 user error, 11 infrastructure error, 12 timeout, 13 interrupted.
	// +optional
	ExitCode int32 `json:"exitCode,omitempty"`
	// Message describes the failure.
	// +optional
	// +kubebuilder:validation:MaxLength=2048
	Message string `json:"message,omitempty"`
	// Time of the failure.
	// +optional
	Time metav1.Time `json:"time,omitempty"`
	// LogTail is the end of the failed step's log, if it could be read.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	LogTail string `json:"logTail,omitempty"`
	// Disrupted is true if the management cluster took the cluster's VM or pods away.
	// Such a failure counts toward the pool's circuit breaker only if it keeps happening.
	// +optional
	Disrupted bool `json:"disrupted,omitempty"`
}

// RunStatus names the current provisioning run of an instance.
type RunStatus struct {
	// Name of the PipelineRun.
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// UID of the PipelineRun; empty until it was created.
	// +kubebuilder:validation:Type=string
	// +optional
	// +kubebuilder:validation:MaxLength=64
	UID types.UID `json:"uid,omitempty"`
	// Attempt counts from 0; it increases when a run is deleted, is cancelled externally, loses a pod or is disrupted.
	// +optional
	Attempt int32 `json:"attempt,omitempty"`
	// Disruptions is how many earlier attempts ended by an eviction, a preemption or an unreachable webhook.
	// They do not count toward the limit of three attempts.
	// +optional
	Disruptions int32 `json:"disruptions,omitempty"`
	// StartedAt is when the timeout began: with the first attempt, or with the current one for deprovisioning and SSHMachines.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
}
