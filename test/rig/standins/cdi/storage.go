package cdi

import (
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
)

const (
	annotationVirtClass = "storageclass.kubevirt.io/is-default-virt-class"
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
