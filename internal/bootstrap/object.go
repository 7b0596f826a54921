package bootstrap

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/manifest"
)

var errUnserved = errors.New("the cluster does not serve this kind")

// discovery caches the resources of each API version. Only the versions in use are
// requested, so an unavailable aggregated API affects no other object.
type discovery map[string]struct {
	list metav1.APIResourceList
	err  error
}

func versionPath(o manifest.Object) string {
	if strings.Contains(o.APIVersion, "/") {
		return "/apis/" + o.APIVersion
	}
	return "/api/" + o.APIVersion
}

// collection returns the path at which o is created.
func (d discovery) collection(ctx context.Context, client rest.Interface, o manifest.Object) (string, error) {
	prefix := versionPath(o)
	// OpenShift serves this kind from a CRD, but its discovery from an API server that starts much later.
	if o.APIVersion == "security.openshift.io/v1" && o.Kind == "SecurityContextConstraints" {
		return prefix + "/securitycontextconstraints", nil
	}
	served, ok := d[prefix]
	if !ok {
		served.list, served.err = get[metav1.APIResourceList](ctx, client, prefix)
		d[prefix] = served
	}
	for _, resource := range served.list.APIResources {
		if resource.Kind != o.Kind || strings.Contains(resource.Name, "/") {
			continue
		}
		if resource.Namespaced {
			prefix = path.Join(prefix, "namespaces", cmp.Or(o.Namespace, metav1.NamespaceDefault))
		}
		return path.Join(prefix, resource.Name), nil
	}
	if served.err != nil && !apierrors.IsNotFound(served.err) {
		return "", served.err
	}
	hint := "check the spelling and the version"
	if canHaveCRD(o) {
		hint = "unless a manifest or an operator adds its CRD, " + hint
	}
	return "", fmt.Errorf("%w in %s; %s", errUnserved, o.APIVersion, hint)
}

// canHaveCRD reports whether the group of an object has a dot, as that of every CRD does.
func canHaveCRD(o manifest.Object) bool { return strings.Contains(o.GroupVersionKind().Group, ".") }

// create leaves an existing object as it is, except that it supplies a missing status.
func (m *Manifests) create(ctx context.Context, client rest.Interface, collection string, o manifest.Object) error {
	ctx = context.WithValue(ctx, objectKey{}, o)
	self, desired := path.Join(collection, o.Name), creatable(o.JSON)
	live, createErr := sendJSON(ctx, client.Post().AbsPath(collection), desired)
	if createErr != nil {
		// An existing object can also fail on a quota, a webhook or its own allocated address.
		var getErr error
		if live, getErr = send(ctx, client.Get().AbsPath(self)); getErr != nil {
			return createErr
		}
	}
	err := initializeStatus(ctx, client, self, desired, live)
	if err == nil && createErr != nil && m.Log != nil {
		fmt.Fprintf(m.Log, "Skipped manifest %s: %s %s exists already\n", o.File, o.Kind, o.Name)
	}
	return err
}

// creatable removes the resourceVersion, which a manifest saved with kubectl get has, and which a create must not have.
// Encoding the object again also turns 80.0 into 80, which an integer field requires.
func creatable(object []byte) []byte {
	var u unstructured.Unstructured
	if u.UnmarshalJSON(object) != nil {
		return object
	}
	u.SetResourceVersion("")
	if changed, err := u.MarshalJSON(); err == nil {
		return changed
	}
	return object
}

// initializeStatus writes a manifest's status, which creation drops, unless the object already has one.
func initializeStatus(ctx context.Context, client rest.Interface, self string, desiredJSON, liveJSON []byte) error {
	var desired struct {
		Status *json.RawMessage `json:"status"`
	}
	if err := json.Unmarshal(desiredJSON, &desired); err != nil || desired.Status == nil {
		return err
	}
	var live map[string]json.RawMessage
	if err := json.Unmarshal(liveJSON, &live); err != nil || live == nil || live["status"] != nil {
		return err
	}
	live["status"] = *desired.Status
	body, err := json.Marshal(live)
	if err == nil {
		_, err = sendJSON(ctx, client.Put().AbsPath(self, "status"), body)
	}
	if apierrors.IsNotFound(err) { // the kind has no status subresource
		return nil
	}
	return err
}
