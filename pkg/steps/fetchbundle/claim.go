package fetchbundle

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/step"
)

// runName returns the name of the PipelineRun, by which other runs find the holder of a lock.
func (f *Fetcher) runName() string {
	if f.getenv == nil {
		return ""
	}
	return f.getenv("PIPELINE_RUN")
}

// claim returns the golden volume, which is either sealed with its disk or locked by this run.
func (f *Fetcher) claim(ctx context.Context) (claim *corev1.PersistentVolumeClaim, err error) {
	err = step.Retry(ctx, f.Pause, f.Progress, func(ctx context.Context) (err error) {
		claim, err = f.Volumes.Mine(ctx, f.GoldenVolume, f.GoldenVolumeUID, f.RunUID)
		if err != nil || !bundle.Sealed(claim) {
			return err
		}
		// Others may be cloning a sealed volume, so no error but a missing file allows writing to it.
		_, err = os.Lstat(filepath.Join(f.VolumeDir, diskName))
		if errors.Is(err, fs.ErrNotExist) {
			claim, err = f.unseal(ctx, claim)
		} else if err != nil {
			err = step.InfraError("inspect golden volume: %w", err)
		}
		return err
	})
	return claim, err
}

// unseal removes the seal of a volume that has no disk, as after a restore of the PVC without its data, and locks
// it for this run. The patch applies only if the PVC is unchanged, because another run may have filled it since.
func (f *Fetcher) unseal(ctx context.Context, claim *corev1.PersistentVolumeClaim) (*corev1.PersistentVolumeClaim, error) {
	fmt.Fprintf(f.Progress, "golden volume %s/%s is marked as complete, but has no %s: filling it again\n",
		f.Namespace, claim.Name, diskName)
	patch, err := bundle.Patch(claim.ObjectMeta, metav1.ObjectMeta{Annotations: map[string]string{
		guestcluster.BundleSHA256Annotation:   "",
		guestcluster.ProgressAnnotation:       "",
		guestcluster.PrepareRunAnnotation:     f.RunUID,
		guestcluster.PrepareRunNameAnnotation: f.runName(),
	}}, nil)
	if err != nil {
		return nil, err
	}
	claim, err = f.Volumes.Claims.Patch(ctx, claim.Name, patch)
	if apierrors.IsConflict(err) {
		return nil, step.ErrAgain
	}
	return claim, bundle.Classify("unseal golden volume", err)
}
