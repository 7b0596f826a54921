package virt

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	cdiv1 "kubevirt.io/containerized-data-importer-api/pkg/apis/core/v1beta1"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// fallbackAnnotation is on the claim (CDI pkg/controller/populators/clone-populator.go).
	fallbackAnnotation = "cdi.kubevirt.io/cloneFallbackReason"
	// cloneTypeAnnotation is there too. The strategy copy is no fallback, so CDI gives no reason for it.
	cloneTypeAnnotation = "cdi.kubevirt.io/cloneType"
	stallLimit          = 10 * time.Minute
)

// transfer is the last seen state of a copy or an import.
type transfer struct {
	progress cdiv1.DataVolumeProgress
	since    time.Time
	// fallback is why CDI copies instead of letting the storage clone.
	fallback  string
	claimRead bool
}

// followTransfer adds why a disk is copied, and reports progress that has stalled.
func (d *Disks) followTransfer(ctx context.Context, disk *Disk) {
	t, status, now := &d.transfer, disk.Volume.Status, d.Warnings.Now()
	if status.Phase != cdiv1.CloneInProgress && status.Phase != cdiv1.ImportInProgress {
		*t = transfer{}
		return
	}
	if status.Phase == cdiv1.CloneInProgress && !t.claimRead {
		if claim, err := d.Claims.Get(ctx, disk.Volume.Name); err == nil { // best effort: it only explains
			t.claimRead, t.fallback = true, copyReason(claim)
		}
	}
	if t.fallback != "" {
		disk.Said += ", as a full copy because the storage cannot clone it: " + Brief(t.fallback)
	}
	if status.Progress != t.progress {
		t.progress, t.since = status.Progress, now
	}
	// CDI counts the bytes read: not the scan before, nor the conversion and sync after.
	percent, err := percentDone(disk.Volume)
	if err == nil && percent > 0 && percent < 99 && disk.Trouble.Kind == "" && now.Sub(t.since) >= stallLimit {
		disk.Trouble = Trouble{Kind: "stalled", Code: step.ExitInfra, Grace: limit.Upstream, Text: fmt.Sprintf(
			"DataVolume %s has stayed at %s for over %s (%s); the storage or the link is very slow, or CDI's pod is stuck",
			disk.Volume.Name, t.progress, stallLimit, disk.Said)}
	}
}

// followClone describes a clone that shows no progress. That is no trouble, because a slow clone looks the same as one
// that the storage refuses. The error is on CDI's temporary objects, which the step may not read.
// A disk that is usable is either filled or waits for its VM, and then CDI has not begun the clone.
func (d *Disks) followClone(disk *Disk) {
	source := clonedFrom(disk.Volume)
	advances := d.Warnings.Now().Sub(d.transfer.since) < causeAfter
	cloning := source != nil && !disk.Usable
	if !cloning || advances {
		return
	}
	command := fmt.Sprintf("kubectl -n %s describe pvc,volumesnapshot,pod -l cdi.kubevirt.io/OwnedByUID", source.Namespace)
	disk.idle = "the clone shows no progress; if that lasts, run: " + command + " (omit volumesnapshot if it is not served)"
	if disk.Volume.Status.Phase == cdiv1.CloneInProgress {
		disk.idle += "; the pods of a copy have the label app=containerized-data-importer instead"
	}
	disk.cause = cmp.Or(disk.cause, d.Warnings.unlessIn(disk.Trouble.Text))
}

func copyReason(claim *corev1.PersistentVolumeClaim) string {
	if reason := claim.Annotations[fallbackAnnotation]; reason != "" || claim.Annotations[cloneTypeAnnotation] != string(cdiv1.CloneStrategyHostAssisted) {
		return reason
	}
	return "CDI's cloneStrategy is copy for StorageProfile " + ptr.Deref(claim.Spec.StorageClassName, "of the default class")
}

func percentDone(volume *cdiv1.DataVolume) (float64, error) {
	return strconv.ParseFloat(strings.TrimSuffix(string(volume.Status.Progress), "%"), 64)
}
