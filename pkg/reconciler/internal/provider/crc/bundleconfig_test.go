package crc

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

func TestBundleConfig(t *testing.T) {
	var example corev1.ConfigMap
	text, err := os.ReadFile("../../../../../examples/crc/bundle-settings.yaml")
	if err != nil || yaml.Unmarshal(text, &example) != nil || example.Name != bundleConfigName {
		t.Fatalf("the example is named %q: %v", example.Name, err)
	}
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "p"}}
	spec := v1alpha1.CRCBundleSpec{Version: "4.22.7", StorageClassName: "own", Template: &v1alpha1.ChildTemplate{Labels: map[string]v1alpha1.LabelValue{"team": "a"}}}
	for name, tt := range map[string]struct {
		data map[string]string
		want string
	}{
		"no ConfigMap":       {nil, `16 {"pool":"a/p","storageClassName":"own","template":{"labels":{"team":"a"}}}`},
		"the example":        {example.Data, `16 {"template":{"stepPlacement":{"tolerations":[{"key":"node-role.kubernetes.io/infra"`},
		"only a class":       {map[string]string{classKey: "golden\n"}, `{"pool":"a/p","storageClassName":"golden","template":{"labels":{"team":"a"}}}`},
		"empty values":       {map[string]string{classKey: "", templateKey: "", limitKey: "0"}, `0 {"template":{}}`},
		"files from Windows": {map[string]string{templateKey: "\ufefflabels:\r\n  b: c\r\n", limitKey: "\ufeff3\r\n"}, `3 {"pool":"a/p","storageClassName":"own","template":{"labels":{"b":"c"}}}`},
		"a registry":         {map[string]string{"mirror": "oci://registry.test:5000/crcont\n"}, `"bundleURL":"oci://registry.test:5000/crcont/openshift-bundle:4.22.7"`},
		"a mirror by http":   {map[string]string{"mirror": "http://files.test"}, "key mirror: write a URL"},
		"a mirror's login":   {map[string]string{"mirror": "https://me:secret@files.test"}, "key mirror: write a URL"},
		"a misspelled key":   {map[string]string{"storageClass": "x"}, "key storageClass: it is none of"},
		"a misspelled field": {map[string]string{templateKey: "tolerations: []"}, `unknown field "tolerations"`},
		"a reserved label":   {map[string]string{templateKey: "labels: {tekton.dev/x: z}"}, "key template: template.labels"},
		"a bad class":        {map[string]string{classKey: "Fast SSD"}, "not the name of a StorageClass"},
		"a cycle of aliases": {map[string]string{templateKey: "labels: &a {b: *a}"}, "aliases expand"},
		"a negative limit":   {map[string]string{limitKey: "-1"}, "not a whole number"},
	} {
		config, err := parseBundleConfig(tt.data)
		got := fmt.Sprint(err)
		if err == nil {
			settings, _ := json.Marshal(config.settings(pool, spec))
			got = fmt.Sprintf("%d %s", config.limit, settings)
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

func FuzzBundleConfig(f *testing.F) {
	f.Add("golden", "labels: {a: b}", "3")
	f.Fuzz(func(t *testing.T, class, template, limit string) {
		config, err := parseBundleConfig(map[string]string{classKey: class, templateKey: template, limitKey: limit})
		if err == nil && (config.limit < 0 || plan.BundleSpecProblem(&v1alpha1.CRCBundleSpec{Template: config.template}) != "") {
			t.Errorf("accepted %+v", config)
		}
	})
}
