//go:build integration

package broker_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/test/internal/server"
)

// stepResources lists what the shipped roles let steps create.
func stepResources(t *testing.T) (resources []string) {
	for _, file := range []string{"205-bundle-rbac.yaml", "207-provision-crc-rbac.yaml", "208-provision-hcp-rbac.yaml"} {
		objects, err := server.ReadFile(filepath.Join(server.Root(), "config", file))
		var role rbacv1.Role
		if err == nil {
			err = runtime.DefaultUnstructuredConverter.FromUnstructured(objects[0].Object, &role)
		}
		for _, rule := range role.Rules {
			if slices.Contains(rule.Verbs, "create") {
				resources = append(resources, rule.Resources...)
			}
		}
		n := slices.Index(resources, "events")
		if err != nil || n < 0 {
			t.Fatalf("the role in %s cannot create Events: %v", file, err)
		}
		resources = slices.Delete(resources, n, n+1)
	}
	return resources
}

func TestDeniedStepWritesAreRecorded(t *testing.T) {
	t.Parallel()
	golden := func(step string) string {
		files, _ := filepath.Glob(filepath.Join(server.Root(), "pkg/steps", step, "testdata/*.yaml"))
		text, err := os.ReadFile(cmp.Or(files...))
		if err != nil {
			t.Fatal(step, err)
		}
		return string(text)
	}
	samples := map[string]string{
		"datavolumes": golden("createdatavolume"), "virtualmachines": golden("bootvm"),
		"hostedclusters": golden("createhostedcluster"), "nodepools": golden("createnodepool"),
		"secrets":                "apiVersion: v1\nkind: Secret",
		"persistentvolumeclaims": "apiVersion: v1\nkind: PersistentVolumeClaim\nspec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}",
	}
	g := gated(newCRCWorld(t, nil).world, metav1.StatusReasonForbidden, ".")
	for _, resource := range stepResources(t) {
		object, err := server.Parse(samples[resource])
		if err != nil {
			t.Fatalf("no sample for %s: %v", resource, err)
		}
		object.SetNamespace(g.namespace)
		object.SetName("sample")
		client, err := kube.NewObjects[unstructured.Unstructured](g.config, object.GroupVersionKind().GroupVersion().WithResource(resource), g.namespace)
		if err != nil {
			t.Fatal(err)
		}
		_, err = client.Create(t.Context(), object)
		write := "<CREATE " + resource + ">"
		if failure := kube.Classify("create", err, "bind a role"); !strings.HasSuffix(fmt.Sprint(failure), write) {
			t.Errorf("the step fails with %v", failure)
		}
		events, err := serverOf(t).Kube.CoreV1().Events(g.namespace).List(t.Context(), metav1.ListOptions{FieldSelector: "reason=" + denial.StepEvent})
		if err != nil || !slices.ContainsFunc(events.Items, func(e corev1.Event) bool { return strings.Contains(e.Message, write) }) {
			t.Errorf("no Event for %s: %v", write, err)
		}
	}
}
