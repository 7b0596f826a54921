//go:build integration

package cel_test

import (
	"context"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/createdatavolume"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
	"opdev.io/guestcluster/test/internal/server"
)

// The objects that steps make, as their packages' golden files show them, are
// accepted by the real schemas, and no field is pruned.
func TestTheObjectsOfCRCAreAccepted(t *testing.T) {
	for pattern, resource := range map[string]schema.GroupVersionResource{
		"createdatavolume": virt.DataVolumesResource,
		"bootvm":           virt.MachinesResource,
	} {
		files, err := filepath.Glob(filepath.Join(server.Root(), "pkg", "steps", pattern, "testdata", "*.yaml"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%d golden files of %s: %v", len(files), pattern, err)
		}
		for _, file := range files {
			t.Run(pattern+"/"+filepath.Base(file), func(t *testing.T) { accepted(t, file, resource) })
		}
	}
}

func accepted(t *testing.T, file string, resource schema.GroupVersionResource) {
	objects, err := server.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	object := objects[0]
	object.SetNamespace(shared.Namespace(t, nil))
	client := shared.Dynamic.Resource(resource).Namespace(object.GetNamespace())
	made, err := client.Create(t.Context(), object, metav1.CreateOptions{FieldValidation: metav1.FieldValidationStrict})
	if err != nil {
		t.Fatal(err)
	}
	// Defaults may be added; what was sent must have stayed.
	if diff := cmp.Diff(object.Object["spec"], within(object.Object["spec"], made.Object["spec"])); diff != "" {
		t.Error(diff)
	}
}

// within is got without what want does not have.
func within(want, got any) any {
	wanted, isMap := want.(map[string]any)
	all, ok := got.(map[string]any)
	if !isMap || !ok {
		return got
	}
	kept := map[string]any{}
	for key, value := range wanted {
		if below, ok := all[key]; ok {
			kept[key] = within(value, below)
		}
	}
	return kept
}

// What examples/crc has people apply is accepted, in the namespace it makes.
func TestTheExamplesOfCRCAreAccepted(t *testing.T) {
	for _, name := range []string{"namespace.yaml", "pool.yaml", "okd-pool.yaml", "manual-pool.yaml", "apps-pool.yaml"} {
		file := filepath.Join(server.Root(), "examples", "crc", name)
		objects, err := server.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, object := range objects {
			if err := shared.Apply(t.Context(), object); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
	}
}

// goldenVolume makes a claim as prepare-bundle leaves it. An empty seal is that of
// one that is being written.
func goldenVolume(t *testing.T, claims *kube.Objects[corev1.PersistentVolumeClaim], name, seal string) {
	t.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: guestcluster.BundleNamespace}}
	if _, err := shared.Kube.CoreV1().Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
		t.Fatal(err)
	}
	_, err := claims.Create(t.Context(), &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{guestcluster.BundleSHA256Annotation: seal}},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("31Gi")}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The step's own client speaks with a real API server: it makes, reads,
// adopts and understands refusals.
func TestCreateDataVolumeOnARealServer(t *testing.T) {
	namespace := shared.Namespace(t, nil)
	clients, err := virt.NewClients(server.Fast(shared.Config), namespace)
	if err != nil {
		t.Fatal(err)
	}
	sources, err := kube.NewObjects[corev1.PersistentVolumeClaim](server.Fast(shared.Config), virt.ClaimsResource, guestcluster.BundleNamespace)
	if err != nil {
		t.Fatal(err)
	}
	goldenVolume(t, sources, "golden", "sha256:0")
	goldenVolume(t, sources, "unfinished", "")
	// The garbage collector would delete the volume of an owner that does not exist.
	owner, err := crcInstances.client(namespace).Create(t.Context(), crcInstances.object(t, "metadata: {name: crc-pool-0}"), metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	run := func(uid types.UID, volume string) error {
		c := &createdatavolume.Creator{
			Sources: sources,
			Options: createdatavolume.Options{Owner: kube.Owner{Name: "crc-pool-0", Namespace: namespace, UID: uid}, Name: "gc-x",
				SourceNamespace: guestcluster.BundleNamespace, SourceVolume: volume, Size: "80Gi", Timeout: time.Minute},
			Clients: clients, Progress: io.Discard, Pause: wait.Backoff{Duration: 20 * time.Millisecond}, Now: time.Now,
		}
		return c.Run(t.Context())
	}
	for _, volume := range []string{"unfinished", "missing"} {
		if err := run(owner.GetUID(), volume); step.ExitCode(err) != step.ExitInfra {
			t.Errorf("%s source: %v", volume, err)
		}
	}
	volumes := shared.Dynamic.Resource(virt.DataVolumesResource).Namespace(namespace)
	done := make(chan error, 1)
	go func() { done <- run(owner.GetUID(), "golden") }()
	err = wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		_, err := volumes.Patch(ctx, "gc-x", types.MergePatchType, []byte(`{"status":{"phase":"WaitForFirstConsumer"}}`), metav1.PatchOptions{}, "status")
		return err == nil, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Errorf("made: %v", err)
	}
	if err := run(owner.GetUID(), "golden"); err != nil {
		t.Errorf("adopted: %v", err)
	}
	if err := run(owner.GetUID(), "other"); step.ExitCode(err) != step.ExitUser {
		t.Errorf("another source: %v", err)
	}
	if err := run("b", "golden"); step.ExitCode(err) != step.ExitUser {
		t.Errorf("another owner: %v", err)
	}
}
