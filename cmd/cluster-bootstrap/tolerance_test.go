package main

import (
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
)

// Each case ends with status 0 in openshift/cluster-bootstrap: see its pkg/start, and pkg/assets/create in library-go.
func TestWhatOpenShiftTolerates(t *testing.T) {
	a, b := object("ConfigMap", "a"), object("ConfigMap", "b")
	crd := "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: things}\nspec: {group: '', scope: Cluster, names: {kind: Thing}}"
	for warning, tt := range map[string]struct {
		files                  files
		remove, flags, created string
	}{
		"manifests/99-ns.yaml: duplicate Namespace ns, which manifests/00-ns.yaml defines differently": {
			files: files{"manifests/00-ns.yaml": object("Namespace", "ns"), "manifests/99-ns.yaml": object("Namespace", "ns, labels: {a: b}")}, created: "ns"},
		"manifests/b: duplicate Namespace ns":  {files: files{"manifests/a": object("Namespace", "ns, namespace: a"), "manifests/b": object("Namespace", "ns, namespace: b")}},
		"manifests/b: duplicate Thing t":       {files: files{"manifests/a": object("Thing", "t, namespace: a"), "manifests/b": object("Thing", "t"), "manifests/c": crd}},
		"duplicate ConfigMap default/a":        {files: files{"manifests/a": a + "---\n" + object("ConfigMap", "a, namespace: default")}},
		"manifests/sub/a.yaml: document 2":     {files: files{"manifests/sub/a.yaml": a + "---\na: ["}, created: "a"},
		"document 2: kind is missing":          {files: files{"manifests/a": a + "---\nnote: none"}, created: "a"},
		"kind appears twice":                   {files: files{"manifests/a": a + b}, created: "b"},
		"manifests/directive: document 1":      {files: files{"manifests/directive": "%YAML 1.1\n---\n" + a}, created: "a"},
		`ConfigMap has apiVersion ""`:          {files: files{"manifests/a": "kind: ConfigMap\nmetadata: {name: a}"}, created: "a"},
		"has a boolean; write a string":        {files: files{"manifests/a": a, "manifests/b": object("ConfigMap", "a, labels: {b: true}")}, created: "a"},
		"bootstrap-manifests/b: duplicate Pod": {files: files{"bootstrap-manifests/b": object("Pod", "api, labels: {a: b}")}},
		"bootstrap-manifests/b is not a":       {files: files{"bootstrap-manifests/b": a}},
		"bootstrap-manifests/c is not a":       {files: files{"bootstrap-manifests/c": object("Pod", "c") + "---\n" + object("Pod", "d")}},
		"bootstrap-manifests/README":           {files: files{"bootstrap-manifests/README": "Some words."}},
		"bootstrap-manifests has no Pod":       {remove: "bootstrap-manifests/api.yaml"},
		"controlPlane.replicas of at least 1":  {files: files{clusterConfig: installConfig("controlPlane: {replicas: 0}")}},
		"auth/kubeconfig: ":                    {files: files{endpointKubeconfig: "a: ["}},
		"--tear-down-delay is -1s":             {flags: "--tear-down-delay=-1s"},
		"termination-timeout is -1s":           {flags: "--tear-down-termination-timeout=-1s"},
		`unexpected argument "false"`:          {flags: "--tear-down-early false"},
		`--required-pods: "kube"`:              {flags: "--required-pods=kube-system/etcd,kube"},
	} {
		t.Run(warning, func(t *testing.T) {
			n := newNode(t, tt.files)
			if tt.remove != "" {
				must(t, os.Remove(n.assets+"/"+tt.remove))
			}
			n.start(1, warning, strings.Fields(tt.flags+" --strict")...)
			if written, _ := os.ReadDir(n.etc); len(written)+len(n.api.names()) > 0 {
				t.Errorf("--strict wrote %v and created %v", written, n.api.names())
			}
			n.start(0, warning, strings.Fields(tt.flags)...)
			if tt.created != "" && !slices.Contains(n.api.names(), tt.created) {
				t.Errorf("created %v", n.api.names())
			}
		})
	}
}

func loaded(t *testing.T, assets files) *options {
	t.Helper()
	o := &options{assetDir: t.TempDir(), temporaryAPI: "api.invalid:6443"}
	o.Log = io.Discard
	files{
		"tls/ca.crt": "ca", "bootstrap-manifests/api.yaml": object("Pod", "api"), clusterConfig: installConfig("controlPlane: {replicas: 1}"),
		loopbackKubeconfig: strings.Replace(kubeconfig("https://api.invalid"), ", certificate-authority: ../tls/ca.crt", "", 1),
	}.write(t, o.assetDir)
	assets.write(t, o.assetDir)
	must(t, o.loadAssets())
	return o
}

// The ID is the one that the first release computed. With another, a finished bootstrap would run again.
func TestAssetsKeepTheirID(t *testing.T) {
	a := object("ConfigMap", "a")
	o := loaded(t, files{
		"manifests/a": a + "---\n" + object("Namespace", "ns, namespace: x"), "manifests/b": a, "manifests/c": object("Namespace", "ns"),
		"bootstrap-manifests/off": "# nothing", "bootstrap-manifests/sub/b": object("Pod", "b") + "\r\n",
		"manifests/.a": a, "manifests/.dir/h": object("ConfigMap", "hidden"), "manifests/.swp": "\x00", "tls/.key": "k", "bootstrap-manifests/.x": "x",
	})
	if o.ID != "0a779b2b755873f71266122253a76364e1d8a258227f71653bf90948c1843380" {
		t.Errorf("the ID is %s", o.ID)
	}
}

// State files store the ID, so it must not change between releases. It is a hash of the JSON as the file has it (80.0),
// and not as it is sent to the API server (80).
func TestAssetsInJSONKeepTheirID(t *testing.T) {
	o := loaded(t, files{"manifests/a": `{"kind": "Service", "apiVersion": "v1", "metadata": {"name": "a"}, "port": 80.0}`})
	if o.ID != "af914b6893cdfe2efd82f9e32c9ad49195b6611f1df1e938bb29e902d071b216" {
		t.Errorf("the ID is %s", o.ID)
	}
}

func TestWhatIsCopiedAndCreated(t *testing.T) {
	a := object("ConfigMap", "a")
	o := loaded(t, files{
		"tls/.key": "k", "bootstrap-manifests/a/api.yaml": object("Pod", "api"), "bootstrap-manifests/notes": "words\r\n", "bootstrap-manifests/z": object("Pod", "api"),
		"manifests/.hidden": object("ConfigMap", "hidden"), "manifests/a": a + "---\n" + object("ConfigMap", "second"), "manifests/b": a + "status: {}", "manifests/c": a,
		"manifests/list": "kind: List\nitems: [{apiVersion: v1, kind: Secret, metadata: {name: x}}, {apiVersion: v1, kind: Secret, metadata: {name: z}}]",
	})
	if string(o.Secrets[".key"]) != "k" || string(o.StaticPods["notes"]) != "words\r\n" || o.StaticPods["api.yaml"] == nil || o.StaticPods["z"] != nil {
		t.Errorf("secrets %q, static pods %q", o.Secrets, o.StaticPods)
	}
	var got []string
	for _, object := range o.Manifests.Pending {
		got = append(got, strings.TrimPrefix(object.File, "manifests/")+":"+object.Name+map[bool]string{true: "?"}[o.Manifests.Optional(object)])
	}
	if want := ".hidden:hidden a:a a:second? b:a cluster-config.yaml:cluster-config-v1 list:x list:z"; strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Giving up a later document must not lose the same object of a file that OpenShift's program reads.
func TestARepeatedLaterDocumentIsRequired(t *testing.T) {
	b := object("ConfigMap", "b")
	o := loaded(t, files{"manifests/a": object("ConfigMap", "a") + "---\n" + b, "manifests/b": b})
	if at := slices.IndexFunc(o.Manifests.Pending, o.Manifests.Optional); at >= 0 {
		t.Errorf("%s can be given up", o.Manifests.Pending[at].Name)
	}
}

// OpenShift 4.22 renders one CRD twice, and a mounted ConfigMap has a second, hidden path to each file.
func TestIdenticalCopiesAreNoMistake(t *testing.T) {
	a := object("ConfigMap", "a")
	copies := files{
		"manifests/..2026_01_02/a": a, "manifests/a": a, "manifests/b": a, "manifests/sub/.a": a,
		"bootstrap-manifests/copy.yaml": object("Pod", "api"),
	}
	if log := newNode(t, copies).start(0, "", "--strict"); strings.Contains(log, "Warning") {
		t.Errorf("got the log:\n%s", log)
	}
	newNode(t, files{"manifests/.a": a + "data: {k: v}", "manifests/a": a}).start(1, "manifests/.a defines differently", "--strict")
}

func TestRequestsOutlastSlowWebhooks(t *testing.T) {
	if timeout := loaded(t, nil).Temporary.(*rest.RESTClient).Client.Timeout; timeout <= 34*time.Second {
		t.Errorf("requests time out after %s", timeout)
	}
}
