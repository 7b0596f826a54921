package manifests

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var goSyntax = regexp.MustCompile(`unmarshal|Go (struct|value)|interface ?\{|map\[|\[\]\w|%!|\b(v1|json|intstr)\.[A-Z]|\b(u?int|float)(8|32|64)\b`)

type files = map[string]string

func object(apiVersion, kind, namespace, rest string) string {
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {name: a, namespace: %s}\n%s\n", apiVersion, kind, namespace, rest)
}

var (
	settings = object("v1", "ConfigMap", "default", "")
	operator = object("apps/v1", "Deployment", "default", "")
	orphans  = object("v1", "Secret", "later", "") + object("example.com/v1", "Widget", "default", "")
)

func check(data files, patches string) (files, error) {
	kept, objects, err := Read(&corev1.ConfigMap{Data: data})
	if err == nil {
		err = Check(objects, &v1alpha1.HostTemplate{KubeadmPatches: patches})
	}
	return kept, err
}

// The files are part of the template's hash, so those that parse must stay as they are.
func TestAcceptedFilesAreUnchanged(t *testing.T) {
	for name, data := range map[string]files{
		"any suffix":             {"cni": settings, "a.txt": "\ufeff" + settings + "\r\n", "README.md": "# Title", "empty.yaml": ""},
		"what an operator adds":  {"a.yaml": orphans + operator},
		"a field of a later API": {"a.yaml": object("v1", "Service", "default", "spec: {later: 1}")},
		"a kind of a later API":  {"a.yaml": object("policy/v1", "Later", "default", "") + object("later.k8s.io/v1", "Later", "default", "")},
		"Flux":                   {"kustomization.yaml": operator + object("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "default", "# kustomize.config.k8s.io")},
		"none":                   {},
	} {
		if kept, err := check(data, ""); err != nil || !maps.Equal(kept, data) {
			t.Errorf("%s: got %v, %v", name, kept, err)
		}
	}
	if _, err := check(files{"a.yaml": object("v1", "Secret", "later", "")}, "enable-admission-plugins: NamespaceAutoProvision"); err != nil {
		t.Error(err)
	}
}

func TestOnlyOtherFilesMayBeBroken(t *testing.T) {
	const broken = "apiVersion: v1\nkind: ["
	for _, name := range []string{"calico-v3.28", "calico-3.28.1-arm64", "cni.v2", "metallb.native", "00.cni", "cni.txt", "a.tmpl.yaml"} {
		for _, text := range []string{broken, `{"apiVersion": "v1",`} {
			if _, err := check(files{"a.yaml": settings, name: text}, ""); !strings.Contains(fmt.Sprint(err), "manifest "+name+":") {
				t.Errorf("%s: got %v", name, err)
			}
		}
	}
	for name, text := range map[string]string{"README.md": "# Example\n" + broken, "b.yaml.v1": broken, "b.YML.jinja2": broken, "b.tmpl": broken, "b.bak": broken,
		"notes-v1.2": "See: this: page", "flake.lock": `{"nodes": {}}`} {
		if kept, err := check(files{"a.yaml": settings, name: text}, ""); err != nil || len(kept) != 1 {
			t.Errorf("%s: got %v, %v", name, kept, err)
		}
	}
}

var mistakes = map[string]files{
	"kustomization.yaml is not a manifest; run kubectl kustomize": {"a.yaml": "- op: add", "kustomization.yaml": "resources: [a.yaml]"},
	"base.yaml is not a manifest; run kubectl kustomize":          {"base.yaml": object("kustomize.config.k8s.io/v1alpha1", "Component", "a", "")},
	"Chart.yaml is not a manifest; run helm template":             {"Chart.yaml": "apiVersion: v2\nname: a"},
	"manifest cni: document 1: yaml: line":                        {"a.yaml": settings, "cni": "# Pod network\n---\nkind: ["},
	"manifest url.txt: document 1: not a YAML":                    {"url.txt": "https://example.com/cni.yaml"},
	"starts with *":          {"a.yaml": object("v1", "Secret", "a", "") + "stringData: {password: *sesame}\n"},
	"render it first":        {"a.yaml": object("v1", "Secret", "{{ .Release.Namespace }}", "")},
	"a key is empty":         {"a.yaml": settings + "data: {null: a}"},
	".inf or .nan":           {"a.yaml": settings + "data: {a: .inf}"},
	"save the file as UTF-8": {"a.yaml": "k\x00i\x00"},
	"metadata.namespace has a number; write a string":              {"a.yaml": object("v1", "Secret", "1", "")},
	"item 1: not a YAML":                                           {"a.yaml": "kind: List\nitems: [a]"},
	"data has a number; write a string in base64":                  {"a.yaml": object("v1", "Secret", "default", "data: {a: 1}")},
	"spec.ports has a map; write a list":                           {"a.yaml": object("v1", "Service", "default", "spec: {ports: {port: 1}}")},
	"Deployment a: no manifest creates its namespace":              {"a.yaml": object("apps/v1", "Deployment", "later", "")},
	"write apiVersion: networking.k8s.io/v1 and kind: Ingress":     {"a.yaml": operator + object("extensions/v1beta1", "Ingress", "default", "")},
	"write apiVersion: autoscaling/v2 and kind: HorizontalPodAuto": {"a.yaml": object("autoscaling/v2beta2", "HorizontalPodAutoscaler", "default", "")},
	"the API group app does not exist":                             {"a.yaml": operator + object("app/v1", "Widget", "default", "")},
}

func TestMistakesSayWhatToDo(t *testing.T) {
	for want, data := range mistakes {
		if _, err := check(data, ""); !strings.Contains(fmt.Sprint(err), want) || goSyntax.MatchString(err.Error()) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// Each value of a Deployment is replaced with one of every other JSON type.
func TestNoMistakeShowsAGoType(t *testing.T) {
	const deployment = `{apiVersion: <apps/v1>, kind: <Deployment>, metadata: {name: <a>, labels: <{a: b}>, annotations: {a: <b>}, creationTimestamp: <null>,
ownerReferences: [<{}>]}, spec: {replicas: <1>, paused: <true>, selector: <{}>, strategy: {rollingUpdate: {maxSurge: <1>}}, template: {spec: {restartPolicy: <Always>,
containers: [{args: <[a]>, env: [{value: <a>}], resources: {requests: <{}>, limits: {cpu: <1>}}, livenessProbe: {httpGet: {port: <1>}}}]}}}}`
	plain, refused := strings.NewReplacer("<", "", ">", ""), 0
	for _, at := range regexp.MustCompile(`<.*?>`).FindAllStringIndex(deployment, -1) {
		for _, value := range []string{"a", "1.5", "99999999999", "true", "[[]]", "{a: {}}"} {
			text := plain.Replace(deployment[:at[0]] + value + deployment[at[1]:])
			if _, err := check(files{"a.yaml": text}, ""); err != nil {
				if refused++; goSyntax.MatchString(err.Error()) || !strings.HasPrefix(err.Error(), "manifest a.yaml: ") {
					t.Errorf("%s: %v", text, err)
				}
			}
		}
	}
	if _, err := check(files{"a.yaml": plain.Replace(deployment)}, ""); err != nil || refused < 80 {
		t.Errorf("%d mistakes were refused; without one: %v", refused, err)
	}
}

func FuzzErrorsShowNoGoType(f *testing.F) {
	f.Add(orphans + operator)
	for _, data := range mistakes {
		f.Add(slices.Min(slices.Collect(maps.Values(data))))
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := check(files{"a.yaml": text}, ""); err != nil && !strings.Contains(text, goSyntax.FindString(err.Error())) {
			t.Error(err)
		}
	})
}
