package deps

import (
	"bufio"
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "opdev.io/guestcluster/"

// imports maps every package that ours depend on to what it imports.
// Packages of this module have no module prefix. Those of the standard library
// are not keys: it has a folder internal too.
func imports(t *testing.T) map[string][]string {
	t.Helper()
	graph, err := listed()
	if err != nil {
		t.Fatal(err)
	}
	return graph
}

var listed = sync.OnceValues(func() (map[string][]string, error) {
	out, err := exec.Command("go", "list", "-e", "-deps", "-f", `{{if not .Standard}}{{.ImportPath}} {{join .Imports " "}}{{end}}`,
		module+"cmd/...", module+"pkg/...", module+"internal/...", module+"examples/...").Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	graph := map[string][]string{}
	lines := bufio.NewScanner(bytes.NewReader(out))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		names := strings.Fields(strings.ReplaceAll(lines.Text(), module, ""))
		graph[names[0]] = names[1:]
	}
	return graph, lines.Err()
})

// within says whether a package is one of the folders or below one.
func within(name string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(f string) bool { return name == f || strings.HasPrefix(name, f+"/") })
}

func ours(name string) bool {
	return within(name, "cmd", "pkg", "internal", "examples", "tasks", "test", "hack")
}

// shared packages of the reconcilers and of the steps may be imported by their siblings.
var (
	sharedReconcilers = below("pkg/reconciler", "access", "bootkey", "catalog", "claim", "clocks", "event", "follow", "holder", "index", "metrics", "probe")
	sharedSteps       = below("pkg/steps", "bundle", "step", "kube", "virt", "guest", "fakeapi")
)

func below(folder string, names ...string) []string {
	var all []string
	for _, n := range names {
		all = append(all, folder+"/"+n)
	}
	return all
}

// Each layer includes those that it builds on.
var (
	baseLayer       = []string{"pkg/apis", "pkg/redact", "internal/base"}
	hostLayer       = slices.Concat(baseLayer, []string{"internal/host"})
	remoteLayer     = slices.Concat(hostLayer, []string{"pkg/steps/internal", "internal/bootstrap", "pkg/steps/step", "pkg/steps/kube"})
	inputsLayer     = slices.Concat(hostLayer, []string{"internal/inputs", "pkg/plan", "pkg/reconciler/bootkey"})
	controllerLayer = slices.Concat(inputsLayer, sharedReconcilers, below("pkg/reconciler", "instance/resources", "pool/resources"),
		[]string{"pkg/reconciler/internal", "internal/config", "internal/decision", "internal/hostclient", "internal/bootstrap", "pkg/client", "pkg/lessee", "pkg/runs"})
)

// mayImport lists what of ours the packages in a folder may import. The innermost folder applies.
var mayImport = map[string][]string{
	"cmd/cluster-bootstrap":    {"internal/version", "internal/bootstrap", "internal/base"},
	"cmd/controller":           {"internal/version", "internal/wiring"},
	"cmd/kubectl-guestcluster": {"internal/cli"},
	"cmd/steps":                {"internal/version", "pkg/steps"},
	"examples":                 {"pkg/apis", "pkg/steps"},
	"internal/base":            baseLayer,
	"internal/bootstrap":       baseLayer,
	"internal/cli":             slices.Concat(inputsLayer, []string{"internal/cli", "internal/diagnostics", "internal/imageload", "internal/version", "pkg/client/clientset", "pkg/lessee"}),
	"internal/config":          slices.Concat(inputsLayer, []string{"internal/decision"}),
	"internal/decision":        baseLayer,
	"internal/diagnostics":     baseLayer,
	"internal/host":            hostLayer,
	"internal/hostclient":      slices.Concat(baseLayer, []string{"internal/decision", "pkg/client", "pkg/plan"}),
	"internal/imageload":       baseLayer,
	"internal/inputs":          inputsLayer,
	"internal/version":         nil,
	"internal/wiring":          {"pkg/reconciler", "internal/base", "internal/config", "internal/inputs"},
	"pkg/apis":                 {"pkg/apis/guestcluster"},
	"pkg/client":               {"pkg/apis", "pkg/client"},
	"pkg/lessee":               baseLayer,
	"pkg/plan":                 slices.Concat(hostLayer, []string{"pkg/lessee"}),
	"pkg/reconciler":           controllerLayer,
	"pkg/redact":               nil,
	"pkg/runs":                 slices.Concat(hostLayer, []string{"pkg/lessee"}),
	"pkg/steps":                slices.Concat(remoteLayer, sharedSteps, []string{"internal/diagnostics", "internal/imageload", "pkg/client", "pkg/lessee"}),
	"pkg/steps/internal":       slices.Concat(remoteLayer, []string{"pkg/steps/virt/hosted"}),
}

// allowed is the rule of a package's folder, and its own subpackages.
func allowed(name string) []string {
	for folder := name; folder != "."; folder = path.Dir(folder) {
		if allow, found := mayImport[folder]; found {
			return append(slices.Clone(allow), name)
		}
	}
	return nil
}

func TestEveryLayerHasOneRule(t *testing.T) {
	folders := slices.Collect(maps.Keys(mayImport))
	for _, folder := range folders {
		if strings.Count(strings.TrimSuffix(folder, "/internal"), "/") > 1 {
			t.Errorf("the rule of %s is an exception to that of its layer: move the package", folder)
		}
	}
	for name := range imports(t) {
		if within(name, "cmd", "pkg", "internal") && !within(name, folders...) {
			t.Errorf("%s is in no layer (docs/architecture.md)", name)
		}
	}
}

func TestOnlyArrowsOfTheDesign(t *testing.T) {
	for name, list := range imports(t) {
		if !within(name, "cmd", "pkg", "internal", "examples") {
			continue
		}
		for _, imported := range list {
			if ours(imported) && !within(imported, allowed(name)...) {
				t.Errorf("%s imports %s: it may import only %v of this module (docs/architecture.md)", name, imported, allowed(name))
			}
		}
	}
}

// banned packages must not be reached, by whatever way.
func TestBannedDependencies(t *testing.T) {
	tests := map[string]struct{ from, banned []string }{
		"decisions know no client": {
			from: []string{"pkg/plan"},
			banned: []string{"k8s.io/client-go/kubernetes", "k8s.io/client-go/dynamic", "k8s.io/client-go/informers", "k8s.io/client-go/listers",
				"knative.dev/pkg/controller", "knative.dev/pkg/injection", "github.com/tektoncd", "pkg/client"}},
		"the Tekton contract knows no client": {
			from: []string{"pkg/runs"},
			banned: []string{"k8s.io/client-go/kubernetes", "k8s.io/client-go/informers", "knative.dev/pkg/controller", "knative.dev/pkg/injection",
				"github.com/tektoncd/pipeline/pkg/client", "pkg/client"}},
		"the API types and what a lessee knows know no client": {
			from:   []string{"pkg/apis", "pkg/lessee"},
			banned: []string{"k8s.io/client-go/kubernetes", "knative.dev/pkg/controller", "knative.dev/pkg/injection", "github.com/tektoncd", "pkg/client"}},
		"the step image knows no controller": {
			from: []string{"cmd/steps", "pkg/steps", "examples"},
			banned: []string{"knative.dev/pkg/apis", "knative.dev/pkg/controller", "knative.dev/pkg/injection", "knative.dev/pkg/reconciler", "knative.dev/pkg/logging",
				"github.com/tektoncd", "k8s.io/client-go/informers", "k8s.io/client-go/listers", "pkg/plan", "pkg/runs", "pkg/reconciler"}},
		"the kubectl plugin stays small": {
			from:   []string{"cmd/kubectl-guestcluster"},
			banned: []string{"github.com/tektoncd", "knative.dev", "kubevirt.io", "k8s.io/client-go/informers", "k8s.io/client-go/listers"}},
		"the product does not link Cluster API": {
			from: []string{"cmd", "pkg"}, banned: []string{"sigs.k8s.io/cluster-api", "sigs.k8s.io/controller-runtime"}},
		"the controller opens no SSH connection (invariant 18)": {
			from: []string{"cmd/controller", "pkg/reconciler"}, banned: []string{"pkg/steps/internal", "pkg/steps/guest"}},
		"only the controller links the controller's layer": {
			from: []string{"cmd/steps", "cmd/kubectl-guestcluster", "cmd/cluster-bootstrap", "examples"}, banned: []string{"pkg/reconciler/internal", "internal/config", "internal/decision", "internal/hostclient"}},
		"the base and host layers know no client": {
			from:   []string{"internal/base", "internal/host"},
			banned: []string{"k8s.io/client-go/kubernetes", "k8s.io/client-go/dynamic", "knative.dev/pkg/controller", "github.com/tektoncd", "pkg/client"}},
		"the probe and the resource builders know no decision": {
			from:   below("pkg/reconciler", "probe", "instance/resources", "lease/resources", "pool/resources"),
			banned: []string{"pkg/plan", "pkg/client", "pkg/reconciler/internal"}},
		"the controller knows no step": {
			from: []string{"cmd/controller", "pkg/reconciler"}, banned: []string{"pkg/steps"}},
	}
	// Tekton's API types import clients themselves, which a package that uses the types cannot avoid.
	graph := maps.Clone(imports(t))
	delete(graph, "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1")
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			for from := range graph {
				if !within(from, tt.from...) {
					continue
				}
				for _, way := range reach(graph, from) {
					if within(way[len(way)-1], tt.banned...) {
						t.Errorf("%s", strings.Join(way, " -> "))
					}
				}
			}
		})
	}
}

// reach returns one way to each package that can be reached.
func reach(graph map[string][]string, from string) [][]string {
	seen, queue := map[string]bool{from: true}, [][]string{{from}}
	var ways [][]string
	for len(queue) > 0 {
		way := queue[0]
		queue, ways = queue[1:], append(ways, way)
		for _, next := range graph[way[len(way)-1]] {
			if !seen[next] {
				seen[next] = true
				queue = append(queue, append(slices.Clone(way), next))
			}
		}
	}
	return ways
}

// The step image must stay small: the clientset of all of Kubernetes does not fit.
func TestStepsUseNoClientset(t *testing.T) {
	graph := imports(t)
	for _, way := range reach(graph, "cmd/steps") {
		if way[len(way)-1] == "k8s.io/client-go/kubernetes" {
			t.Errorf("%s: use a typed client of one group", strings.Join(way, " -> "))
		}
	}
}

// The controller's base image may have no zone files.
func TestControllerCarriesTimeZones(t *testing.T) {
	if !slices.Contains(imports(t)["cmd/controller"], "time/tzdata") {
		t.Error("cmd/controller does not import time/tzdata")
	}
}

// Decisions are pure: nothing that asks the world is imported directly.
func TestPlanImportsOnlyPurePackages(t *testing.T) {
	pure := []string{"bytes", "cmp", "crypto", "encoding", "errors", "fmt", "maps", "math", "reflect", "slices", "sort", "strconv", "strings", "time",
		"internal/base/health", "internal/base/objectname", "internal/base/plural",
		"k8s.io/apimachinery", "pkg/apis", "pkg/lessee", "internal/base/backoff", "internal/base/childmeta", "internal/base/crcbundle", "internal/base/denial", "internal/base/leasegroup", "internal/base/leasereason", "internal/base/poolselector", "internal/base/savedtext", "internal/base/topology", "internal/base/window", "internal/host/hostjob", "internal/host/hostfit", "internal/host/hostreset", "internal/host/kubeadm", "internal/base/clusterapi", "net/netip", "hash/crc32", "k8s.io/api/core/v1"}
	for _, imported := range imports(t)["pkg/plan"] {
		if !within(imported, pure...) {
			t.Errorf("pkg/plan imports %s", imported)
		}
	}
}

// Time, environment and context come from outside, so that tests can set them.
func TestNothingAsksTheWorld(t *testing.T) {
	type rule struct {
		folder, call string
		except       []string
	}
	rules := []rule{
		{"pkg", "time.Now(", []string{"pkg/client", "pkg/steps/step/command.go", "pkg/steps/step/retry.go", "pkg/steps/guest/fakeguest", "pkg/steps/internal/sshconn", "pkg/reconciler/internal/readyz"}},
		{"pkg", "time.Since(", []string{"pkg/client", "pkg/steps/step/retry.go", "pkg/reconciler/internal/readyz"}},
		{"pkg/reconciler", "time.Sleep(", nil},
		{"pkg", "os.Getenv(", []string{"pkg/client"}},
		{"pkg/plan", "rand.", nil},
		{"pkg/reconciler", "context.Background()", nil},
	}
	for _, folder := range below("internal", "config", "decision", "hostclient") {
		for _, call := range []string{"time.Now(", "time.Since(", "time.Sleep(", "os.Getenv(", "context.Background()"} {
			rules = append(rules, rule{folder, call, nil})
		}
	}
	all := sources(t, "pkg")
	maps.Copy(all, sources(t, "internal"))
	for path, text := range all {
		for _, rule := range rules {
			if within(path, rule.folder) && strings.Contains(text, rule.call) && !within(path, rule.except...) {
				t.Errorf("%s calls %s: let the caller give it", path, rule.call)
			}
		}
	}
}

// sources are the Go files below a folder of the module that are no tests.
func sources(t *testing.T, folder string) map[string]string {
	t.Helper()
	root := filepath.Join("..", "..")
	found := map[string]string{}
	err := filepath.WalkDir(filepath.Join(root, folder), func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		name, _ := filepath.Rel(root, path)
		found[filepath.ToSlash(name)] = string(text)
		return err
	})
	if err != nil || len(found) == 0 {
		t.Fatalf("no sources in %s: %v", folder, err)
	}
	return found
}
