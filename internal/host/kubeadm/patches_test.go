package kubeadm

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var goSyntax = regexp.MustCompile(`unmarshal|Go (struct|value)|interface ?\{|map\[|\[\]\w|%!|\b(kubeadm|v1|json)\.[a-zA-Z]{4}|\b(u?int|float)(8|32|64)\b`)

const (
	clusterDoc = "\n---\nkind: ClusterConfiguration\n"
	initDoc    = "\n---\nkind: InitConfiguration\n"
	joinDoc    = "\n---\nkind: JoinConfiguration\n"
	kubeletDoc = "\n---\nkind: KubeletConfiguration\n"
	v1beta3    = "apiVersion: kubeadm.k8s.io/v1beta3\n"
)

// kindPatches maps patches as they are written for kind to their plain form.
var kindPatches = map[string]string{
	initDoc + "nodeRegistration:\n  kubeletExtraArgs:\n    node-labels: ingress-ready=true": initDoc +
		"nodeRegistration: {kubeletExtraArgs: [{name: node-labels, value: ingress-ready=true}]}",

	joinDoc + v1beta3 + "metadata: {name: config}\nnodeRegistration: {kubeletExtraArgs: {v: 4, --fail-swap-on: false}}": joinDoc +
		"nodeRegistration: {kubeletExtraArgs: [{name: fail-swap-on, value: 'false'}, {name: v, value: '4'}]}",

	clusterDoc + "apiServer: {extraArgs: [{name: v, value: 4}, {name: goaway-chance, value: 0.001}, {name: profiling, value: false}]}": clusterDoc +
		"apiServer: {extraArgs: [{name: v, value: '4'}, {name: goaway-chance, value: '0.001'}, {name: profiling, value: 'false'}]}",

	clusterDoc + "apiVersion: kubeadm.k8s.io/v1beta2\netcd: {local: {extraArgs: {quota-backend-bytes: 8589934592}}}": clusterDoc +
		"etcd: {local: {extraArgs: [{name: quota-backend-bytes, value: '8589934592'}]}}",

	clusterDoc + "scheduler: {extraArgs: {leader-elect: true, bind-address: 0.0.0.0}}\ncontrollerManager: {extraArgs: {}}": clusterDoc +
		"scheduler: {extraArgs: [{name: bind-address, value: 0.0.0.0}, {name: leader-elect, value: 'true'}]}\ncontrollerManager: {extraArgs: []}",

	clusterDoc + "apiServer: {extraArgs: {a: 1, b: 1, c: 1}}" + clusterDoc + "apiServer: {extraArgs: {b: null, c: 2, d: ''}}": clusterDoc +
		"apiServer: {extraArgs: [{name: a, value: '1'}, {name: c, value: '2'}, {name: d, value: ''}]}",

	clusterDoc + "apiServer: {extraArgs: {a: 1}}" + clusterDoc + "apiServer: null" + clusterDoc + "apiServer: {extraArgs: {b: 1}}": clusterDoc +
		"apiServer: {extraArgs: [{name: b, value: '1'}]}",

	initDoc + "nodeRegistration: {kubeletExtraArgs: {a: 1}}" + joinDoc + "nodeRegistration: {kubeletExtraArgs: {b: 1}}": initDoc +
		"nodeRegistration: {kubeletExtraArgs: [{name: a, value: '1'}]}" + joinDoc + "nodeRegistration: {kubeletExtraArgs: [{name: b, value: '1'}]}",

	clusterDoc + v1beta3 + "apiServer: {timeoutForControlPlane: 9m, certSANs: [a]}" + joinDoc + "discovery: {timeout: 7m}": clusterDoc + "apiServer: {certSANs: [a]}" +
		initDoc + "timeouts: {controlPlaneComponentHealthCheck: 9m}" + joinDoc + "timeouts: {controlPlaneComponentHealthCheck: 9m, discovery: 7m}",

	kubeletDoc + "metadata: {name: config}\nevictionHard: {nodefs.available: 0}\nkubeReserved: {cpu: 0.5}\nregisterWithTaints: [{key: a, value: true}]": kubeletDoc +
		"evictionHard: {nodefs.available: '0'}\nkubeReserved: {cpu: '0.5'}\nregisterWithTaints: [{key: a, value: 'true'}]",

	kubeletDoc + "clusterDNS: [10.96.0.50]\nkubeReserved: {cpu: 0.5} # not 0.50": kubeletDoc + "clusterDNS: [10.96.0.50]\nkubeReserved: {cpu: '0.5'}",

	clusterDoc + "apiServer: {extraArgs: {a: &v 1.40, b: 1.4, c: 2.0, d: 0640, e.f: 1e3, g: *v}, certSANs: [1.10]}": clusterDoc +
		"apiServer: {extraArgs: {a: '1.40', b: '1.4', c: '2.0', d: '0640', e.f: '1e3', g: '1.40'}, certSANs: ['1.10']}",
}

func rendered(t *testing.T, patches string) string {
	t.Helper()
	c, err := New(&template{KubeadmPatches: patches})
	if err != nil {
		t.Fatalf("%s\n%v", patches, err)
	}
	return render(t, c, Init{})
}

func TestPatchesForKindEqualTheirPlainForm(t *testing.T) {
	for text, plain := range kindPatches {
		if diff := cmp.Diff(rendered(t, plain), rendered(t, text)); diff != "" {
			t.Errorf("%s\n%s", text, diff)
		}
	}
	if got := rendered(t, kubeletDoc+"fieldOfALaterRelease: [1]"); !strings.Contains(got, "fieldOfALaterRelease:\n- 1\n") {
		t.Errorf("an unknown field is left to kubeadm, but got\n%s", got)
	}
}

// Lists replace each other until a document uses a map. From then on, each flag has its latest value.
func TestFlagsOfSeveralDocuments(t *testing.T) {
	for seed := range uint64(200) {
		random, text, want, merging := rand.New(rand.NewPCG(seed, 0)), "", map[string]string{}, false
		for n := range 4 {
			name, value := string(rune('a'+random.IntN(3))), fmt.Sprint(n)
			if random.IntN(3) == 0 {
				text, merging = text+clusterDoc+fmt.Sprintf("apiServer: {extraArgs: {%s: %s}}", name, value), true
			} else {
				text += clusterDoc + fmt.Sprintf("apiServer: {extraArgs: [{name: %s, value: %q}]}", name, value)
			}
			if !merging {
				clear(want)
			}
			want[name] = value
		}
		c, err := New(&template{KubeadmPatches: text})
		if err != nil {
			t.Fatal(err)
		}
		patched, err := c.patched(clusterKind)
		got := patched.APIServer.ExtraArgs
		if err != nil || len(got) != len(want) || slices.ContainsFunc(got, func(a argument) bool { return want[a.Name] != a.Value }) {
			t.Fatalf("seed %d: %s\ngot %v, %v; want %v", seed, text, got, err, want)
		}
	}
}

var wrongPatches = map[string]string{
	initDoc + clusterDoc + "apiServer: {extraArgs: --v=4}":          `document 2: ClusterConfiguration: apiServer.extraArgs is "--v=4"; write a list such as [{name: v, value: 4}], or a map`,
	clusterDoc + "apiServer: {extraArgs: [--v=4]}":                  `apiServer.extraArgs[0] is "--v=4"; write a map with the fields name, value`,
	clusterDoc + "apiServer: {extraArgs: [{v: 4}]}":                 "apiServer.extraArgs[0] has no name; write",
	clusterDoc + "apiServer: {extraArgs: [{name: v, valeu: 4}]}":    "apiServer.extraArgs[0] has no value",
	clusterDoc + "apiServer: {extraArgs: {a: [b, c]}}":              "apiServer.extraArgs.a is a list; write a string",
	clusterDoc + "apiServer: {extraArgs: {'': a}}":                  "a flag without a name",
	clusterDoc + "apiServer: {extraArgs: {v: 1.40}}\ndns: {v: 1.4}": "extraArgs.v is read as the number 1.4, which the patches write as 1.4 and 1.40; write it in quotes",
	clusterDoc + "apiServer: {certSANs: a.example.com}":             "write a list, with each item a string",
	clusterDoc + "apiServer: {ExtraArgs: {v: 4}}":                   "Args has a map; write a list", // Go 1.27 keeps the user's spelling.
	clusterDoc + "apiServer: {timeoutForControlPlane: 600}":         "timeoutForControlPlane is 600; write a duration",
	joinDoc + "discovery: {timeout: 1m, file: {}}":                  "discovery of JoinConfiguration is managed",
	kubeletDoc + "maxPods: '200'":                                   `maxPods is "200"; write a whole number, without quotes`,
	kubeletDoc + "maxPods: {{ .Pods }}":                             "document 1: a key is empty, a list or a map; if this is a template",
	kubeletDoc + "timeouts: {kubernetesAPICall: 1}":                 "has a number; write a string",
	kubeletDoc + v1beta3:                                            "write the patch for kubelet.config.k8s.io/v1beta1",
	"kind: [a]":                                                     "kind has a list; write a string",
	"kind: Cluster\nkubeadmConfigPatches: []":                       "copy the text of each item",
	"- |\n  kind: InitConfiguration":                                "copy the text of each item",
	"- {op: add, path: /apiServer/certSANs/-, value: a}":            "JSON 6902 patches are not supported",
}

func TestWrongPatchesSayWhatToWrite(t *testing.T) {
	for text, want := range wrongPatches {
		if got := fmt.Sprint(Validate(&template{KubeadmPatches: text})); !strings.Contains(got, want) || goSyntax.MatchString(got) {
			t.Errorf("%s\ngot %s, want %s", text, got, want)
		}
	}
	two := &template{KubeadmPatches: clusterDoc + "scheduler: {extraArgs: {leader-elect: false}}", ControlPlane: &v1alpha1.HostGroup{Replicas: new(int32(3))}}
	if err := Validate(two); !strings.Contains(fmt.Sprint(err), "leader-elect=false") {
		t.Errorf("got %v", err)
	}
}

// Each field gets a value of each JSON type. Some value must be refused, and every refusal names the field.
func TestEveryFieldIsNamedWithItsForm(t *testing.T) {
	known, err := forms()
	if err != nil {
		t.Fatal(err)
	}
	var visit func(f *form, kind, path, document string)
	visit = func(f *form, kind, path, document string) {
		refused := 0
		for _, value := range []string{`"a"`, "1.5", "true", "[[]]", `{"a":{}}`} {
			err := Validate(&template{KubeadmPatches: fmt.Sprintf(document, value)})
			if err == nil || !strings.Contains(err.Error(), "; write ") {
				if err != nil && goSyntax.MatchString(err.Error()) {
					t.Errorf("%s as %s: %v", path, value, err)
				}
				continue
			}
			if refused++; !strings.Contains(err.Error(), "document 1: "+kind+": "+path) || goSyntax.MatchString(err.Error()) {
				t.Errorf("%s as %s: %v", path, value, err)
			}
		}
		if refused == 0 || f.name != "" && f.advice() == "a map" {
			t.Errorf("%s of %s has the unknown form %q", path, kind, f.name)
		}
		for _, item := range f.items {
			visit(item, kind, path+"[0]", fmt.Sprintf(document, "[%s]"))
		}
		for name, field := range f.fields {
			visit(field, kind, path+"."+name, fmt.Sprintf(document, `{"`+name+`":%s}`))
		}
	}
	for kind, about := range kinds {
		for name, field := range known[kind].fields {
			visit(field, kind, name, `{"kind":"`+kind+`","`+name+`":%s}`)
		}
		for name := range strings.FieldsSeq(about.fields) {
			if known[kind].fields[name] == nil {
				t.Errorf("%s of %s has no form", name, kind)
			}
		}
	}
}

func FuzzPatchErrorsShowNoGoType(f *testing.F) {
	for _, text := range slices.Concat(slices.Collect(maps.Keys(kindPatches)), slices.Collect(maps.Keys(wrongPatches))) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := New(&template{KubeadmPatches: text})
		if err != nil {
			if found := goSyntax.FindString(err.Error()); !strings.Contains(text, found) {
				t.Errorf("%q in: %v", found, err)
			}
			return
		}
		for kind := range kinds {
			if merged, err := c.merge(document{kind: kind}); err != nil || json.Unmarshal(merged, &configuration{}) != nil {
				t.Errorf("%s is %s: %v", kind, merged, err)
			}
		}
	})
}

func TestPatchesMustNotExpandFarBeyondTheirField(t *testing.T) {
	for aliases, refused := range map[int]bool{7: false, 69: true} {
		patch := "kind: ClusterConfiguration\napiServer: {certSANs: [&a " + strings.Repeat("a", 15_000) + strings.Repeat(",*a", aliases) + "]}"
		err := (&Cluster{}).setPatches(patch)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "128 KiB") {
			t.Errorf("%d aliases: got %v", aliases, err)
		}
	}
}

func TestTheWorkForANodesPatchesGrowsLinearly(t *testing.T) {
	allocations := func(documents int) float64 {
		patches := strings.Repeat("---\nkind: ClusterConfiguration\napiServer: {certSANs: [a]}\n", documents)
		return testing.AllocsPerRun(1, func() {
			var c Cluster
			if err := errors.Join(c.setPatches(""), c.SetNode("a", NodeSettings{Patches: patches})); err != nil {
				t.Fatal(err)
			}
		})
	}
	if few, many := allocations(20), allocations(200); many > 12*few {
		t.Errorf("20 documents take %.0f allocations, and 200 take %.0f", few, many)
	}
}
