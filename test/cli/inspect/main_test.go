//go:build integration

package inspect

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/cli"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

const (
	registry  = "registry.example.com/"
	stepImage = registry + "opdev.io/guestcluster/cmd/steps"
	ours      = "apiVersion: guestcluster.opdev.io/v1alpha1, "
)

var (
	shared     *server.Server
	kubectlDir string
)

func TestMain(m *testing.M) {
	server.Main(m, server.Options{Tekton: true, ControllerManager: true, Token: true, Prepare: install}, &shared)
}

// install applies what ko would, with image names that nothing pulls.
func install(ctx context.Context, s *server.Server) error {
	for _, pattern := range []string{"config/[124]*.yaml", "tasks/*.yaml", "pipelines/*.yaml"} {
		files, _ := filepath.Glob(filepath.Join(server.Root(), pattern))
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			for document := range strings.SplitSeq(strings.ReplaceAll(string(text), "ko://", registry), "\n---\n") {
				object, err := server.Parse(document)
				if err == nil && object.Object != nil {
					err = s.Apply(ctx, object)
				}
				if err != nil {
					return fmt.Errorf("%s: %w", file, err)
				}
			}
		}
	}
	kubectl, err := apiserver.Kubectl(ctx)
	kubectlDir = filepath.Dir(kubectl)
	return err
}

// fixture runs the plugin through a proxy that records its requests.
// In manifests, commands and patterns, $NS and $CI are the test's two namespaces.
type fixture struct {
	*testing.T
	ns, ci, kubeconfig string
	proxy              *httptest.Server
	down               atomic.Bool
	requests           buffer
}

type buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *buffer) take() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	defer b.text.Reset()
	return b.text.String()
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, ns: shared.Name("pools"), ci: shared.Name("ci"), kubeconfig: filepath.Join(t.TempDir(), "kubeconfig")}
	target, err := url.Parse(shared.Config.Host)
	f.must(err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	proxy.Transport, err = rest.TransportFor(shared.Config)
	f.must(err)
	f.proxy = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(&f.requests, r.Method, r.URL)
		switch {
		case f.down.Load():
			http.Error(w, "outage", http.StatusServiceUnavailable)
		case strings.HasSuffix(r.URL.Path, "/log") && r.Header.Get("Impersonate-User") == "":
			fmt.Fprintf(w, "\x1b[31m%s lines of %s\x1b[0m\r\nhttps://user:hunter2@example.com\a\n", r.FormValue("tailLines"), r.FormValue("container"))
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(f.proxy.Close)
	f.must(os.WriteFile(f.kubeconfig, fmt.Appendf(nil,
		"current-context: c\ncontexts: [{name: c, context: {cluster: c}}]\nclusters: [{name: c, cluster: {server: %q}}]", f.proxy.URL), 0o600))
	return f
}

// initialized has both namespaces and the pool p.
func initialized(t *testing.T) (f *fixture, poolUID string) {
	f = newFixture(t)
	f.run(0, "init --pools $NS --ci $CI")
	return f, f.pool("p", custom, "")
}

const custom = "type: custom, provisioning: {pipeline: provision-host}, template: {}"

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) expand(text string) string {
	return strings.NewReplacer("$NS", f.ns, "$CI", f.ci).Replace(text)
}

func (f *fixture) main(ctx context.Context, line string, stdout, stderr io.Writer) int {
	args := slices.Insert(strings.Fields("kubectl-guestcluster "+f.expand(line)), 2, "--kubeconfig="+f.kubeconfig)
	flag := " --kubeconfig=" + shellword.Printable(f.kubeconfig)
	return cli.Main(ctx, args, genericiooptions.IOStreams{Out: without{stdout, flag}, ErrOut: without{stderr, flag}})
}

// without removes the fixture's own flag from the commands that the plugin prints.
type without struct {
	to   io.Writer
	flag string
}

func (w without) Write(p []byte) (int, error) {
	_, err := io.WriteString(w.to, strings.ReplaceAll(string(p), w.flag, ""))
	return len(p), err
}

// run returns stdout and stderr, after matching them against patterns.
func (f *fixture) run(code int, line string, patterns ...string) string {
	f.Helper()
	var out strings.Builder
	if got := f.main(f.Context(), line, &out, &out); got != code {
		f.Fatalf("%s: exit status %d, want %d:\n%s", line, got, code, &out)
	}
	f.match(out.String(), patterns...)
	return out.String()
}

// match requires each pattern, and forbids those that start with "not ".
func (f *fixture) match(text string, patterns ...string) {
	f.Helper()
	for _, pattern := range patterns {
		expression, negated := strings.CutPrefix(f.expand(pattern), "not ")
		if regexp.MustCompile(expression).MatchString(text) == negated {
			f.Errorf("want %q in:\n%s", pattern, text)
		}
	}
}

func decode[T any](f *fixture, line string) (value T) {
	f.Helper()
	var stdout, stderr strings.Builder
	f.main(f.Context(), line+" -o json", &stdout, &stderr)
	if err := json.Unmarshal([]byte(stdout.String()), &value); err != nil {
		f.Fatalf("%s: %v\n%s%s", line, err, &stdout, &stderr)
	}
	return value
}

// shell runs a command with the real kubectl as the administrator.
func (f *fixture) shell(line, stdin string) string {
	f.Helper()
	command := exec.Command("/bin/sh", "-ec", f.expand(line))
	command.Env = []string{"PATH=" + kubectlDir, "KUBECONFIG=" + shared.Kubeconfig, "HOME=" + filepath.Dir(f.kubeconfig)}
	command.Stdin = strings.NewReader(f.expand(stdin))
	out, err := command.CombinedOutput()
	if err != nil {
		f.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// apply writes an object and its status, both in YAML's flow style without the outer braces, and returns the UID.
func (f *fixture) apply(fields, status string) string {
	f.Helper()
	object, err := server.Parse(f.expand("{" + fields + "}"))
	f.must(err)
	f.must(shared.Apply(f.Context(), object))
	resource, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	client := shared.Dynamic.Resource(resource).Namespace(object.GetNamespace())
	if status != "" {
		object, err = server.Parse(f.expand("{" + fields + ", status: {" + status + "}}"))
		f.must(err)
		_, err = client.ApplyStatus(f.Context(), object.GetName(), object, metav1.ApplyOptions{FieldManager: "test", Force: true})
		f.must(err)
	}
	live, err := client.Get(f.Context(), object.GetName(), metav1.GetOptions{})
	f.must(err)
	return string(live.GetUID())
}

func (f *fixture) pool(name, spec, status string) string {
	f.Helper()
	return f.apply(ours+"kind: ClusterPool, metadata: {namespace: $NS, name: "+name+"}, spec: {maxSize: 8, "+spec+"}", status)
}

func (f *fixture) lease(name, spec, status string) {
	f.Helper()
	f.apply(ours+"kind: ClusterLease, metadata: {namespace: $CI, name: "+name+"}, spec: {poolRef: {namespace: $NS, name: p}, ttl: 4h, "+spec+"}", status)
}

func (f *fixture) instance(poolUID, spec, status string) string {
	f.Helper()
	return f.apply(ours+"kind: ClusterInstance, metadata: {namespace: $NS, name: p-0}, spec: {slot: 0, poolRef: {name: p, uid: "+poolUID+"}, "+spec+"}", status)
}

func (f *fixture) inventory() {
	f.Helper()
	f.apply(ours+"kind: HostInventory, metadata: {namespace: $NS, name: lab}, spec: {credentialsRef: {name: lab-ssh}, kubernetesVersion: v1.36.3, hosts: [{address: 192.0.2.1}]}", "")
}

func (f *fixture) quarantinedHost() string {
	f.Helper()
	return f.apply(ours+"kind: Host, metadata: {namespace: $NS, name: h, labels: {guestcluster.opdev.io/inventory: lab}}, spec: {inventoryRef: {name: lab}, address: 192.0.2.1}",
		"phase: Quarantined, "+condition("Ready", "False", "VerificationFailed", "a file is left"))
}

func condition(kind, status, reason, message string) string {
	return fmt.Sprintf(`conditions: [{type: %s, status: %q, reason: %s, message: %q, lastTransitionTime: "2026-01-01T00:00:00Z"}]`, kind, status, reason, message)
}

// user returns the flag for a new user with a ClusterRole in one namespace.
func (f *fixture) user(role, namespace string) string {
	f.Helper()
	name := shared.Name("user")
	f.apply(fmt.Sprintf("apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: %[1]s, namespace: %s}, roleRef: {kind: ClusterRole, name: %s}, subjects: [{kind: User, name: %[1]s}]", name, namespace, role), "")
	f.eventually("the role to take effect", func() bool {
		return f.main(f.Context(), "status -n "+namespace+" --as="+name, io.Discard, io.Discard) == 0
	})
	return " --as=" + name
}

func (f *fixture) eventually(what string, done func() bool) {
	f.Helper()
	if wait.PollUntilContextTimeout(f.Context(), 200*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) { return done(), nil }) != nil {
		f.Fatalf("timed out waiting for %s", what)
	}
}

func TestBadInput(t *testing.T) {
	f := newFixture(t)
	for line, want := range map[string]string{
		"init":                            "no namespace is named",
		"init --ci Team_A":                "is not a namespace name",
		"init --pools a --allow-pool a/b": "needs --ci",
		"init --ci a --allow-pool a/b/c":  "is not a name",
		"init --pools a --tasks-only":     "needs --ci",
		"check --type kind":               "use crc, hcp, host, pod, custom",
		"check --type okd":                "--type crc, and with check also --preset okd",
		"check --preset microshift":       "microshift is not supported",
		"status --limit=-1":               "negative",
		"describe":                        "name one lease",
		"describe pod p":                  "must be lease, pool or instance",
		"describe pool/":                  "is not a name",
		"describe p --tail=-1":            "negative",
	} {
		f.run(1, line, want)
	}
	f.match(f.requests.take(), "^$")
	f.down.Store(true)
	for _, line := range []string{"status", "status -w", "describe p", "check", "init --ci a"} {
		f.run(1, line, "^error: .*unable to handle the request.*\n$")
	}
}
