package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/rig/builds"
)

var crdResource = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}

// tektonModule holds the CRDs of the Tekton that go.mod names.
const tektonModule = "github.com/tektoncd/pipeline"

const established = time.Minute

// Root is the directory of the repository.
func Root() string {
	_, file, _, _ := runtime.Caller(0)
	if filepath.IsAbs(file) {
		return filepath.Join(filepath.Dir(file), "..", "..", "..")
	}
	// -trimpath leaves no path; tests run in their package's directory.
	dir, err := os.Getwd()
	if err != nil {
		return "."
	}
	for ; dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	return "."
}

// CRDs reads those of a checkout, and those of the Tekton that go.mod names.
func CRDs(ctx context.Context, tree string, withTekton bool) (crds []*unstructured.Unstructured, _ error) {
	directories := []string{filepath.Join(tree, "config")}
	if withTekton {
		dir, err := builds.ModuleDir(ctx, Root(), tektonModule)
		if err != nil {
			return nil, err
		}
		directories = append(directories, filepath.Join(dir, "config", "300-crds"))
	}
	for _, dir := range directories {
		files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
		if len(files) == 0 {
			return nil, errors.Join(fmt.Errorf("no YAML in %s", dir), err)
		}
		for _, file := range files {
			objects, err := ReadFile(file)
			if err != nil {
				return nil, err
			}
			crds = append(crds, slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() != "CustomResourceDefinition" })...)
		}
	}
	return crds, nil
}

func (s *Server) installCRDs(ctx context.Context, withTekton bool) error {
	crds, err := CRDs(ctx, s.Tree, withTekton)
	if err != nil {
		return err
	}
	for _, crd := range crds {
		withoutConversion(crd)
		if _, err := s.Dynamic.Resource(crdResource).Create(ctx, crd, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("create CRD %s: %w", crd.GetName(), err)
		}
	}
	for _, crd := range crds {
		if err := s.waitEstablished(ctx, crd.GetName()); err != nil {
			return err
		}
	}
	return nil
}

// withoutConversion drops Tekton's conversion webhook: nobody answers it here.
func withoutConversion(crd *unstructured.Unstructured) {
	unstructured.RemoveNestedField(crd.Object, "spec", "conversion")
}

func (s *Server) waitEstablished(ctx context.Context, name string) error {
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, established, true, func(ctx context.Context) (bool, error) {
		crd, err := s.Dynamic.Resource(crdResource).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return false, err
		}
		conditions, _, _ := unstructured.NestedSlice(crd.Object, "status", "conditions")
		for _, c := range conditions {
			if m, ok := c.(map[string]any); ok && m["type"] == "Established" && m["status"] == "True" {
				return true, nil
			}
		}
		return false, nil
	})
	if err != nil {
		return fmt.Errorf("wait for CRD %s: %w", name, err)
	}
	return nil
}

// ReadFile reads all objects of a YAML file.
func ReadFile(file string) ([]*unstructured.Unstructured, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var objects []*unstructured.Unstructured
	for _, document := range strings.Split(string(text), "\n---\n") {
		object, err := Parse(document)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if object.Object != nil {
			objects = append(objects, object)
		}
	}
	return objects, nil
}

// Apply makes an object of a kind whose resource is its name in the plural.
func (s *Server) Apply(ctx context.Context, object *unstructured.Unstructured) error {
	gvr, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	var client dynamic.ResourceInterface = s.Dynamic.Resource(gvr)
	if object.GetNamespace() != "" {
		client = s.Dynamic.Resource(gvr).Namespace(object.GetNamespace())
	}
	_, err := client.Apply(ctx, object.GetName(), object, metav1.ApplyOptions{FieldManager: "test", Force: true})
	if err != nil {
		return fmt.Errorf("apply %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	if gvr == crdResource {
		return s.waitEstablished(ctx, object.GetName())
	}
	return nil
}

// Parse reads one object written in YAML.
func Parse(text string) (*unstructured.Unstructured, error) {
	object := &unstructured.Unstructured{}
	raw, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		return nil, err
	}
	if string(raw) == "null" {
		return object, nil
	}
	// Numbers stay what they are: 14 is an int64, not a float64.
	return object, object.UnmarshalJSON(raw)
}
