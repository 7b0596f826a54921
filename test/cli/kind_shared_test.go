//go:build integration && linux

package cli

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// withBusyPort writes busy.yaml, a configuration of kind whose hostPort is in use.
func (w *world) withBusyPort() {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	w.must(err)
	w.t.Cleanup(func() { taken.Close() })
	const nodes = "nodes: [{extraPortMappings: [{containerPort: 80, hostPort: %d}]}, {role: worker}]"
	w.write("busy.yaml", kindHeader+fmt.Sprintf(nodes, taken.Addr().(*net.TCPAddr).Port), 0o644)
}

func TestNoFlagAcceptsAHostPortThatIsInUse(t *testing.T) {
	w := working(t)
	w.withNodes()
	w.withBusyPort()
	p := w.kind("--pool p --kind-accept ports", "kind create cluster --config busy.yaml").exits(1, "already in use")
	p.expectCount("--kind-accept", 0)
}

const createShared = "kind create cluster --kubeconfig shared"

// usingShared starts a run with the lease first, whose suite has its context in the file shared and waits for input.
func (w *world) usingShared(flags string) *process {
	return w.plugin("run --pool p --name first --kind " + flags + " -- sh -ec '" + createShared +
		"; echo started; read status; exit $status'").start().prints("started")
}

func TestTheContextOfARunningSuiteStays(t *testing.T) {
	w := withHolds(t, 5)
	first := w.usingShared("")
	for _, prepare := range []string{"true", "kubectl --kubeconfig shared config rename-context kind-kind renamed"} {
		w.shell(prepare).start().exits(0)
		before := w.read("shared")
		for _, script := range []string{createShared, "kind delete cluster --kubeconfig shared"} {
			p := w.kind("--context hub --pool p --hold-on-failure 1h", script)
			p.exits(1, "belongs to another run", "kubectl guestcluster release --context=hub -n "+w.namespace+" first")
			p.expectCount("Using lease", 0).expectCount("hold", 0)
		}
		w.kind("--pool p", "kind create cluster; kind export kubeconfig --kubeconfig shared").exits(1, "another run")
		if w.read("shared") != before {
			t.Errorf("after %q, a refused run has changed the file", prepare)
		}
	}
	before := w.read("shared")
	w.kind("--pool p", "export KUBECONFIG=$KUBECONFIG:shared; kind create cluster; kind delete cluster").exits(0)
	if w.read("shared") != before {
		t.Error("a run that has its context in another file has changed this one")
	}
	first.send("0\n").exits(0)
	w.expectHeld()
}

func TestTheCurrentContextOfARunningSuiteStays(t *testing.T) {
	w := withHolds(t, 5)
	first := w.usingShared("")
	before := w.read("shared")
	w.kind("--pool p", createShared+" --name b").exits(1, "kind-kind", "belongs to another run").expectCount("Using lease", 0)
	w.kind("--pool p --kind-create b", "kind export kubeconfig --name b --kubeconfig shared").exits(1, "another run")
	w.kind("--pool p --kind-create b", "kind delete cluster --name b --kubeconfig shared").exits(0)
	w.kind("--pool p", "kind delete cluster --kubeconfig shared").exits(1, "its kind delete cluster failed").
		expectCount("--kind-make", 0)
	if w.read("shared") != before {
		t.Error("another run has changed the file")
	}
	first.send("0\n").exits(0)
}

// A run on another management cluster leaves such a context.
func TestAContextWhoseLeaseIsNotFoundIsSelectedAgain(t *testing.T) {
	w := working(t)
	w.withNodes()
	w.kind("--pool p --name first", "kind create cluster; kind get kubeconfig >shared").exits(0)
	w.write("shared", strings.ReplaceAll(w.read("shared"), "/first", "/elsewhere"), 0o600)
	for _, end := range []string{"true", "kind delete cluster --name b --kubeconfig shared"} {
		w.kind("--pool p", createShared+" --name b; "+end).exits(0, "/elsewhere").expectCount("its own --kubeconfig", 1)
		w.expect(w.read("shared"), "current-context: kind-kind")
	}
	w.kind("--pool p", createShared).exits(0, "/elsewhere", "its own --kubeconfig")
}

func TestASuiteFindsNoClusterAfterAFailedCreate(t *testing.T) {
	const refused = "fails kind create cluster --config busy.yaml"
	const selected = "kubectl config view --minify -o jsonpath={.current-context}"
	for name, tt := range map[string]struct{ script, want string }{
		"a refused cluster":         {refused, "none"},
		"a mistake in the flags":    {"fails kind create cluster --unknown", "none"},
		"a copy of the kubeconfig":  {"cp $KUBECONFIG copy; export KUBECONFIG=copy; " + refused, "none"},
		"a list of files":           {"export KUBECONFIG=$KUBECONFIG:hub; " + refused, "none"},
		"a file that is locked":     {"touch k.lock; fails kind create cluster --kubeconfig k", "none"},
		"a cluster that is kept":    {"fails kind create cluster --retain --config rejected.yaml", "none"},
		"a cluster that is deleted": {"fails kind create cluster --config rejected.yaml", "none"},
		"a later create":            {refused + "; kind create cluster", "kind-kind"},
		"an earlier cluster":        {"kind create cluster --name a; " + refused, "kind-a"},
		"a cluster that exists":     {"kind create cluster --kubeconfig k; fails kind create cluster", "gc-"},
	} {
		t.Run(name, func(t *testing.T) {
			w := working(t)
			w.withNodes()
			w.withBusyPort()
			w.write("rejected.yaml", kindHeader+"nodes: [{labels: {rejected: a}}, {role: worker}]", 0o644)
			p := w.kind("--pool p", tt.script+"; echo current: $("+selected+" || echo none)").exits(0)
			w.expect(p.stdout.String(), "current: "+tt.want)
		})
	}
}

func TestAContextThatIsTakenDuringTheCreateStays(t *testing.T) {
	w := withHolds(t, 5)
	first := w.usingShared("")
	file, hidden := filepath.Join(w.dir, "shared"), filepath.Join(w.dir, "hidden")
	w.must(os.Rename(file, hidden))
	second := w.plugin("run --pool p --kind --hold-on-failure 1h -- sh -ec 'echo started; read go; " + createShared + "'")
	second.start().prints("started")
	// The first run's context appears when the second has checked the file and connects to its cluster.
	// That request must not wait for the first run, because it has a time limit.
	restore := sync.OnceValue(func() error { return os.Rename(hidden, file) })
	w.inject(func(out http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodConnect {
			_ = restore() // The test checks the error below.
		}
		next.ServeHTTP(out, r)
	})
	second.send("\n").exits(1, "Using lease", "belongs to another run")
	w.must(restore())
	first.send("0\n").exits(0)
	w.expectHeld()
}

func TestTheContextOfAKilledRunIsFreeOnceItsLeaseIs(t *testing.T) {
	for name, free := range map[string]string{
		"ended":   "kubectl guestcluster release first",
		"deleted": "kubectl delete clusterlease first",
		"held": `kubectl patch clusterlease first --type merge -p '{"spec":{"holderFailed":true}}'
			kubectl wait clusterlease/first --for jsonpath={.status.heldUntil}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := withHolds(t, 1)
			_ = w.usingShared("--hold-on-failure 1h").signal(syscall.SIGKILL).Wait()
			w.kind("--pool p", createShared).exits(1, "belongs to another run")
			w.shell(free).start().exits(0)
			w.kind("--pool p", createShared).exits(0)
		})
	}
}

func TestAContextWhoseLeaseCannotBeReadStaysUntilItIsRemoved(t *testing.T) {
	w := working(t)
	w.withNodes()
	w.kind("--pool p --name first", "kind create cluster; kind get kubeconfig >shared").exits(0)
	w.write("shared", strings.ReplaceAll(w.read("shared"), w.namespace+"/first", "default/first"), 0o600)
	p := w.kind("--pool p", createShared).exits(1, "forbidden")
	advice := regexp.MustCompile(`kubectl --kubeconfig .*`).FindString(p.stderr.String())
	w.shell(advice).start().exits(0)
	w.kind("--pool p", createShared).exits(0)
}

func TestOnlyAClusterThatTheSuiteHadIsHeld(t *testing.T) {
	const refused, hangs = "fails kind create cluster --config busy.yaml; ", "exec cat"
	for name, tt := range map[string]struct {
		flags, script string
		status        int
		held          []string
	}{
		"a refused cluster":            {"", refused + "exit 3", 3, nil},
		"a configuration is invalid":   {"", "kind create cluster --config script", 1, nil},
		"a later call takes it":        {"", refused + "kind create cluster; exit 3", 3, []string{"job"}},
		"a refused further cluster":    {"", "kind create cluster --name a; " + refused + "exit 3", 3, []string{"job"}},
		"a locked file":                {"", "touch k.lock; fails kind create cluster --kubeconfig k; exit 3", 3, []string{"job"}},
		"a name that exists":           {"--kind-create kind", "kind create cluster", 1, []string{"job"}},
		"the suite never calls kind":   {"--group-size 2", "exit 3", 3, []string{"job"}},
		"the suite takes two of three": {"--group-size 3", hubAndSpoke + "exit 3", 3, []string{"job", "job-2"}},
		"a refused cluster expires":    {"--ttl 18s", refused + hangs, 125, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := withHolds(t, 5)
			w.withBusyPort()
			w.kind("--pool p --name job --hold-on-failure 1h "+tt.flags, tt.script).exits(tt.status)
			w.expectHeld(tt.held...)
		})
	}
}

func TestTheExpiryOfAnUnusedMemberHoldsTheOthers(t *testing.T) {
	w := withHolds(t, 5)
	p := w.kind("--pool p --name job --hold-on-failure 1h --ttl 24s --group-size 2",
		"kind create cluster; kubectl guestcluster extend job --by 1h; exec cat")
	p.exits(125, "timed out after the ttl of lease "+w.namespace+"/job-2")
	w.awaitReason("job", v1alpha1.ReasonHeldOnFailure)
	w.expectHeld("job")
}
