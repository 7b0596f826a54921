package memoryapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"strconv"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"
)

// revision is an object as one write left it. It is never changed.
type revision struct {
	*unstructured.Unstructured
	json  []byte
	kind  *kind
	event watch.EventType
	// previous is nil for the object's first revision.
	previous *revision
	// uid, namespace and owners are read once, because each pass of the garbage collector needs those of all objects.
	uid       types.UID
	namespace string
	owners    []metav1.OwnerReference
}

type key struct{ namespace, name string }

// objects are those of one kind at one time.
type objects map[key]*revision

func (o objects) advance(r *revision) {
	k := key{r.GetNamespace(), r.GetName()}
	if o[k] = r; r.event == watch.Deleted {
		delete(o, k)
	}
}

var namespaces = builtIn[schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}]

func (a *API) namespaceIsMissing(name string) bool {
	return name != "" && a.live[namespaces][key{name: name}] == nil
}

func (a *API) create(k *kind, r request) ([]byte, error) {
	object, err := decode(k, r.body)
	if err != nil {
		return nil, err
	}
	if object.GetName() == "" {
		object.SetName(object.GetGenerateName() + rand.String(5))
	}
	switch {
	case a.namespaceIsMissing(r.namespace):
		return nil, apierrors.NewNotFound(namespaces.resource, r.namespace)
	case object.GetResourceVersion() != "":
		return nil, apierrors.NewInternalError(errors.New("resourceVersion should not be set on objects to be created"))
	case a.live[k][key{r.namespace, object.GetName()}] != nil:
		return nil, apierrors.NewAlreadyExists(k.resource, object.GetName())
	}
	object.SetNamespace(r.namespace)
	object.SetUID(uuid.NewUUID())
	object.SetCreationTimestamp(metav1.Now())
	object.SetDeletionTimestamp(nil)
	if k.custom {
		object.SetGeneration(1)
	}
	if k.hasStatus && k.Kind != "Node" { // a kubelet registers its Node with a status
		delete(object.Object, "status")
	}
	if err := a.completeBuiltIn(k, object); err != nil {
		return nil, err
	}
	if r.isDryRun() {
		return encode(object), nil
	}
	return a.store(k, watch.Added, object, nil), nil
}

func (r request) isApply() bool { return r.Header.Get("Content-Type") == string(types.ApplyPatchType) }

// requested is the object that a PUT or PATCH asks for. All patches but JSON patches are merged,
// which is right for a strategic merge patch or an apply as long as it changes no list.
func requested(old *revision, r request) (*unstructured.Unstructured, error) {
	text, err := r.body, error(nil)
	if r.Header.Get("Content-Type") == string(types.JSONPatchType) {
		var patch jsonpatch.Patch
		if patch, err = jsonpatch.DecodePatch(r.body); err == nil {
			text, err = patch.Apply(old.json)
		}
	} else if r.Method == http.MethodPatch {
		text, err = jsonpatch.MergePatch(old.json, r.body)
	}
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	return decode(old.kind, text)
}

func (a *API) update(old *revision, r request) ([]byte, error) {
	k := old.kind
	next, err := requested(old, r)
	if err != nil {
		return nil, err
	}
	if err := checkUpdate(old, next, r); err != nil {
		return nil, err
	}
	switch {
	case r.subresource == "status":
		next = withStatusOf(next, old.Unstructured)
	case k.hasStatus:
		next = withStatusOf(old.Unstructured, next)
	}
	next.SetNamespace(old.GetNamespace())
	next.SetUID(old.GetUID())
	next.SetResourceVersion(old.GetResourceVersion())
	next.SetCreationTimestamp(old.GetCreationTimestamp())
	next.SetDeletionTimestamp(old.GetDeletionTimestamp())
	next.SetGeneration(old.GetGeneration())
	if k.custom && r.subresource == "" && !reflect.DeepEqual(content(next), content(old.Unstructured)) {
		next.SetGeneration(old.GetGeneration() + 1)
	}
	if err := a.completeBuiltIn(k, next); err != nil {
		return nil, err
	}
	switch {
	case reflect.DeepEqual(next.Object, old.Object):
		return old.json, nil
	case r.isDryRun():
		return encode(next), nil
	case next.GetDeletionTimestamp() != nil && len(next.GetFinalizers()) == 0:
		a.store(k, watch.Deleted, old.DeepCopy(), old) // a watch sees the last stored state
		return encode(next), nil
	}
	return a.store(k, watch.Modified, next, old), nil
}

func checkUpdate(old *revision, next *unstructured.Unstructured, r request) error {
	path, uid, version := field.NewPath("metadata"), next.GetUID(), next.GetResourceVersion()
	otherUID := uid != "" && uid != old.GetUID()
	if outdated := version != "" && version != old.GetResourceVersion(); outdated || (otherUID && r.Method == http.MethodPut) {
		return conflict(old)
	}
	var problems field.ErrorList
	if version == "" && old.kind.custom {
		problems = append(problems, field.Required(path.Child("resourceVersion"), "must be specified for an update"))
	}
	if r.subresource == "" && otherUID {
		problems = append(problems, field.Invalid(path.Child("uid"), uid, validation.FieldImmutableErrorMsg))
	}
	if r.subresource == "" && old.GetDeletionTimestamp() != nil {
		problems = append(problems, validation.ValidateNoNewFinalizers(next.GetFinalizers(), old.GetFinalizers(), path.Child("finalizers"))...)
	}
	if len(problems) > 0 {
		return apierrors.NewInvalid(old.kind.GroupKind(), old.GetName(), problems)
	}
	return nil
}

func conflict(old *revision) error {
	return apierrors.NewConflict(old.kind.resource, old.GetName(), errors.New("the object has been modified; please apply your changes to the latest version and try again"))
}

// withStatusOf returns a copy of object with the status of source.
func withStatusOf(source, object *unstructured.Unstructured) *unstructured.Unstructured {
	object = object.DeepCopy()
	if object.Object["status"] = source.Object["status"]; object.Object["status"] == nil {
		delete(object.Object, "status")
	}
	return object
}

// content is what a generation counts.
func content(object *unstructured.Unstructured) unstructured.Unstructured {
	rest := unstructured.Unstructured{Object: maps.Clone(object.Object)}
	delete(rest.Object, "metadata")
	return rest
}

func (a *API) delete(old *revision, r request) ([]byte, error) {
	var options metav1.DeleteOptions
	if err := json.Unmarshal(r.body, &options); err != nil && len(r.body) > 0 {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	if len(options.DryRun) > 0 || ptr.Deref(options.PropagationPolicy, "") == metav1.DeletePropagationOrphan {
		return nil, apierrors.NewBadRequest("the in-memory API has no dryRun, and cannot orphan dependents: use the real API server")
	}
	wanted := ptr.Deref(options.Preconditions, metav1.Preconditions{})
	otherUID := ptr.Deref(wanted.UID, old.GetUID()) != old.GetUID()
	if otherUID || ptr.Deref(wanted.ResourceVersion, old.GetResourceVersion()) != old.GetResourceVersion() {
		return nil, conflict(old)
	}
	return a.remove(old), nil
}

// remove deletes an object, or marks it if it has finalizers.
func (a *API) remove(old *revision) []byte {
	object := old.DeepCopy()
	switch {
	case len(object.GetFinalizers()) == 0:
		return a.store(old.kind, watch.Deleted, object, old)
	case object.GetDeletionTimestamp() != nil:
		return old.json
	}
	object.SetDeletionTimestamp(new(metav1.Now()))
	if old.kind.custom {
		object.SetGeneration(old.GetGeneration() + 1)
	}
	return a.store(old.kind, watch.Modified, object, old)
}

func (a *API) store(k *kind, event watch.EventType, object *unstructured.Unstructured, previous *revision) []byte {
	object.SetResourceVersion(strconv.Itoa(len(a.log) + 1))
	r := &revision{object, encode(object), k, event, previous, object.GetUID(), object.GetNamespace(), object.GetOwnerReferences()}
	a.log = append(a.log, r)
	if a.live[k] == nil {
		a.live[k] = objects{}
	}
	a.live[k].advance(r)
	if watchers := a.changed[k]; watchers != nil {
		close(watchers)
		delete(a.changed, k)
	}
	if event == watch.Deleted || len(r.owners) > 0 {
		a.collectSoon()
	}
	return r.json
}

func encode(object *unstructured.Unstructured) []byte {
	text, err := json.Marshal(object.Object)
	if err != nil {
		panic(fmt.Sprint("decoded JSON cannot be encoded: ", err))
	}
	return text
}
