package bootstrap

import (
	"bytes"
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
	return "", fmt.Errorf("%w in %s; check the spelling, or add its CRD", errUnserved, o.APIVersion)
}

func create(ctx context.Context, client rest.Interface, collection string, o manifest.Object) error {
	self := path.Join(collection, o.Name)
	live, err := sendJSON(ctx, client.Post().AbsPath(collection), withoutResourceVersion(o.JSON))
	if err != nil {
		// An existing object can also fail on a quota, a webhook or its own allocated address.
		var getErr error
		if live, getErr = send(ctx, client.Get().AbsPath(self)); getErr != nil {
			return err
		}
	}
	return initializeStatus(ctx, client, self, o.JSON, live)
}

// withoutResourceVersion lets the output of kubectl get be created.
func withoutResourceVersion(object []byte) []byte {
	var u unstructured.Unstructured
	if !bytes.Contains(object, []byte(`"resourceVersion"`)) || u.UnmarshalJSON(object) != nil {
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
