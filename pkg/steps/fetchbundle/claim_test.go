package fetchbundle

import (
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/step"
)

// newSealedBench has an empty volume that an earlier run has sealed.
func newSealedBench(t *testing.T) *bench {
	b := newBench(t)
	b.claim(map[string]string{
		guestcluster.PrepareRunAnnotation: "run-0", guestcluster.PrepareRunNameAnnotation: "earlier",
		guestcluster.BundleSHA256Annotation: "sealed",
	})
	return b
}

func (b *bench) stored() *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{}
	b.api.Get(claimPath, claim)
	return claim
}

func (b *bench) writeDisk() {
	err := os.WriteFile(filepath.Join(b.step.VolumeDir, "disk.img"), []byte("earlier"), 0o600)
	if err != nil {
		b.Error(err)
	}
}

func (b *bench) wantEarlierDisk() {
	b.Helper()
	disk, _ := os.ReadFile(filepath.Join(b.step.VolumeDir, "disk.img"))
	sum, _ := os.ReadFile(b.step.SHA256Path)
	if string(disk) != "earlier" || string(sum) != "sealed" {
		b.Errorf("the disk has %d bytes, and the result is %q", len(disk), sum)
	}
	if !bundle.Sealed(b.stored()) || len(b.mirror.Calls()) > 0 {
		b.Errorf("annotations %v, downloads %q", b.stored().Annotations, b.mirror.Calls())
	}
}

func TestASealedVolumeIsNotTouched(t *testing.T) {
	b := newSealedBench(t)
	b.writeDisk()
	b.run(0)
	b.wantEarlierDisk()
}

func TestASealedVolumeWithoutADiskIsLockedAndFilled(t *testing.T) {
	b := newSealedBench(t)
	b.step.getenv = func(name string) string { return map[string]string{"PIPELINE_RUN": "prepare"}[name] }
	b.api.Put("/apis/tekton.dev/v1/namespaces/guestcluster-bundles/pipelineruns/prepare",
		&bundle.Run{Metadata: metav1.ObjectMeta{Name: "prepare", UID: "run-1"}})
	b.mirror.Before(func(http.ResponseWriter, *http.Request) bool {
		err := b.step.Volumes.RefuseIfLocked(t.Context(), b.stored(), "run-2")
		if step.ExitCode(err) != step.ExitInfra {
			t.Errorf("another run gets %v during the download, want that it waits", err)
		}
		return false
	})
	b.run(0)
	b.full()
}

func TestAVolumeThatAnotherRunHasJustFilledStaysSealed(t *testing.T) {
	b := newSealedBench(t)
	fill := sync.OnceFunc(func() {
		b.writeDisk()
		b.api.Merge(claimPath, `{"metadata": {"annotations": {"`+guestcluster.PrepareRunAnnotation+`": "run-2"}}}`)
	})
	b.api.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPatch {
			fill()
		}
		return false
	})
	b.run(0)
	b.wantEarlierDisk()
}

func TestAVolumeThatCannotBeReadStaysSealed(t *testing.T) {
	b := newSealedBench(t)
	b.writeDisk()
	b.step.VolumeDir = filepath.Join(b.step.VolumeDir, "disk.img")
	b.run(step.ExitInfra, "inspect golden volume", "not a directory")
	if !bundle.Sealed(b.stored()) {
		t.Error("the volume was unsealed")
	}
}
