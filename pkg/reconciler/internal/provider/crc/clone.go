package crc

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// completePhases are those of a DataVolume whose disk has all its data.
var completePhases = []string{"RebindInProgress", "Succeeded"}

// Follow fails an instance whose golden volume was deleted or replaced before its disk was filled.
// It also reports a launcher pod that cannot start.
func (p *Provider) Follow(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	return 0, cmp.Or(p.checkClone(ctx, i), p.checkLauncher(ctx, i))
}

// checkClone treats the chosen volume as gone once it is terminating, because a pending clone keeps it in that state.
func (p *Provider) checkClone(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	chosen := i.ChosenBundle()
	if chosen == nil {
		return nil
	}
	var facts plan.CloneFacts
	switch claim, err := p.Kube.CoreV1().PersistentVolumeClaims(guestcluster.BundleNamespace).Get(ctx, chosen.Name, metav1.GetOptions{}); {
	case apierrors.IsNotFound(err):
	case err != nil:
		return fmt.Errorf("read golden volume %s: %w", chosen.Name, err)
	case claim.UID != chosen.VolumeUID:
		facts.Volume, facts.VolumeCreated = claim.UID, claim.CreationTimestamp.Time
	case claim.DeletionTimestamp == nil:
		return nil
	}
	if err := p.readClone(ctx, i, &facts); err != nil {
		return err
	}
	if changed := plan.CloneSourceChanged(*chosen, facts); changed != "" {
		return bundleChanged(i, changed)
	}
	return nil
}

// readClone adds how far the instance's DataVolume is.
func (p *Provider) readClone(ctx context.Context, i *v1alpha1.ClusterInstance, facts *plan.CloneFacts) error {
	object, err := p.GetLive(ctx, i, topology.DataVolumes, i.DerivedName())
	if object == nil {
		return err
	}
	var volume struct {
		Status struct {
			Phase      string             `json:"phase"`
			Progress   string             `json:"progress"`
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"status"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &volume); err != nil {
		return fmt.Errorf("read DataVolume %s: %w", i.DerivedName(), err)
	}
	// Only a running copy can finish after the deletion of its source, and its progress is N/A until its pod runs.
	// The kubelet mounts no terminating claim, the provisioner clones none, and CDI needs the source of a snapshot.
	copies := volume.Status.Phase == "CloneInProgress" && volume.Status.Progress != "N/A"
	facts.Started = copies || slices.Contains(completePhases, volume.Status.Phase)
	if ready := meta.FindStatusCondition(volume.Status.Conditions, "Ready"); ready != nil && ready.Status == metav1.ConditionTrue {
		facts.Filled = ready.LastTransitionTime.Time
	}
	return nil
}
