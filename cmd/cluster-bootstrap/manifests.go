package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/internal/base/yamllimit"
)

// clusterKinds are the kinds of Kubernetes that have no namespace.
var clusterKinds = strings.Fields(`Namespace Node PersistentVolume
	ClusterRole.rbac.authorization.k8s.io ClusterRoleBinding.rbac.authorization.k8s.io
	CustomResourceDefinition.apiextensions.k8s.io APIService.apiregistration.k8s.io
	MutatingWebhookConfiguration.admissionregistration.k8s.io ValidatingWebhookConfiguration.admissionregistration.k8s.io
	ValidatingAdmissionPolicy.admissionregistration.k8s.io ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io
	FlowSchema.flowcontrol.apiserver.k8s.io PriorityLevelConfiguration.flowcontrol.apiserver.k8s.io
	PriorityClass.scheduling.k8s.io RuntimeClass.node.k8s.io IngressClass.networking.k8s.io
	StorageClass.storage.k8s.io CSIDriver.storage.k8s.io CertificateSigningRequest.certificates.k8s.io`)

// loadManifests also returns the objects that count towards the ID.
func (o *options) loadManifests() (visible []manifest.Object, err error) {
	files, err := o.readFolder(manifestsFolder)
	if err != nil {
		return nil, err
	}
	var objects []manifest.Object
	leading := map[string]int{} // the only object that OpenShift's program reads from a file that has more
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, text := path.Join(manifestsFolder, name), savedtext.Normalize(files[name])
		found, err := o.parseManifest(file, text)
		if err != nil && !hidden(name) || errors.Is(err, yamllimit.ErrExceeded) {
			return nil, err
		}
		if len(found) > 1 {
			if _, ok := firstDocument(file, text); ok {
				leading[file] = len(objects)
			}
		}
		objects = append(objects, found...)
	}
	dropIgnoredNamespaces(objects)
	// A later definition stays: it can supply the status, or take the place of one that is rejected.
	o.Manifests.Pending = distinct(objects)
	if err := o.reportDuplicates(o.Manifests.Pending); err != nil {
		return nil, err
	}
	later := func(object manifest.Object) bool {
		at, ok := leading[object.File]
		return ok && objects[at].Key() != object.Key()
	}
	o.Manifests.Optional = func(object manifest.Object) bool {
		// It stands for its identical copies too.
		return later(object) && !slices.ContainsFunc(objects, func(other manifest.Object) bool {
			return other.Key() == object.Key() && !later(other) && identical(other, object)
		})
	}
	visible = slices.DeleteFunc(slices.Clone(objects), func(object manifest.Object) bool { return hidden(object.File) })
	return distinct(visible), o.loadReplicas(objects)
}

func (o *options) parseManifest(file string, text []byte) ([]manifest.Object, error) {
	objects, err := manifest.Parse(map[string]string{file: string(text)})
	if err == nil {
		return objects, nil
	}
	first, ok := firstDocument(file, text)
	if !ok {
		return nil, err
	}
	if err := o.tolerate(err, fmt.Sprintf("only %s %s is read from the file", first.Kind, first.Name)); err != nil {
		return nil, err
	}
	return []manifest.Object{first}, nil
}

// firstDocument reads a file as OpenShift's program does, which leaves all but the kind and the name to the API server.
func firstDocument(file string, text []byte) (manifest.Object, bool) {
	if yamllimit.Check(text) != nil {
		return manifest.Object{}, false
	}
	var u unstructured.Unstructured
	document, err := yaml.YAMLToJSON(text)
	if err != nil || u.UnmarshalJSON(document) != nil || u.IsList() {
		return manifest.Object{}, false
	}
	var identity metav1.PartialObjectMetadata
	identity.APIVersion, identity.Kind, identity.Namespace, identity.Name = cmp.Or(u.GetAPIVersion(), "v1"), u.GetKind(), u.GetNamespace(), u.GetName()
	short, _ := json.Marshal(identity) // strings always encode
	objects, err := manifest.Parse(map[string]string{file: string(short)})
	if err != nil {
		return manifest.Object{}, false
	}
	u.SetAPIVersion(identity.APIVersion)
	objects[0].JSON, err = u.MarshalJSON()
	return objects[0], err == nil
}

// dropIgnoredNamespaces gives all definitions of a cluster-scoped object one key.
func dropIgnoredNamespaces(objects []manifest.Object) {
	kinds := slices.Clone(clusterKinds)
	for _, object := range objects {
		var crd struct {
			Spec struct {
				Group, Scope string
				Names        struct{ Kind string }
			}
		}
		if object.Kind == "CustomResourceDefinition" && json.Unmarshal(object.JSON, &crd) == nil && crd.Spec.Scope == "Cluster" {
			kinds = append(kinds, strings.TrimSuffix(crd.Spec.Names.Kind+"."+crd.Spec.Group, "."))
		}
	}
	for i, object := range objects {
		if slices.Contains(kinds, object.GroupVersionKind().GroupKind().String()) {
			objects[i].Namespace = ""
		}
	}
}

func (o *options) reportDuplicates(objects []manifest.Object) error {
	seen := map[string]manifest.Object{}
	for _, object := range objects {
		first, ok := seen[object.Key()]
		if !ok {
			seen[object.Key()] = object
		} else if err := o.duplicate(first, object); err != nil {
			return err
		}
	}
	return nil
}

// duplicate reports an object that two manifests define differently.
// Identical definitions are accepted, because OpenShift's installer renders some objects twice.
func (o *options) duplicate(first, second manifest.Object) error {
	if identical(first, second) {
		return nil
	}
	return o.tolerate(fmt.Errorf("%s: duplicate %s %s, which %s defines differently; delete one of them",
		second.File, second.Kind, path.Join(second.Namespace, second.Name), first.File), "the first is used")
}

// distinct omits each object that is identical to an earlier one.
func distinct(objects []manifest.Object) (result []manifest.Object) {
	seen := map[string][]manifest.Object{}
	for _, object := range objects {
		earlier := seen[object.Key()]
		if !slices.ContainsFunc(earlier, func(other manifest.Object) bool { return identical(other, object) }) {
			seen[object.Key()], result = append(earlier, object), append(result, object)
		}
	}
	return result
}

func identical(a, b manifest.Object) bool {
	sortedA, errA := yaml.JSONToYAML(a.JSON)
	sortedB, errB := yaml.JSONToYAML(b.JSON)
	return errA == nil && errB == nil && bytes.Equal(sortedA, sortedB)
}

// loadReplicas reads the size of the permanent control plane.
func (o *options) loadReplicas(objects []manifest.Object) error {
	for _, object := range objects {
		var config corev1.ConfigMap
		if object.File != clusterConfig || json.Unmarshal(object.JSON, &config) != nil || config.Data["install-config"] == "" {
			continue
		}
		var install struct {
			ControlPlane struct {
				Replicas *int `json:"replicas"`
			} `json:"controlPlane"`
		}
		if err := yamllimit.Unmarshal([]byte(config.Data["install-config"]), &install); err != nil {
			return fmt.Errorf("%s: install-config: %s", clusterConfig, manifest.Plain(err.Error()))
		}
		tooFew := fmt.Errorf("%s: install-config needs controlPlane.replicas of at least 1", clusterConfig)
		if install.ControlPlane.Replicas == nil {
			return tooFew
		}
		if o.Replicas = *install.ControlPlane.Replicas; o.Replicas < 1 {
			return o.tolerate(tooFew, "a single node is assumed")
		}
		return nil
	}
	return fmt.Errorf("%s is missing, or has no ConfigMap with the key install-config", clusterConfig)
}
