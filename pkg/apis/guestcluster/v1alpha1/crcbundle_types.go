package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// CRCBundle is one OpenShift Local bundle, prepared once as a golden volume.
// It is named crc-<version>-<arch>, or crc-okd-<version>-<arch>, and never deleted automatically.
//
// +genclient
// +genclient:nonNamespaced
// +genreconciler:krshapedlogic=false
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:scope=Cluster,shortName=crcb,categories=guestcluster
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.spec.version`
// +kubebuilder:printcolumn:name="Arch",type=string,JSONPath=`.spec.arch`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="OCP",type=string,JSONPath=`.status.ocpVersion`
// +kubebuilder:printcolumn:name="Progress",type=string,JSONPath=`.status.progress`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name == (has(self.spec.preset) && self.spec.preset == 'okd' ? 'crc-okd-' : 'crc-') + self.spec.version + '-' + self.spec.arch",message="the name must be crc-<version>-<arch>, or crc-okd-<version>-<arch> for preset okd"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.phase) || oldSelf.status.phase == 'Pending' || self.spec == oldSelf.spec",message="spec is immutable once the bundle is Preparing: delete the bundle to prepare it again"
type CRCBundle struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   CRCBundleSpec   `json:"spec"`
	Status CRCBundleStatus `json:"status,omitempty"`
}

// CRCBundleSpec identifies a bundle and its source.
// +kubebuilder:validation:XValidation:rule="!has(self.sha256URL) || !has(self.bundleURL) || !self.bundleURL.startsWith('oci://')",message="sha256URL does not apply to an image: set sha256, or the image's digest in bundleURL"
// +kubebuilder:validation:XValidation:rule="!has(self.preset) || self.preset != 'okd' || self.arch == 'amd64'",message="OKD bundles exist only for amd64"
type CRCBundleSpec struct {
	// Version of the bundle, such as 4.22.14.
	// +kubebuilder:validation:MaxLength=40
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9a-z.-]+)?$')",message="write the bundle's OpenShift version as three numbers without a leading v, such as 4.22.14"
	Version string `json:"version"`
	// Arch of the bundle.
	// +optional
	// +kubebuilder:default=amd64
	// +kubebuilder:validation:Enum=amd64;arm64
	Arch string `json:"arch"`
	// BundleURL overrides the public mirror's URL of the bundle: https, without user and password, or oci for an image that holds it.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^(https|oci)://[^\s/?#@\\]+([/?#]\S*)?$`
	BundleURL string `json:"bundleURL,omitempty"`
	// SHA256URL overrides the URL of the list of checksums: https, without user and password.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^https://[^\s/?#@\\]+([/?#]\S*)?$`
	SHA256URL string `json:"sha256URL,omitempty"`
	// SHA256 is the checksum of the bundle file, in hexadecimal; it takes precedence over sha256URL.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[0-9a-f]{64}$`
	SHA256 string `json:"sha256,omitempty"`
	// StorageClassName of the golden volume; default is the cluster's default class for virtualization, else its default class.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	StorageClassName string `json:"storageClassName,omitempty"`
	// GoldenVolumeSize of the golden volume; default is what the disk's virtual size needs.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == string ? (self.size() <= 32 && self.matches('^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$') && isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))) : int(self) > 0",message="must be a positive quantity such as 14Gi"
	GoldenVolumeSize *resource.Quantity `json:"goldenVolumeSize,omitempty"`
	// Template applies to the run, the golden volume and the Secret with the bundle SSH key.
	// +optional
	Template *ChildTemplate `json:"template,omitempty"`
	// AllowExpiredBundle prepares the bundle even if it is not expected to renew its certificates.
	// Pools and instances that use it also need template.allowExpiredBundle.
	// +optional
	AllowExpiredBundle bool `json:"allowExpiredBundle,omitempty"`
	// Preset is the distribution in the bundle: openshift, the default, or okd.
	// +optional
	Preset CRCPreset `json:"preset,omitempty"`
}

// CRCPreset is a distribution that OpenShift Local bundles contain: openshift or okd.
// +kubebuilder:validation:MaxLength=16
// +kubebuilder:validation:XValidation:rule="self != 'microshift'",message="microshift is not supported, because it lacks the operators through which Guestcluster configures a guest: use openshift or okd"
// +kubebuilder:validation:XValidation:rule="self == 'openshift' || self == 'okd' || self == 'microshift'",message="must be openshift or okd"
type CRCPreset string

const (
	// PresetOpenShift is Red Hat OpenShift, which needs a pull secret. An empty preset means the same.
	PresetOpenShift CRCPreset = "openshift"
	// PresetOKD is the community distribution of OpenShift.
	PresetOKD CRCPreset = "okd"
)

// BundlePhase summarizes a bundle's preparation.
// +kubebuilder:validation:Enum=Pending;Preparing;Ready;Failed
type BundlePhase string

const (
	// BundlePending is not being prepared yet.
	BundlePending BundlePhase = "Pending"
	// BundlePreparing has a prepare-bundle run.
	BundlePreparing BundlePhase = "Preparing"
	// BundleReady can be cloned.
	BundleReady BundlePhase = "Ready"
	// BundleFailed is retried at status.nextAttemptTime, or by deleting the bundle.
	BundleFailed BundlePhase = "Failed"
)

// CRCBundleStatus is the observed preparation.
//
// +structType=atomic
type CRCBundleStatus struct {
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Phase of the preparation.
	// +optional
	Phase BundlePhase `json:"phase,omitempty"`
	// GoldenVolume is the PersistentVolumeClaim to clone.
	// +optional
	GoldenVolume *ObjectReference `json:"goldenVolume,omitempty"`
	// SSHKeySecretRef names the Secret with the bundle SSH key in namespace guestcluster-bundles.
	// +optional
	SSHKeySecretRef *LocalReference `json:"sshKeySecretRef,omitempty"`
	// OCPVersion in the bundle.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	OCPVersion string `json:"ocpVersion,omitempty"`
	// SHA256 of the bundle file as downloaded.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	SHA256 string `json:"sha256,omitempty"`
	// BuildTime of the bundle.
	// +optional
	BuildTime *metav1.Time `json:"buildTime,omitempty"`
	// NotAfter is when the bundle's own certificates expire; informational, the fixups renew them at boot.
	// +optional
	NotAfter *metav1.Time `json:"notAfter,omitempty"`
	// Progress of the download, in human-readable form.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	Progress string `json:"progress,omitempty"`
	// Run is the prepare-bundle run.
	// +optional
	Run *RunStatus `json:"run,omitempty"`
	// OutOfMemoryRun names the run that was repeated because a step exceeded its memory limit. No second one is.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	OutOfMemoryRun string `json:"outOfMemoryRun,omitempty"`
	// Failure reports why the bundle is Failed.
	// +optional
	Failure *FailureStatus `json:"failure,omitempty"`
	// ConsecutiveFailures counts the preparations that failed for a cause that can pass.
	// +optional
	ConsecutiveFailures int32 `json:"consecutiveFailures,omitempty"`
	// NextAttemptTime is when the bundle is prepared again after such a failure.
	// +optional
	NextAttemptTime *metav1.Time `json:"nextAttemptTime,omitempty"`
	// GoldenVolumeSize is the storage that the golden volume occupies.
	// +optional
	GoldenVolumeSize *resource.Quantity `json:"goldenVolumeSize,omitempty"`
	// Conditions: Ready, Progressing, SourceVerified.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// CRCBundleList is a list of CRCBundles.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type CRCBundleList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []CRCBundle `json:"items"`
}
