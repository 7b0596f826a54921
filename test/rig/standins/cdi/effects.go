package cdi

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/test/rig/standins/faults"
	"opdev.io/guestcluster/test/rig/standins/loop"
	"opdev.io/guestcluster/test/rig/standins/objects"
	"opdev.io/guestcluster/test/rig/standins/volumes"
)

// primePrefix begins the directory of a volume that has no claim yet; the rest
// is the UID of its DataVolume.
const primePrefix = "prime-"

// prepare writes once what CDI notes on a DataVolume before it acts.
// Upstream: pkg/controller/datavolume, shouldUseCDIPopulator and syncClone.
func (c *Controller) prepare(ctx context.Context, object runtime.Object, f facts) (bool, error) {
	if f.volume.Annotations[annotationPopulator] != "" {
		return false, nil
	}
	changed := object.(*unstructured.Unstructured).DeepCopy()
	annotations := changed.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[annotationPopulator] = fmt.Sprint(f.populator)
	if f.volume.clones() {
		annotations[annotationCloneType] = "copy"
	}
	changed.SetAnnotations(annotations)
	if f.volume.clonesAcrossNamespaces() {
		changed.SetFinalizers(append(changed.GetFinalizers(), finalizer))
	}
	_, err := c.dynamic.Resource(Resource).Namespace(f.volume.Namespace).Update(ctx, changed, metav1.UpdateOptions{})
	return true, loop.Outdated(err)
}

// release lets a deleted DataVolume go; its claim goes by the owner reference.
func (c *Controller) release(ctx context.Context, volume *DataVolume) error {
	if !slices.Contains(volume.Finalizers, finalizer) {
		return nil
	}
	kept := slices.DeleteFunc(slices.Clone(volume.Finalizers), func(name string) bool { return name == finalizer })
	object, err := c.dynamic.Resource(Resource).Namespace(volume.Namespace).Get(ctx, volume.Name, metav1.GetOptions{})
	if err != nil || object.GetUID() != volume.UID {
		return loop.Gone(err)
	}
	object.SetFinalizers(kept)
	_, err = c.dynamic.Resource(Resource).Namespace(volume.Namespace).Update(ctx, object, metav1.UpdateOptions{})
	return loop.Outdated(err)
}

func (c *Controller) act(ctx context.Context, f facts, d decision) error {
	if d.event != nil {
		c.tell(f, *d.event, d.do == lookAgain)
	}
	switch d.do {
	case createClaim:
		claim := buildClaim(f.volume, f.source, f.populator)
		if f.volume.clones() {
			noteCopy(claim, f.populator)
		}
		if f.volume.Spec.Storage != nil {
			classes, _ := c.classes.List(labels.Everything()) // listing a cache does not fail
			preferVirtClass(claim, classes)
		}
		_, err := c.client.CoreV1().PersistentVolumeClaims(f.volume.Namespace).Create(ctx, claim, metav1.CreateOptions{})
		return loop.Outdated(err)
	case startTransfer:
		return c.start(ctx, f)
	case finish:
		return c.finish(ctx, f)
	case lookAgain:
		c.Changes.NotifyAfter(pollInterval)
	}
	if noted := sourcePodAnnotations(f); noted != nil {
		return c.annotate(ctx, f.claim, noted)
	}
	return c.bindImmediately(ctx, f)
}

type telling struct {
	event event
	at    time.Time
}

func (c *Controller) tell(f facts, e event, again bool) {
	if last := c.told[f.volume.UID]; last.event == e && (!again || time.Since(last.at) < pollInterval) {
		return
	}
	c.told[f.volume.UID] = telling{e, time.Now()}
	var about runtime.Object = &metav1.PartialObjectMetadata{TypeMeta: f.volume.TypeMeta, ObjectMeta: f.volume.ObjectMeta}
	if e.onClaim {
		about = f.claim
	}
	c.recorder.Event(about, e.kind, e.reason, e.message)
}

// bindImmediately stands for the importer pod, which is a consumer itself.
func (c *Controller) bindImmediately(ctx context.Context, f facts) error {
	if f.claim == nil || f.populator || f.waits || f.claim.Status.Phase != corev1.ClaimPending ||
		!metav1.HasAnnotation(f.volume.ObjectMeta, annotationImmediate) || f.claim.Annotations[volumes.AnnotationSelected] != "" {
		return nil
	}
	return c.annotate(ctx, f.claim, map[string]string{volumes.AnnotationSelected: c.place.Node})
}

func (c *Controller) annotate(ctx context.Context, claim *corev1.PersistentVolumeClaim, annotations map[string]string) error {
	changed := claim.DeepCopy()
	if changed.Annotations = labels.Merge(claim.Annotations, annotations); maps.Equal(changed.Annotations, claim.Annotations) {
		return nil
	}
	_, err := c.client.CoreV1().PersistentVolumeClaims(claim.Namespace).Update(ctx, changed, metav1.UpdateOptions{})
	return loop.Outdated(err)
}

func (c *Controller) start(ctx context.Context, f facts) error {
	dir := c.place.Path(primePrefix + string(f.volume.UID))
	if !f.populator {
		bound, _, err := c.directory(f.claim)
		if err != nil {
			return err
		}
		dir = bound
	}
	work, err := c.work(ctx, f, dir)
	if err != nil {
		return err
	}
	size := usable(requested(&f.claim.Spec))
	c.transfers.start(ctx, f.volume.UID, f.volume.Status.RestartCount, func(ctx context.Context, report func(done, total int64)) error {
		if err := errors.Join(os.MkdirAll(dir, 0o777), os.Chmod(dir, 0o777)); err != nil {
			return fmt.Errorf("make the volume's directory: %w", err)
		}
		if err := work(ctx, report); err != nil {
			return err
		}
		return settleImage(dir, size, !f.volume.clones() || !f.faults.Has(faults.NoExpansion))
	})
	return nil
}

func (c *Controller) work(ctx context.Context, f facts, dir string) (attempt, error) {
	source := f.volume.Spec.Source
	switch {
	case source.PVC != nil:
		from, appliesFSGroup, err := c.directory(f.source)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context, report func(done, total int64)) error {
			if !appliesFSGroup && !clonerMayRead(from) {
				return errUnreadable
			}
			return clone(ctx, from, dir, report)
		}, nil
	case source.Registry != nil:
		d := download{source: HTTPSource{URL: source.Registry.URL, SecretRef: source.Registry.SecretRef, CertConfigMap: source.Registry.CertConfigMap}}
		d.limit = usable(requested(&f.claim.Spec))
		if err := c.equip(ctx, f.volume.Namespace, &d); err != nil {
			return nil, err
		}
		return func(ctx context.Context, report func(done, total int64)) error { return d.pull(ctx, dir, report) }, nil
	case source.HTTP != nil:
		d := download{source: *source.HTTP, limit: usable(requested(&f.claim.Spec))}
		if err := c.equip(ctx, f.volume.Namespace, &d); err != nil {
			return nil, err
		}
		return func(ctx context.Context, report func(done, total int64)) error { return d.run(ctx, dir, report) }, nil
	}
	return func(context.Context, func(done, total int64)) error {
		return os.WriteFile(filepath.Join(dir, diskName), nil, 0o660)
	}, nil
}

// equip adds the certificates and the login that a source names.
func (c *Controller) equip(ctx context.Context, namespace string, d *download) error {
	if name := d.source.CertConfigMap; name != "" {
		found, err := c.client.CoreV1().ConfigMaps(namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return fmt.Errorf("read the certificates: %w", err)
		}
		for key, pem := range found.Data {
			// Upstream: pkg/importer/registry-datasource.go, collectCerts.
			if !strings.HasPrefix(d.source.URL, "docker://") || slices.Contains([]string{".crt", ".pem"}, filepath.Ext(key)) {
				d.roots = append(d.roots, []byte(pem))
			}
		}
	}
	if name := d.source.SecretRef; name != "" {
		found, err := c.client.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return fmt.Errorf("read the login: %w", err)
		}
		d.user, d.password = string(found.Data["accessKeyId"]), string(found.Data["secretKey"])
	}
	return nil
}

func (c *Controller) directory(claim *corev1.PersistentVolumeClaim) (dir string, appliesFSGroup bool, err error) {
	volume, err := c.volumes.Get(claim.Spec.VolumeName)
	if err != nil {
		return "", false, fmt.Errorf("find the volume of claim %s: %w", claim.Name, err)
	}
	switch {
	case volume.Spec.Local != nil:
		return volume.Spec.Local.Path, true, nil
	case volume.Spec.HostPath != nil:
		return volume.Spec.HostPath.Path, false, nil
	}
	return "", false, fmt.Errorf("volume %s is not of the rig", volume.Name)
}

// finish notes a filled claim; a populator's gets its volume only now.
func (c *Controller) finish(ctx context.Context, f facts) error {
	if f.populator {
		if err := c.rebind(ctx, f); err != nil {
			return err
		}
	}
	return c.annotate(ctx, f.claim, map[string]string{annotationPodPhase: string(corev1.PodSucceeded)})
}

func (c *Controller) rebind(ctx context.Context, f facts) error {
	class := c.class(f.claim)
	if class == nil {
		return fmt.Errorf("find the storage class of claim %s", f.claim.Name)
	}
	volume := c.place.Volume(f.claim, class)
	prime := c.place.Path(primePrefix + string(f.volume.UID))
	// Without the directory this was done before.
	if _, err := os.Stat(prime); err == nil {
		if err := errors.Join(os.RemoveAll(volume.Spec.Local.Path), os.Rename(prime, volume.Spec.Local.Path)); err != nil {
			return fmt.Errorf("hand over the volume: %w", err)
		}
	}
	_, err := c.client.CoreV1().PersistentVolumes().Create(ctx, volume, metav1.CreateOptions{})
	return loop.Outdated(err)
}

func (c *Controller) writeStatus(ctx context.Context, object runtime.Object, d decision) error {
	changed, err := objects.WithStatus(object, &d.status)
	if err != nil || changed == nil {
		return err
	}
	_, err = c.dynamic.Resource(Resource).Namespace(changed.GetNamespace()).UpdateStatus(ctx, changed, metav1.UpdateOptions{})
	return loop.Outdated(err)
}

// sweep removes what deleted DataVolumes left half filled.
func (c *Controller) sweep(alive map[types.UID]bool) error {
	entries, err := filepath.Glob(c.place.Path(primePrefix + "*"))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if uid := strings.TrimPrefix(filepath.Base(entry), primePrefix); !alive[types.UID(uid)] {
			err = errors.Join(err, os.RemoveAll(entry))
		}
	}
	return err
}
