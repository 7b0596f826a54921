package settings

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"
)

func allFlags() Values {
	return Values{IngressDomain: "flag.test", RouteLabels: labels.Set{"flag": "x"}, RouteSourceRanges: []string{"192.0.2.0/24"},
		StepPullSecrets: []string{"flag"}, SweepDryRun: true, Threads: 32}
}

func TestAKeyReplacesOnlyItsFlag(t *testing.T) {
	for name, tt := range map[string]struct {
		key, text string
		change    func(*Values)
	}{
		"the example is ignored": {"_example", "sweep-dry-run: no", func(*Values) {}},
		"a domain from a file":   {"ingress-domain", "ci.test\n", func(v *Values) { v.IngressDomain = "ci.test" }},
		"the cluster's domain":   {"ingress-domain", "", func(v *Values) { v.IngressDomain = "" }},
		"labels on lines":        {"route-labels", "a=b, c=\nd=e\n", func(v *Values) { v.RouteLabels = labels.Set{"a": "b", "c": "", "d": "e"} }},
		"no labels":              {"route-labels", "", func(v *Values) { v.RouteLabels = nil }},
		"canonical ranges":       {"route-source-ranges", "10.1.2.3/16,\n::1", func(v *Values) { v.RouteSourceRanges = []string{"10.1.0.0/16", "::1/128"} }},
		"each Secret once":       {"step-pull-secrets", "a,b.c a", func(v *Values) { v.StepPullSecrets = []string{"a", "b.c"} }},
		"no Secrets":             {"step-pull-secrets", "", func(v *Values) { v.StepPullSecrets = nil }},
		"no dry run":             {"sweep-dry-run", "false", func(v *Values) { v.SweepDryRun = false }},
		"threads":                {"threads-per-controller", "8", func(v *Values) { v.Threads = 8 }},
	} {
		flags, want := allFlags(), allFlags()
		tt.change(&want)
		got, err := Parse(flags, &corev1.ConfigMap{Data: map[string]string{tt.key: tt.text}})
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()) + cmp.Diff(allFlags(), flags); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
}

func TestErrorsNameTheKeyAndTheRemedy(t *testing.T) {
	for manifest, want := range map[string]string{
		"data: {step-pull-secret: a}":                        "step-pull-secret: unknown key: use one of ingress-domain, ",
		"data: {ingress-domain: '*.apps.test'}":              `ingress-domain: "*.apps.test" is not a DNS name`,
		"data: {route-labels: 'shard: ci'}":                  "write key=value",
		"data: {route-labels: 'shard=a,shard=b'}":            "repeats a label",
		"data: {route-labels: guestcluster.opdev.io/pool=x}": "set by the controller",
		"data: {route-source-ranges: 10.0.0.0/33}":           `route-source-ranges: "10.0.0.0/33" is not an IP address or CIDR`,
		"data: {route-source-ranges: '::1 10.0.0.0/0'}":      `"10.0.0.0/0" would open every restricted cluster`,
		"data: {step-pull-secrets: ci/login}":                "without a namespace",
		"data: {sweep-dry-run: ''}":                          `sweep-dry-run: "" is neither true nor false`,
		"data: {threads-per-controller: '0'}":                "from 1 to 1024",
		"data: {threads-per-controller: '1025'}":             "from 1 to 1024",
		"data: {sweep-dry-run: 'on', threads: '1'}":          "nor false; threads: unknown key",
		"binaryData: {sweep-dry-run: dHJ1ZQ==}":              "sweep-dry-run: move it from binaryData to data",
	} {
		var configMap corev1.ConfigMap
		if err := yaml.UnmarshalStrict([]byte(manifest), &configMap); err != nil {
			t.Fatal(err)
		}
		if _, err := Parse(allFlags(), &configMap); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", manifest, err, want)
		}
	}
}

func TestTheExampleIsValid(t *testing.T) {
	text, err := os.ReadFile("../../../examples/config-controller.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var example corev1.ConfigMap
	if err := yaml.UnmarshalStrict(text, &example); err != nil {
		t.Fatal(err)
	}
	if _, err := Parse(Values{}, &example); err != nil || example.Name != Name {
		t.Errorf("ConfigMap %s: %v", example.Name, err)
	}
}

// What Parse accepts keeps its meaning when it is printed and parsed again.
func FuzzParse(f *testing.F) {
	for name, key := range keys {
		f.Add(name, key.format(allFlags()))
	}
	f.Fuzz(func(t *testing.T, name, text string) {
		values, err := Parse(allFlags(), &corev1.ConfigMap{Data: map[string]string{name: text}})
		if err != nil {
			return
		}
		printed := &corev1.ConfigMap{Data: map[string]string{}}
		for name, key := range keys {
			printed.Data[name] = key.format(values)
		}
		again, err := Parse(Values{}, printed)
		if diff := cmp.Diff(values, again, cmpopts.EquateEmpty()); diff != "" || err != nil {
			t.Errorf("%v: %v (-first +second):\n%s", printed.Data, err, diff)
		}
	})
}
