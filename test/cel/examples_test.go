//go:build integration

package cel_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/server"
)

// The manual quotes these files.
func TestExamplesPassStrictValidation(t *testing.T) {
	namespace := shared.Namespace(t, nil)
	kinds := map[string]bool{}
	err := fs.WalkDir(os.DirFS(server.Root()), "examples", func(file string, _ fs.DirEntry, err error) error {
		isObject := filepath.Ext(file) == ".yaml" && file != "examples/operator/bundle/metadata/annotations.yaml"
		if err != nil || !isObject {
			return err
		}
		objects, err := server.ReadFile(filepath.Join(server.Root(), file))
		for _, object := range objects {
			if group := object.GroupVersionKind().Group; group != v1alpha1.SchemeGroupVersion.Group && group != infrastructureGroup {
				continue
			}
			kinds[object.GetKind()] = true
			if err := dryRunExample(t, namespace, object); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range []string{"ClusterPool", "CRCBundle", "HostInventory"} {
		if !kinds[kind] {
			t.Errorf("found no %s in examples", kind)
		}
	}
}

func dryRunExample(t *testing.T, namespace string, object *unstructured.Unstructured) error {
	if object.GetKind() == "CRCBundle" {
		namespace = ""
	}
	object.SetNamespace(namespace)
	resource, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	_, err := shared.Dynamic.Resource(resource).Namespace(namespace).Create(t.Context(), object,
		metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}, FieldValidation: metav1.FieldValidationStrict})
	return err
}
