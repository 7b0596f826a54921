package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ConditionRootDiskExpanded is False when a crc guest's disk is smaller than template.rootVolumeSize.
// It does not prevent leases.
const ConditionRootDiskExpanded = "RootDiskExpanded"

// ReasonDiskNotExpanded is for a disk that KubeVirt did not enlarge to the size of its volume.
const ReasonDiskNotExpanded Reason = "DiskNotExpanded"

// MarkDiskNotExpanded sets the condition RootDiskExpanded to False.
func (i *ClusterInstance) MarkDiskNotExpanded(message string) {
	i.set(ConditionRootDiskExpanded, metav1.ConditionFalse, ReasonDiskNotExpanded, message)
}

// Bundle is the name of the CRCBundle whose golden volume the instance's disk
// is cloned from; empty when it is imported, or the topology has no bundles.
func (i *ClusterInstance) Bundle() string {
	return i.Spec.Template.Bundle(i.Spec.Type)
}

// ChosenBundle is the bundle that was recorded for the instance, or nil.
func (i *ClusterInstance) ChosenBundle() *BundleIdentity {
	if i.Status.CRC == nil {
		return nil
	}
	return i.Status.CRC.Bundle
}

// VMIUID is the UID of the machine that was last seen to run; empty before.
func (i *ClusterInstance) VMIUID() types.UID {
	if i.Status.CRC == nil {
		return ""
	}
	return i.Status.CRC.VMIUID
}

// MarkBundle records what the disk is cloned from, before anything is made.
func (i *ClusterInstance) MarkBundle(bundle BundleIdentity) {
	i.crc().Bundle = &bundle
}

// MarkMachine records the machine that runs now, and what it is made of.
func (i *ClusterInstance) MarkMachine(vmi types.UID) {
	crc := i.crc()
	crc.VMName, crc.DataVolumeName, crc.VMIUID = i.DerivedName(), i.DerivedName(), vmi
}

func (i *ClusterInstance) crc() *CRCStatus {
	if i.Status.CRC == nil {
		i.Status.CRC = &CRCStatus{}
	}
	return i.Status.CRC
}

// ReachableReason is the reason of condition GuestAPIReachable.
func (s *ClusterInstanceStatus) ReachableReason() Reason {
	return reasonOf(s.Conditions, ConditionGuestAPIReachable)
}
