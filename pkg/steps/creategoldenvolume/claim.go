package creategoldenvolume

import (
	"context"
	"fmt"
	"io"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/step"
)

// peek reads the head of the bundle and returns the size of its disk.
func (c *Creator) peek(ctx context.Context) (int64, error) {
	if _, err := c.checkAge(time.Time{}); err != nil {
		return 0, err
	}
	mirror, err := bundle.NewMirror(c.Source, c.Progress, c.Pause, c.Now, c.Dial)
	if err != nil {
		return 0, err
	}
	fmt.Fprintf(c.Progress, "inspecting %s\n", c.URL())
	download, err := mirror.Open(ctx)
	if err != nil {
		return 0, err
	}
	defer download.Close()
	members, err := look(&head{download}, &c.Source)
	if failed := download.Err(); failed != nil {
		return 0, failed
	}
	if bundle.IsDamaged(err) {
		err = fmt.Errorf("the file is not a bundle: %w", err)
	}
	if err != nil {
		return 0, mirror.Refuse(err)
	}
	fmt.Fprintf(c.Progress, "bundle of OpenShift %s, built %s, with a disk of %d bytes\n", members.Info.OCPVersion, members.Info.BuildTime, members.Disk.VirtualSize)
	built, _ := time.Parse(time.RFC3339, members.Info.BuildTime) // zero if unknown
	warning, err := c.checkAge(built)
	if warning != "" {
		fmt.Fprintln(c.Progress, "warning:", warning)
	}
	return members.Disk.VirtualSize, err
}

func (c *Creator) checkAge(built time.Time) (warning string, err error) {
	warning, expired := crcbundle.Check(c.Version, built, c.Now())
	if expired && !c.AllowExpiredBundle {
		return "", step.UserError("%s: use a newer version, or set %s to try it anyway", warning, crcbundle.Override)
	}
	return warning, nil
}

// create creates the volume, by default in the class that CDI uses for VM disks.
func (c *Creator) create(ctx context.Context, claim *corev1.PersistentVolumeClaim) (*corev1.PersistentVolumeClaim, error) {
	if claim.Spec.StorageClassName == nil {
		switch class, err := c.Volumes.VirtualizationClass(ctx); {
		case apierrors.IsForbidden(err):
			fmt.Fprintf(c.Progress, "warning: using the cluster's default StorageClass: %v\n", err)
		case err != nil:
			return nil, fmt.Errorf("list StorageClasses: %w", err)
		case class != "":
			claim.Spec.StorageClassName = &class
		}
	}
	return c.Volumes.Claims.Create(ctx, claim)
}

func look(source io.Reader, wanted *bundle.Source) (*bundle.Members, error) {
	archive, err := bundle.OpenArchive(source)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	return bundle.Peek(archive, wanted)
}

// head is the part of a download that is looked at.
type head struct{ bundle.Stream }

func (h *head) Read(p []byte) (int, error) {
	if h.Offset() > maxPeek {
		return 0, step.UserError("%s: %s and a disk are not at the start of the bundle: it is not an official Red Hat bundle", h.URL(), bundle.InfoName)
	}
	return h.Stream.Read(p)
}

// claim is the golden volume as it is made.
func (c *Creator) claim(virtual int64) (*corev1.PersistentVolumeClaim, error) {
	size, err := c.request(virtual)
	if err != nil {
		return nil, err
	}
	claim := &corev1.PersistentVolumeClaim{
		APIVersion: "v1", Kind: "PersistentVolumeClaim",
		ObjectMeta: bundle.Meta(c.Name(), c.BundleUID, c.Name(), c.Namespace),
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: size}},
		},
	}
	claim.Annotations = map[string]string{
		contentTypeAnnotation:                 contentType,
		guestcluster.PrepareRunAnnotation:     c.RunUID,
		guestcluster.PrepareRunNameAnnotation: c.RunName,
	}
	claim.ObjectMeta = c.Template.Children().Meta(claim.ObjectMeta)
	if c.StorageClass != "" {
		claim.Spec.StorageClassName = &c.StorageClass
	}
	return claim, nil
}

// adopt locks a volume that an earlier run left unfinished. Its storage class
// stays: a volume is not moved.
func (c *Creator) adopt(ctx context.Context, claim, wanted *corev1.PersistentVolumeClaim, virtual int64) (*corev1.PersistentVolumeClaim, error) {
	if bundle.Sealed(claim) {
		return claim, nil
	}
	if err := c.fits(claim, virtual); err != nil {
		return nil, err
	}
	if mode := claim.Spec.VolumeMode; mode != nil && *mode != corev1.PersistentVolumeFilesystem {
		return nil, step.UserError("golden volume %s/%s has volumeMode %s, not Filesystem: delete it and start again", c.Namespace, claim.Name, *mode)
	}
	if class := claim.Spec.StorageClassName; c.StorageClass != "" && class != nil && *class != c.StorageClass {
		fmt.Fprintf(c.Progress, "golden volume %s/%s stays in storage class %s\n", c.Namespace, claim.Name, *class)
	}
	change := wanted.ObjectMeta
	change.Annotations = maps.Clone(change.Annotations)
	change.Annotations[guestcluster.ProgressAnnotation] = "" // of an earlier run
	patch, err := bundle.Patch(claim.ObjectMeta, change, nil)
	if err != nil {
		return nil, err
	}
	return c.Volumes.Claims.Patch(ctx, claim.Name, patch)
}
