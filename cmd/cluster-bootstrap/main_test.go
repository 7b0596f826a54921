package main

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/internal/base/manifest"
)

type files map[string]string

// api accepts every object and records its name.
type api struct {
	*httptest.Server
	mu      sync.Mutex
	created []string
	// intercept, if set, reports whether it has answered a request.
	intercept func(http.ResponseWriter, *http.Request) bool
}

func newAPI(t *testing.T) *api {
	a := &api{}
	a.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The API server takes the name of the field manager from this header.
		if !strings.HasPrefix(r.UserAgent(), "cluster-bootstrap/") {
			t.Errorf("got the user agent %q", r.UserAgent())
		}
		if a.intercept != nil && a.intercept(w, r) {
			return
		}
		body, _ := io.ReadAll(r.Body)
		objects, _ := manifest.Parse(files{"request": string(body)})
		a.mu.Lock()
		defer a.mu.Unlock()
		for _, o := range objects {
			a.created = append(a.created, o.Name)
		}
		fmt.Fprint(w, `{"resources":[{"name":"configmaps","kind":"ConfigMap","namespaced":true},{"name":"namespaces","kind":"Namespace"},
			{"name":"things","kind":"Thing"},{"name":"clusterversions","kind":"ClusterVersion"},
			{"name":"customresourcedefinitions","kind":"CustomResourceDefinition"}],
			"items":[{"metadata":{"namespace":"kube-system","name":"etcd"},"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}]}`)
	}))
	a.Config.ErrorLog = log.New(io.Discard, "", 0)
	a.StartTLS()
	t.Cleanup(a.Close)
	return a
}

func (a *api) names() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(a.created)))
}

func kubeconfig(server string) string {
	return "clusters: [{name: c, cluster: {server: '" + server + "', certificate-authority: ../tls/ca.crt}}]\n" +
		"contexts: [{name: c, context: {cluster: c}}]\ncurrent-context: c\n"
}

func object(kind, name string) string {
	return "apiVersion: v1\nkind: " + kind + "\nmetadata: {name: " + name + "}\n"
}

func installConfig(text string) string {
	return object("ConfigMap", "cluster-config-v1") + "data: {install-config: '" + text + "'}\n"
}

type node struct {
	t           *testing.T
	ctx         context.Context
	api         *api
	assets, etc string
}

func newNode(t *testing.T, extra files) *node {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	n := &node{t: t, ctx: ctx, api: newAPI(t), assets: t.TempDir(), etc: t.TempDir()}
	all := files{
		"tls/ca.crt":                   string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.api.Certificate().Raw})),
		"bootstrap-manifests/api.yaml": object("Pod", "api"),
		loopbackKubeconfig:             kubeconfig(n.api.URL),
		clusterConfig:                  installConfig("controlPlane: {replicas: 1}"),
	}
	maps.Copy(all, extra)
	all.write(t, n.assets)
	return n
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (n *node) start(wantStatus int, wantText string, flags ...string) string {
	n.t.Helper()
	stderr, err := os.Create(filepath.Join(n.t.TempDir(), "stderr"))
	must(n.t, err)
	defer stderr.Close()
	status := run(n.ctx, append([]string{"start", "--asset-dir", n.assets, "--kubernetes-dir", n.etc, "--required-pods=",
		"--pod-manifest-path", n.etc + "/manifests", "--temporary-api", n.api.Listener.Addr().String()}, flags...), io.Discard, stderr)
	text, _ := os.ReadFile(stderr.Name())
	if status != wantStatus || !strings.Contains(string(text), wantText) {
		n.t.Fatalf("exit status %d, want %d with %q:\n%s", status, wantStatus, wantText, text)
	}
	return string(text)
}

func TestBadInputIsRefusedBeforeAnyChange(t *testing.T) {
	for want, tt := range map[string]struct {
		files         files
		remove, flags string
	}{
		"no such file or directory":             {remove: "."},
		"folder tls is missing":                 {remove: "tls"},
		"folder manifests is missing":           {remove: "manifests"},
		"folder bootstrap-manifests is missing": {remove: "bootstrap-manifests"},
		"kubeconfig-loopback: no such file":     {remove: "auth"},
		"cluster-config.yaml is missing":        {remove: clusterConfig},
		"kubeconfig-loopback: no cluster":       {files: files{loopbackKubeconfig: ""}},
		"needs controlPlane.replicas":           {files: files{clusterConfig: installConfig("baseDomain: x")}},
		"cluster-config.yaml: install-config: ": {files: files{clusterConfig: installConfig("controlPlane: {replicas: many}")}},
		"manifests/README: document 1":          {files: files{"manifests/README": "Some words."}},
		`--required-pods: "a/b|c/d"`:            {flags: "--required-pods=a/b,a/b|c/d"},
		`--tear-down-event: "a/b/c"`:            {flags: "--tear-down-event=a/b/c"},
		"--asset-dir needs":                     {flags: "--asset-dir="},
		"--pod-manifest-path needs":             {flags: "--pod-manifest-path="},
		"--assets-create-timeout is 0s":         {flags: "--assets-create-timeout=0"},
		"unknown flag: --teardown":              {flags: "--teardown"},
	} {
		t.Run(want, func(t *testing.T) {
			n := newNode(t, tt.files)
			if tt.remove != "" {
				must(t, os.RemoveAll(filepath.Join(n.assets, tt.remove)))
			}
			n.start(1, want, strings.Fields(tt.flags)...)
			if written, _ := os.ReadDir(n.etc); len(written)+len(n.api.names()) > 0 {
				t.Errorf("wrote %v and created %v", written, n.api.names())
			}
		})
	}
}

func TestFilesAsSaved(t *testing.T) {
	yaml := func(name string) string { return object("ConfigMap", name) }
	json := func(name string) string {
		return `{"kind": "ConfigMap", "apiVersion": "v1", "metadata": {"name": "` + name + `"}}`
	}
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(yaml("m6"))
	must(t, err)
	n := newNode(t, files{
		"manifests/documents.yaml":     "\ufeff" + strings.ReplaceAll("---\n"+yaml("m1")+"---\n# none\n---\n"+yaml("m2"), "\n", "\r\n"),
		"manifests/list.yml":           "apiVersion: v1\nkind: List\nitems: [" + json("m3") + "," + json("m4") + "]",
		"manifests/sub dir/a.json":     "\ufeff" + json("m5"),
		"manifests/utf16":              utf16,
		"manifests/repeated.json":      json("m1"),
		"manifests/comment.yaml":       "# nothing\n",
		"manifests/empty.yaml":         "",
		"manifests/.list.yml.swp":      "\x00\x01",
		"bootstrap-manifests/off.yaml": "# nothing\n",
		"bootstrap-manifests/b.yaml":   "\ufeff# etcd\r\n---\r\n" + object("Pod", "b"),
	})
	n.start(0, "", "--tear-down-delay=0")
	if got := strings.Join(n.api.names(), " "); got != "bootstrap-finished bootstrap-success cluster-config-v1 m1 m2 m3 m4 m5 m6" {
		t.Errorf("created %s", got)
	}
}

func TestEarlyTearDownFindsTheEndpoint(t *testing.T) {
	for _, file := range []string{loopbackKubeconfig, endpointKubeconfig} {
		endpoint := newAPI(t)
		n := newNode(t, files{file: kubeconfig(endpoint.URL)})
		n.start(0, "")
		if !slices.Contains(n.api.names(), "bootstrap-success") || !slices.Contains(endpoint.names(), "bootstrap-finished") {
			t.Errorf("%s: the temporary server got %v, the endpoint %v", file, n.api.names(), endpoint.names())
		}
	}
}

func TestTemporaryCertificateIsVerified(t *testing.T) {
	otherCA, _, err := cert.GenerateSelfSignedCertKey("other", nil, nil)
	must(t, err)
	for want, extra := range map[string]files{
		"unknown authority": {"tls/ca.crt": string(otherCA)},
		"not api.invalid":   {loopbackKubeconfig: kubeconfig("https://api.invalid")},
	} {
		n := newNode(t, extra)
		o := options{assetDir: n.assets, temporaryAPI: n.api.Listener.Addr().String()}
		must(t, o.loadClients())
		if err := o.Temporary.Get().Do(n.ctx).Error(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestExitStatus(t *testing.T) {
	n := newNode(t, nil)
	lock, err := lockDirectory(n.etc)
	must(t, err)
	n.start(1, "stop the other cluster-bootstrap")
	lock.Close()
	n.start(1, "required pods: timed out", "--required-pods=a/b", "--required-pods-timeout=10ms")
	n.start(0, "Warning: the tear-down is incomplete", "--tear-down-termination-timeout=10ms")
	for args, want := range map[string]string{
		"version": "0 Version: ", "": "0 Usage", "start --help": "0 Usage", "stop": "1 Error: unknown", "bootstrap-in-place": "1 Error: missing required flag",
	} {
		var out strings.Builder
		status := run(t.Context(), strings.Fields(args), &out, &out)
		if got := fmt.Sprint(status, " ", out.String()); !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %q, want %q", args, got, want)
		}
	}
}

// The values are those of openshift/cluster-bootstrap, cmd/cluster-bootstrap/start.go.
func TestDefaultsMatchOpenShift(t *testing.T) {
	flags := new(options).flags()
	for name, want := range map[string]string{
		"asset-dir": "", "pod-manifest-path": "/etc/kubernetes/manifests", "strict": "false", "tear-down-event": "",
		"tear-down-early": "true", "tear-down-termination-timeout": "0s", "tear-down-delay": "0s", "assets-create-timeout": "1h0m0s",
		"required-pods": "[kube-system/pod-checkpointer,kube-system/kube-apiserver,kube-system/kube-scheduler,kube-system/kube-controller-manager]",
	} {
		if got := flags.Lookup(name).DefValue; got != want {
			t.Errorf("--%s defaults to %q, want %q", name, got, want)
		}
	}
}

func TestCreateNeverReplacesAFile(t *testing.T) {
	var local localFiles
	file := filepath.Join(t.TempDir(), "new", "pod.yaml")
	must(t, local.Create(t.Context(), file, []byte("first")))
	must(t, os.Link(file, temporaryName(file))) // as a killed run leaves it
	err := local.Create(t.Context(), file, []byte("second"))
	text, _ := os.ReadFile(file)
	if entries, _ := os.ReadDir(filepath.Dir(file)); !errors.Is(err, fs.ErrExist) || string(text) != "first" || len(entries) != 1 {
		t.Errorf("got %v, content %q, files %v", err, text, entries)
	}
}
