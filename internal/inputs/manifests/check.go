package manifests

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/api/resource"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	metavalidation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/json"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/kubernetes/scheme"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/quantity"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxTypedValues is the most values that an object may have to be decoded into its Go type, in which even an empty
// container takes 400 bytes. The fields of a larger object are checked only by the API server that it is applied to.
const maxTypedValues = 50_000

// oldestMinor is that of the oldest Kubernetes that hosts run. The removal of an API after it could still be postponed.
var oldestMinor = int(version.MustParseSemantic(kubeadm.OldestVersion).Minor())

// builtIn has only the kinds of Kubernetes. The controller adds its own and Tekton's to client-go's scheme,
// and a guest can have other definitions of those.
var builtIn = sync.OnceValue(func() *runtime.Scheme {
	kinds := runtime.NewScheme()
	utilruntime.Must(scheme.AddToScheme(kinds))
	return kinds
})

// namespaced has the common built-in kinds that need their namespace. Only a cluster knows the scope of all.
var namespaced = strings.Fields("ConfigMap Secret Service ServiceAccount PersistentVolumeClaim LimitRange ResourceQuota Role RoleBinding " +
	"Ingress NetworkPolicy PodDisruptionBudget HorizontalPodAutoscaler Pod ReplicaSet Deployment DaemonSet StatefulSet Job CronJob")

// Check returns the first mistake for which every cluster of the template would reject an object.
// An unknown field is none, because the cluster can be newer than this program.
func Check(objects []manifest.Object, t *v1alpha1.HostTemplate) error {
	// The admission plugins NamespaceAutoProvision and NamespaceLifecycle decide whether a namespace must exist.
	patched := strings.Contains(t.KubeadmPatches, "Namespace")
	// A ConfigMap can have tens of thousands of manifests, so the checks use maps instead of searching the list each time.
	created, served := map[string]bool{}, manifest.ServedKinds(objects)
	for _, o := range objects {
		created[o.Name] = created[o.Name] || o.Kind == "Namespace"
	}
	lacksNamespace := func(o manifest.Object) bool {
		return !patched && slices.Contains(namespaced, o.Kind) && builtIn().Recognizes(o.GroupVersionKind()) &&
			!created[o.Namespace] && !manifest.Has(nil, "Namespace", cmp.Or(o.Namespace, metav1.NamespaceDefault))
	}
	// An operator can create namespaces and CRDs.
	passive := !slices.ContainsFunc(objects, func(o manifest.Object) bool { return o.RunsCode() && !lacksNamespace(o) })
	for _, o := range objects {
		err := cmp.Or(checkKind(o.GroupVersionKind()), checkFields(o))
		switch group := o.GroupVersionKind().Group; {
		case err != nil || !passive:
		case lacksNamespace(o):
			err = fmt.Errorf("no manifest creates its namespace; add the Namespace %s", o.Namespace)
		case strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io") && !served[o.GroupVersionKind()]:
			err = fmt.Errorf("no manifest defines this kind in %s; check the spelling, or add its CRD", o.APIVersion)
		}
		if err != nil {
			return fmt.Errorf("manifest %s: %s %s: %w", o.File, o.Kind, o.Name, err)
		}
	}
	return nil
}

// checkKind refuses a built-in kind that was removed, or has the wrong group or spelling.
func checkKind(kind schema.GroupVersionKind) error {
	known := builtIn().Recognizes(kind)
	// The group of a CRD has a dot.
	if known && !removed(kind) || !known && strings.Contains(kind.Group, ".") {
		return nil
	}
	var current []string
	for other := range builtIn().AllKnownTypes() {
		if strings.EqualFold(other.Kind, kind.Kind) && !strings.Contains(other.Version, "alpha") && !strings.Contains(other.Version, "beta") {
			current = append(current, fmt.Sprintf("apiVersion: %s and kind: %s", other.GroupVersion(), other.Kind))
		}
	}
	switch {
	case len(current) > 0:
		return fmt.Errorf("this kind is not served in %s; write %s", kind.GroupVersion(), slices.Max(current))
	case known || kind.Kind == "PodSecurityPolicy":
		return fmt.Errorf("this kind was removed from %s; use a newer release of the manifest", kind.GroupVersion())
	case !builtIn().IsGroupRegistered(kind.Group):
		return fmt.Errorf("the API group %s does not exist; correct apiVersion", kind.Group)
	}
	return nil
}

func removed(kind schema.GroupVersionKind) bool {
	typed, _ := builtIn().New(kind) // nil has no lifecycle
	lifecycle, ok := typed.(interface{ APILifecycleRemoved() (major, minor int) })
	if !ok {
		return false
	}
	_, minor := lifecycle.APILifecycleRemoved()
	return minor <= oldestMinor
}

// checkFields refuses invalid labels and annotations and, in a built-in kind, a value of the wrong form.
func checkFields(o manifest.Object) error {
	var u unstructured.Unstructured
	if u.UnmarshalJSON(o.JSON) != nil {
		return errors.New("kind is missing; write the names of fields in their exact case")
	}
	metadata := field.NewPath("metadata")
	if invalid := slices.Concat(metavalidation.ValidateLabels(u.GetLabels(), metadata.Child("labels")),
		apivalidation.ValidateAnnotations(u.GetAnnotations(), metadata.Child("annotations"))); len(invalid) > 0 {
		// The order is random, and the message is part of the pool's status.
		return slices.MinFunc(invalid, func(a, b *field.Error) int { return cmp.Compare(a.Error(), b.Error()) })
	}
	typed, err := builtIn().New(o.GroupVersionKind())
	if err != nil {
		return nil // not a built-in kind
	}
	if bytes.Count(o.JSON, []byte(",")) > maxTypedValues {
		return nil
	}
	normalized, err := u.MarshalJSON() // 1.0 becomes 1
	if err == nil && !quantity.MayStall(normalized) {
		err = json.Unmarshal(normalized, typed)
	}
	if _, corrupt := errors.AsType[base64.CorruptInputError](err); corrupt {
		return errors.New("a value is not base64; encode it, or put the text of a Secret under stringData")
	}
	if errors.Is(err, resource.ErrFormatWrong) || errors.Is(err, resource.ErrSuffix) {
		return errors.New("a quantity is invalid; write quantities such as 500m, 2 or 1Gi")
	}
	return manifest.Explain(err)
}
