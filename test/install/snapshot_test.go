//go:build e2e

package install

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/test/rigtest"
)

// snapshot returns every object but Events, without the fields that change by themselves.
func snapshot(ctx context.Context, rig *rigtest.Rig) (map[string]string, error) {
	objects, err := rig.EverythingButSecrets(ctx)
	if err != nil {
		return nil, err
	}
	for key, text := range objects {
		var object unstructured.Unstructured
		if err := object.UnmarshalJSON([]byte(text)); err != nil {
			return nil, err
		}
		object.SetResourceVersion("")
		object.SetManagedFields(nil)
		delete(object.Object, "status")
		switch resource, _, _ := strings.Cut(key, " "); resource {
		case "events", "componentstatuses":
			delete(objects, key)
		case "leases", "endpoints", "endpointslices":
			objects[key] = string(object.GetUID())
		default:
			objects[key] = fmt.Sprint(object.Object)
		}
	}
	secrets, err := rig.Kube.CoreV1().Secrets("").List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, secret := range secrets.Items {
		objects["secrets "+secret.Namespace+"/"+secret.Name] = secret.ResourceVersion
	}
	return objects, nil
}

// remember takes a snapshot once the cluster has settled. The result asserts that the cluster returns to it.
func remember(t *testing.T, rig *rigtest.Rig) (assertRestored func()) {
	var before map[string]string
	must(t, rigtest.Wait(t.Context(), "a settled cluster", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
		now, err := snapshot(ctx, rig)
		diff := cmp.Diff(before, now)
		before = now
		return diff == "", diff, err
	}))
	return func() {
		t.Helper()
		must(t, rigtest.Wait(t.Context(), "the objects from before the installation", 30*time.Second, func(ctx context.Context) (bool, string, error) {
			now, err := snapshot(ctx, rig)
			diff := cmp.Diff(before, now)
			return diff == "", diff, err
		}))
		t.Logf("all %d objects are as before", len(before))
	}
}
