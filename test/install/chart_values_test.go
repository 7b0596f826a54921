//go:build e2e

package install

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/inputs/settings"
)

const (
	hookKey   = "Pod guestcluster-system/guestcluster-uninstall-check"
	configKey = "ConfigMap guestcluster-system/" + settings.Name
)

// valuePaths returns the paths of all values and groups of values, as --set takes them.
func valuePaths(prefix string, values json.RawMessage) (paths []string) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(values, &fields) != nil {
		return nil
	}
	for name, value := range fields {
		paths = append(append(paths, prefix+name), valuePaths(prefix+name+".", value)...)
	}
	return paths
}

// nullValues checks what Helm makes of a key without a value: it removes the key, together with its default.
// An upgrade with --reuse-values likewise lacks the keys that the earlier chart did not have.
func (u chartUser) nullValues() {
	refused := []string{"images", "replicas", "logLevel", "proxy", "admissionPolicy", "admissionPolicy.enabled", "monitoring", "monitoring.enabled"}
	for _, path := range refused {
		u.expect(1, "", template+"--set "+path+"=null", path[strings.LastIndex(path, ".")+1:])
	}
	defaults, err := yaml.YAMLToJSON([]byte(u.run("helm show values helm/*.tgz")))
	must(u.t, err)
	var leaves string
	for _, path := range valuePaths("", defaults) {
		// null is the only way to remove a request or a limit.
		if !slices.Contains(refused, path) && !strings.HasPrefix(path, "resources") && path != "uninstallCheck" {
			leaves += " --set " + path + "=null"
		}
	}
	want := u.objects(template)
	for _, flags := range []string{leaves, "--set uninstallCheck=null"} {
		if diff := cmp.Diff(want, u.objects(template+flags)); diff != "" {
			u.t.Errorf("%s (-defaults +got):\n%s", flags, diff)
		}
	}
}

func (u chartUser) hook() {
	want := u.objects(template)
	if want[hookKey] == nil {
		u.t.Error("the defaults have no hook")
	}
	delete(want, hookKey)
	if diff := cmp.Diff(want, u.objects(template+"--set uninstallCheck.enabled=false")); diff != "" {
		u.t.Errorf("without the hook (-want +got):\n%s", diff)
	}
}

func (u chartUser) config() {
	const values = `config: {ingress-domain: apps.test, route-labels: "a=b,c=d", route-source-ranges: "10.0.0.0/8\n192.0.2.7",
  step-pull-secrets: "", sweep-dry-run: false, threads-per-controller: 1024}`
	must(u.t, os.WriteFile(filepath.Join(u.dir, "values.yaml"), []byte(values), 0o644))
	configMap := u.objects(template + "--values values.yaml")[configKey]
	if configMap == nil {
		u.t.Fatalf("there is no %s", configKey)
	}
	got, _, err := unstructured.NestedStringMap(configMap.Object, "data")
	must(u.t, err)
	want := map[string]string{
		"ingress-domain": "apps.test", "route-labels": "a=b,c=d", "route-source-ranges": "10.0.0.0/8\n192.0.2.7",
		"step-pull-secrets": "", "sweep-dry-run": "false", "threads-per-controller": "1024",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		u.t.Errorf("the settings (-want +got):\n%s", diff)
	}
	parsed, err := settings.Parse(settings.Values{}, &corev1.ConfigMap{Data: got})
	if err != nil || len(strings.Fields(parsed.String())) != len(got) {
		u.t.Errorf("the chart must accept exactly the controller's keys, and the controller read %s: %v", parsed, err)
	}
}

// gitOpsExamples renders the chart with the values of the examples for Argo CD and Flux.
func (u chartUser) gitOpsExamples() {
	for _, example := range []struct {
		file, key string
		path      []string
		hook      bool
	}{
		{"argocd/guestcluster.yaml", "Application argocd/guestcluster", []string{"spec", "source", "helm", "valuesObject"}, true},
		{"flux/guestcluster/release.yaml", "HelmRelease flux-system/guestcluster", []string{"spec", "values"}, false},
	} {
		values, _, err := unstructured.NestedMap(u.objects("cat examples/gitops/" + example.file)[example.key].Object, example.path...)
		must(u.t, err)
		text, err := yaml.Marshal(values)
		must(u.t, err)
		must(u.t, os.WriteFile(filepath.Join(u.dir, "values.yaml"), text, 0o644))
		if hook := u.objects(template + "--values values.yaml")[hookKey] != nil; hook != example.hook || len(values) == 0 {
			u.t.Errorf("%s: the values %v give hook=%t, want %t", example.file, values, hook, example.hook)
		}
	}
}
