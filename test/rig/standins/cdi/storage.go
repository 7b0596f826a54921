package cdi

import (
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	"opdev.io/guestcluster/test/rig/standins/volumes"
)

const (
	annotationVirtClass = "storageclass.kubevirt.io/is-default-virt-class"
	annotationDefault   = "storageclass.kubernetes.io/is-default-class"
	annotationFallback  = "cdi.kubevirt.io/cloneFallbackReason"
)

// preferVirtClass gives a claim without a class the newest default for virtualization.
// Upstream: pkg/controller/common/util.go, getFallbackStorageClass.
func preferVirtClass(claim *corev1.PersistentVolumeClaim, classes []*storagev1.StorageClass) {
	var best *storagev1.StorageClass
	for _, c := range classes {
		if c.Annotations[annotationVirtClass] != "true" {
			continue
		}
		if best == nil || best.CreationTimestamp.Before(&c.CreationTimestamp) || (best.CreationTimestamp.Equal(&c.CreationTimestamp) && c.Name < best.Name) {
			best = c
		}
	}
	if best != nil && claim.Spec.StorageClassName == nil {
		claim.Spec.StorageClassName = new(best.Name)
	}
}

// targetClass is the class that a DataVolume's claim will have, or nil.
func targetClass(v *DataVolume, classes []*storagev1.StorageClass) *storagev1.StorageClass {
	claim := &corev1.PersistentVolumeClaim{Spec: *v.target()}
	if v.Spec.Storage != nil {
		preferVirtClass(claim, classes)
	}
	for _, c := range classes {
		name := claim.Spec.StorageClassName
		if (name != nil && *name == c.Name) || (name == nil && c.Annotations[annotationDefault] == "true") {
			return c
		}
	}
	return nil
}

// unknownToCDI is true for a class like local-path. Its StorageProfile is empty, and it has no CSIDriver, so no populator is used.
// Upstream: pkg/storagecapabilities, CapabilitiesByProvisionerKey; pkg/controller/datavolume/controller-base.go, shouldUseCDIPopulator.
func unknownToCDI(class *storagev1.StorageClass) bool {
	return class != nil && class.Provisioner == volumes.HostPathProvisioner
}

// noteCopy records that a clone is a copy, as all are on storage without snapshots. For a CSI driver that is the
// strategy of its StorageProfile, not a fallback, so it has no reason.
// Upstream: pkg/controller/storageprofile-controller.go, reconcileCloneStrategy; pkg/controller/clone/planner.go,
// computeStrategyForSourcePVC; pkg/controller/datavolume/clone-controller-base.go, fallbackToHostAssisted.
func noteCopy(claim *corev1.PersistentVolumeClaim, populator bool) {
	claim.Annotations[annotationCloneType] = "copy"
	if !populator {
		claim.Annotations[annotationFallback] = "In tree storage class does not support snapshot/clone"
	}
}
