package plan

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// CloneSource says whether an instance can be cloned from its bundle, nil for
// none, and what to record of it.
func CloneSource(i *v1alpha1.ClusterInstance, bundle *v1alpha1.CRCBundle) (v1alpha1.BundleIdentity, v1alpha1.Verdict) {
	if bundle == nil && i.Standalone() {
		preset := ""
		if i.Spec.Template.CRCPreset == v1alpha1.PresetOKD {
			preset = "spec.preset okd, "
		}
		return v1alpha1.BundleIdentity{}, v1alpha1.Verdict{Reason: v1alpha1.ReasonBundleNotReady, Message: fmt.Sprintf(
			"CRCBundle %s does not exist: only pools create bundles; for a standalone instance, ask a cluster administrator to create it with %sspec.version %s and spec.arch %s",
			i.Bundle(), preset, i.Spec.Template.CRCVersion, arch(i))}
	}
	verdict := BundleUsable(&i.Spec.Template, bundle)
	if !verdict.OK {
		return v1alpha1.BundleIdentity{}, verdict
	}
	if bundle.Status.GoldenVolume == nil || bundle.Status.SSHKeySecretRef == nil {
		return v1alpha1.BundleIdentity{}, v1alpha1.Verdict{Reason: v1alpha1.ReasonBundleNotReady,
			Message: "CRCBundle " + bundle.Name + " has no golden volume or SSH key yet"}
	}
	return identityOf(bundle), verdict
}

func identityOf(bundle *v1alpha1.CRCBundle) v1alpha1.BundleIdentity {
	return v1alpha1.BundleIdentity{
		Name: bundle.Name, UID: bundle.UID, VolumeUID: bundle.Status.GoldenVolume.UID, SHA256: bundle.Status.SHA256,
	}
}

func arch(i *v1alpha1.ClusterInstance) string {
	if i.Spec.Template.CRCArch != "" {
		return i.Spec.Template.CRCArch
	}
	return v1alpha1.DefaultArch
}

// CloneSourceLost says why the recorded bundle cannot be cloned any more;
// nothing when it can. Bundle is nil when it is gone; volume is the UID of the
// live golden volume, empty when that is gone or going.
func CloneSourceLost(chosen v1alpha1.BundleIdentity, bundle *v1alpha1.CRCBundle, volume types.UID) string {
	claim := "PersistentVolumeClaim " + guestcluster.BundleNamespace + "/" + chosen.Name
	switch {
	case bundle == nil || bundle.DeletionTimestamp != nil:
		return "CRCBundle " + chosen.Name + " was deleted"
	case bundle.UID != chosen.UID || bundle.Status.GoldenVolume == nil:
		return "CRCBundle " + chosen.Name + " was recreated"
	case volume == "":
		return claim + " was deleted"
	case volume != chosen.VolumeUID || bundle.Status.GoldenVolume.UID != chosen.VolumeUID:
		return claim + " was replaced"
	}
	return ""
}

// CloneFacts describe a clone and the golden volume that has the name of its source now.
type CloneFacts struct {
	// Volume is the UID of that volume, or empty if there is none or the chosen one is terminating.
	Volume        types.UID
	VolumeCreated time.Time
	// Started is true once the clone can finish although its source is deleted.
	Started bool
	// Filled is when the clone succeeded, or zero.
	Filled time.Time
}

// CloneSourceChanged says why a disk may not be a clone of the chosen volume; nothing if it is.
// CDI finds the source by name whenever it starts, which may be long after the DataVolume was created.
func CloneSourceChanged(chosen v1alpha1.BundleIdentity, f CloneFacts) string {
	claim := "PersistentVolumeClaim " + guestcluster.BundleNamespace + "/" + chosen.Name
	filledEarlier := !f.Filled.IsZero() && f.Filled.Before(f.VolumeCreated)
	switch {
	case f.Volume == "" && !f.Started:
		return claim + " was deleted"
	case f.Volume == "" || f.Volume == chosen.VolumeUID || filledEarlier:
		return ""
	}
	return claim + " was replaced"
}
