package memoryapi

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Kinds are served resources. Many APIs can share them, so CRDs are read only once.
type Kinds map[schema.GroupVersionResource]*kind

type kind struct {
	schema.GroupVersionKind
	resource schema.GroupResource
	// custom is set if a CRD defines the kind; hasStatus if it has that subresource.
	custom, hasStatus bool
	defaults          *defaults
}

var builtIn = func() Kinds {
	withStatus := []string{"Node", "Service", "Pod", "PersistentVolume", "PersistentVolumeClaim", "ResourceQuota"}
	kinds := Kinds{}
	for version, names := range map[string]string{
		"v1":                           "Namespace Secret ConfigMap ServiceAccount Event LimitRange " + strings.Join(withStatus, " "),
		"apiextensions.k8s.io/v1":      "CustomResourceDefinition",
		"discovery.k8s.io/v1":          "EndpointSlice",
		"networking.k8s.io/v1":         "NetworkPolicy",
		"rbac.authorization.k8s.io/v1": "Role RoleBinding ClusterRole ClusterRoleBinding",
	} {
		for name := range strings.FieldsSeq(names) {
			gvk := schema.FromAPIVersionAndKind(version, name)
			resource, _ := meta.UnsafeGuessKindToResource(gvk)
			kinds[resource] = &kind{GroupVersionKind: gvk, resource: resource.GroupResource(), hasStatus: slices.Contains(withStatus, name)}
		}
	}
	return kinds
}()

// Add serves the storage version of a CRD, unless it is served already.
func (k Kinds) Add(object *unstructured.Unstructured) error {
	var crd apiextensionsv1.CustomResourceDefinition
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &crd); err != nil {
		return fmt.Errorf("read CRD %s: %w", object.GetName(), err)
	}
	for _, v := range crd.Spec.Versions {
		version := schema.GroupVersion{Group: crd.Spec.Group, Version: v.Name}
		resource := version.WithResource(crd.Spec.Names.Plural)
		if v.Storage && k[resource] == nil {
			k[resource] = &kind{
				GroupVersionKind: version.WithKind(crd.Spec.Names.Kind), resource: resource.GroupResource(), custom: true,
				hasStatus: v.Subresources != nil && v.Subresources.Status != nil, defaults: defaultsOf(*v.Schema.OpenAPIV3Schema),
			}
		}
	}
	return nil
}

func (k Kinds) discover(version schema.GroupVersion) ([]byte, error) {
	list := metav1.APIResourceList{GroupVersion: version.String()}
	for resource, kind := range k {
		if resource.GroupVersion() == version {
			list.APIResources = append(list.APIResources, metav1.APIResource{Name: resource.Resource, Kind: kind.Kind})
		}
	}
	if len(list.APIResources) == 0 {
		return nil, notServed()
	}
	return json.Marshal(list)
}
