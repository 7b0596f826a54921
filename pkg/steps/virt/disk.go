package virt

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	cdiv1 "kubevirt.io/containerized-data-importer-api/pkg/apis/core/v1beta1"

	"opdev.io/guestcluster/pkg/steps/kube"
)

// Disk is where an instance's disk stands.
type Disk struct {
	// Volume is nil when there is none, or no more.
	Volume *cdiv1.DataVolume
	// Missing means that there is neither DataVolume nor claim.
	Missing bool
	// Leaving means that what is there is being deleted.
	Leaving bool
	// Usable means that a machine can be made for it; Filled, that all bytes are there.
	Usable, Filled bool
	// Said is a few words for people.
	Said string
	// Trouble keeps it from being filled.
	Trouble Trouble

	// usual is true for trouble that every new disk has at first, which Words does not mention.
	usual bool
	// cause is what CDI says of a disk that waits without trouble.
	cause string
	// idle tells where to look if a clone shows no progress. A healthy clone by the storage shows none either.
	idle string
}

// Words are what is said of the disk, with its trouble.
func (d Disk) Words() string {
	if d.Trouble.Text == "" || d.usual {
		return d.Said
	}
	return d.Said + "; " + d.Trouble.Text
}

// WithCause describes a disk that is not filled, with all that may explain the wait.
func (d Disk) WithCause() string {
	parts := []string{d.Said, d.Trouble.Text, d.cause, d.idle}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
}

// Disks looks at an instance's disk.
type Disks struct {
	Clients
	// Owner is the instance.
	Owner kube.Owner
	// Warnings explain why a disk is not filled.
	Warnings *Warnings

	transfer transfer
	cause    cause
}

// Look says where the disk of that name stands, and refuses one of another owner.
func (d *Disks) Look(ctx context.Context, name string) (Disk, error) {
	volume, err := d.DataVolumes.Get(ctx, name)
	switch {
	case apierrors.IsNotFound(err):
		return d.claimAlone(ctx, name)
	case err != nil:
		return Disk{}, kube.Classify("read DataVolume", err, Hint)
	case !d.Owner.Owns(volume):
		return Disk{}, d.Owner.Foreign("DataVolume", name)
	case volume.DeletionTimestamp != nil:
		return Disk{Volume: volume, Leaving: true, Said: "DataVolume is being deleted"}, nil
	}
	d.followCause(ctx, volume)
	disk := judge(volume, d.cause)
	d.followTransfer(ctx, &disk)
	noStatus := volume.Status.Phase == cdiv1.PhaseUnset && len(volume.Status.Conditions) == 0
	warning := d.Warnings.Newest(ctx, name, warningsSince(volume))
	knownWarning := warning != nil && known[warning.Reason].Text != ""
	switch {
	case disk.Trouble.Kind != "":
	case knownWarning && waiting(volume):
		disk.Trouble = explain(warning.Reason, warning.Message)
	case noStatus:
		disk.Trouble, disk.usual = NoStatus("DataVolume "+name, "CDI's controller (cdi-deployment)"), true
	case waiting(volume):
		disk.cause = waitCause(volume, d.Warnings.Text())
	}
	d.followClone(&disk)
	return disk, nil
}

// warningsSince returns the time from which warnings matter. Even a healthy clone causes some, so those
// from before the disk was ready explain no later fault. Times have whole seconds, so the last one is left out too.
func warningsSince(volume *cdiv1.DataVolume) time.Time {
	ready := condition(volume, cdiv1.DataVolumeReady)
	if ready.Status == corev1.ConditionTrue && !ready.LastTransitionTime.IsZero() {
		return ready.LastTransitionTime.Add(time.Second)
	}
	return volume.CreationTimestamp.Time
}

func waitCause(volume *cdiv1.DataVolume, warning string) string {
	running, bound := condition(volume, cdiv1.DataVolumeRunning), condition(volume, cdiv1.DataVolumeBound)
	why := cmp.Or(warning, Brief(cmp.Or(running.Message, bound.Message, "CDI reports no cause")))
	return why + "; check template.storageClassName, its provisioner, and the pods of CDI in this namespace"
}

// claimAlone: old CDI deletes a DataVolume that is done and hands its claim to
// the instance. A claim that a DataVolume still owns goes with it.
func (d *Disks) claimAlone(ctx context.Context, name string) (Disk, error) {
	claim, err := d.Claims.Get(ctx, name)
	switch {
	case apierrors.IsNotFound(err):
		return Disk{Missing: true, Said: "missing"}, nil
	case err != nil:
		return Disk{}, kube.Classify("read PersistentVolumeClaim", err, Hint)
	case claim.DeletionTimestamp != nil || ownedByVolume(claim):
		return Disk{Leaving: true, Said: "PersistentVolumeClaim is being deleted"}, nil
	case !d.Owner.Owns(claim):
		return Disk{}, d.Owner.Foreign("PersistentVolumeClaim", name)
	}
	done := claim.Status.Phase == corev1.ClaimBound
	return Disk{Usable: done, Filled: done, Said: "PersistentVolumeClaim " + string(claim.Status.Phase)}, nil
}

func ownedByVolume(claim *corev1.PersistentVolumeClaim) bool {
	for _, owner := range claim.OwnerReferences {
		if owner.Kind == "DataVolume" {
			return true
		}
	}
	return false
}

// judge reads what a DataVolume says of itself. WaitForFirstConsumer, or
// PendingPopulation as newer CDI says, waits for the machine: so make it.
func judge(volume *cdiv1.DataVolume, c cause) Disk {
	disk := Disk{Volume: volume, Said: said(volume), Trouble: ownTrouble(volume, c)}
	switch volume.Status.Phase {
	case cdiv1.Succeeded:
		disk.Usable, disk.Filled, disk.Trouble = true, true, Trouble{}
	case cdiv1.WaitForFirstConsumer, cdiv1.PendingPopulation:
		disk.Usable = true
	}
	return disk
}

// waiting says whether nothing moves yet, so that a warning tells why.
func waiting(volume *cdiv1.DataVolume) bool {
	switch volume.Status.Phase {
	case cdiv1.PhaseUnset, cdiv1.Pending, cdiv1.PVCBound, cdiv1.ImportScheduled, cdiv1.CloneScheduled, cdiv1.Unknown:
		return true
	}
	return false
}

// said is the phase with the progress in steps of ten percent.
func said(volume *cdiv1.DataVolume) string {
	phase := string(volume.Status.Phase)
	if phase == "" {
		phase = "not reconciled by CDI yet"
	}
	percent, err := percentDone(volume)
	if err != nil || volume.Status.Phase == cdiv1.Succeeded {
		return phase
	}
	return phase + " " + strconv.Itoa(int(percent)/10*10) + "%"
}

func condition(volume *cdiv1.DataVolume, kind cdiv1.DataVolumeConditionType) cdiv1.DataVolumeCondition {
	for _, c := range volume.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return cdiv1.DataVolumeCondition{}
}
