//go:build integration && linux

package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const kindHeader = "kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n"

// withNodes gives all guests one control plane and one worker, and returns a function that reads a Node.
func (w *world) withNodes() (read func(name string) corev1.Node) {
	var mu sync.Mutex
	const node = `{"metadata":{"name":%q,"labels":{%q:""}},"status":{"nodeInfo":{"kubeletVersion":"v1.36.3"}}}`
	nodes := map[string][]byte{
		"control-plane": fmt.Appendf(nil, node, "control-plane", "node-role.kubernetes.io/control-plane"),
		"worker-1":      fmt.Appendf(nil, node, "worker-1", "kept"),
	}
	api := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		out.Header().Set("Content-Type", "application/json")
		if name := filepath.Base(r.URL.Path); r.Method == http.MethodPatch {
			patch, _ := io.ReadAll(r.Body)
			if strings.Contains(string(patch), `"rejected"`) {
				http.Error(out, "this label is rejected", http.StatusUnprocessableEntity)
				return
			}
			nodes[name], _ = jsonpatch.MergePatch(nodes[name], patch)
			_, _ = out.Write(nodes[name])
			return
		}
		fmt.Fprintf(out, `{"items":[%s,%s]}`, nodes["control-plane"], nodes["worker-1"])
	}))
	w.t.Cleanup(api.Close)
	target, err := url.Parse(api.URL)
	w.must(err)
	w.guests.Nodes.Store(httputil.NewSingleHostReverseProxy(target))
	return func(name string) (node corev1.Node) {
		mu.Lock()
		defer mu.Unlock()
		w.must(json.Unmarshal(nodes[name], &node))
		return node
	}
}

// kind runs a script under run --kind. The function fails requires status 1, and prints the error on stdout.
func (w *world) kind(flags, script string) *process {
	w.write("script", `fails() { "$@" 2>&1 && exit 99 || [ $? = 1 ]; }`+"\n"+script, 0o644)
	return w.plugin("run --kind " + flags + " -- sh -e script").start()
}

func (w *world) limitPool(size int) {
	_, err := w.pools().Patch(w.t.Context(), "p", types.MergePatchType, fmt.Appendf(nil, `{"spec":{"maxSize":%d}}`, size), metav1.PatchOptions{})
	w.must(err)
}

func TestKindActsOnTheLeasedCluster(t *testing.T) {
	w := working(t)
	w.withNodes()
	hub := w.read("hub")
	p := w.kind("--pool p", `
		kind version; kind -q version; kind --version
		kind get clusters
		fails kind get kubeconfig
		fails kind load docker-image app:1
		kind create cluster --wait 1m -v 3 --retain
		fails kind create cluster
		fails kind -q create cluster
		env -i PATH=$PATH kind get clusters
		kind get nodes
		kind get nodes --name other
		kubectl config current-context
		kubectl get --raw /version; echo
		kind get kubeconfig >own; kubectl --kubeconfig own config get-contexts -o name
		KUBECONFIG=missing:hub.copy; cp hub hub.copy; kind export kubeconfig; kubectl config get-contexts -o name
		kind export logs logs; ls logs/kind-version.txt logs/summary.txt
		fails kind load image-archive missing.tar
		fails kind load docker-image app:1 --nodes other-worker
		kind delete cluster; kind delete cluster
		kubectl config get-contexts -o name; fails kubectl config current-context
		kind get clusters
		fails kind export logs
		fails kind create cluster --name A
		fails kind build node-image
		fails kind delete clusters`).exits(0, "No kind clusters found.", `Creating cluster "kind" ...`, `Set kubectl context to "kind-kind"`,
		`No kind nodes found for cluster "other".`, `Deleted nodes: ["kind-control-plane" "kind-worker"]`)
	want := "kind v0.34.0 " + runtime.Version() + " linux/" + runtime.GOARCH + `
0.34.0
kind version 0.34.0
ERROR: could not locate any control plane nodes for cluster named 'kind'. Use the --name option to select a different cluster
ERROR: no nodes found for cluster "kind"
ERROR: failed to create cluster: node(s) already exist for a cluster with the name "kind"
kind
kind-control-plane
kind-worker
kind-kind
{"gitVersion": "v1.32.5"}
kind-kind
hub
kind-kind
logs
logs/kind-version.txt
logs/summary.txt
ERROR: stat missing.tar: no such file or directory
ERROR: unknown node: "other-worker"
hub
error: current-context is not set
ERROR: unknown cluster "kind"
ERROR: failed to create cluster: 'A' is not a valid cluster name, cluster names must match ` + "`^[a-z0-9.-]+$`" + `
ERROR: the kind of run --kind cannot build node images: use kind itself, outside run, and set the image in the pool
ERROR: no cluster names provided
`
	if got := p.stdout.String(); got != want {
		t.Errorf("stdout is\n%s\nwant\n%s", got, want)
	}
	if left, _ := filepath.Glob(w.dir + "/g[uc]*-*"); len(left) > 0 || w.read("hub") != hub || len(w.allLeases()) != 1 {
		t.Errorf("%v were left, the user's kubeconfig changed, or there are %d leases", left, len(w.allLeases()))
	}
	w.expectNoLiveLease()
	w.shell(`ln -s $(command -v kubectl-guestcluster) kind; ./kind get clusters`).start().exits(1, "only inside")
	w.run("run --pool p --kind --kind-accept typo -- true", 125, "the names are version,")
	w.run("run --pool p --kind-accept version -- true", 125, "needs --kind")
}

func TestKindComparesTheConfiguration(t *testing.T) {
	w := working(t)
	node := w.withNodes()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	w.must(err)
	defer taken.Close()
	w.write("kind.yaml", kindHeader+fmt.Sprintf(`name: from-file
featureGates: {A: true}
networking: {apiServerPort: %d}
nodes:
- role: control-plane
- {role: worker, labels: {zone: a}}
- role: worker`, taken.Addr().(*net.TCPAddr).Port), 0o644)
	const create = "kind create cluster --config - --image kindest/node:v1.35.0 <kind.yaml"
	refused := w.kind("--pool p --kind-accept version", "fails "+create+"; kind get clusters; KIND_CLUSTER_NAME=plain kind create cluster; kind get clusters").exits(0)
	w.expect(refused.stdout.String(), "  workers: the configuration has 2, but the cluster has 1\n", "address already in use",
		"init --from-kind - --image kindest/node:v1.35.0\n", "--kind-accept feature-gates,ports,workers\nplain\n")
	if len(w.allLeases()) != 1 || len(node("worker-1").Labels) != 1 {
		t.Errorf("a refusal has cost a lease or changed a node")
	}
	accepted := w.kind("--pool p --kind-accept version,workers,feature-gates,ports", create+"; kind get clusters").exits(0, "Accepted version: ")
	if worker, taints := node("worker-1"), node("control-plane").Spec.Taints; accepted.stdout.String() != "from-file\n" || len(worker.Labels) != 2 || worker.Labels["zone"] != "a" || len(taints) != 1 {
		t.Errorf("got the clusters %q, the labels %v and the taints %v", accepted.stdout.String(), worker.Labels, taints)
	}
}

func TestKindLeavesTheUsersContexts(t *testing.T) {
	w := working(t)
	w.withNodes()
	hub := strings.ReplaceAll(w.read("hub"), "hub", "kind-kind")
	w.write("hub", hub, 0o600)
	p := w.kind("--pool p", `fails kind create cluster --kubeconfig hub; kind delete cluster --kubeconfig hub
		kind create cluster; kubectl guestcluster kubeconfig kind-kind --context kind-kind >/dev/null`).exits(0)
	if w.expect(p.stdout.String(), "hub has a context kind-kind of another cluster"); w.read("hub") != hub {
		t.Error("the context of the management cluster has changed")
	}
}

func TestKindHoldsAndDiagnosesEveryCluster(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withPool(broker.Act{}, &v1alpha1.LeasePolicy{MaxHold: hours(2), MaxHeld: new(int32(5))})
	w.withNodes()
	p := w.kind("--pool p --name job --hold-on-failure 1h --diagnostics out", `
		kind create cluster --name old; kind delete cluster --name old
		kind create cluster --name a & kind create cluster --name b; wait $!
		kind get clusters; kubectl config get-contexts -o name | grep kind-
		kubectl guestcluster kubeconfig $GUESTCLUSTER_LEASE >/dev/null
		kind delete clusters --all
		exit 3`).exits(3, `Deleted clusters: ["a" "b"]`)
	if got := p.stdout.String(); got != "a\nb\nkind-a\nkind-b\n" {
		t.Errorf("stdout is %q", got)
	}
	if first, second, third := w.lease("job"), w.lease("job-2"), w.lease("job-3"); !first.Spec.Release || !second.Held() || !third.Held() {
		t.Errorf("want the first lease released and the others held:\n%s", p.output())
	}
	if found, _ := filepath.Glob(w.dir + "/out/kind-*-job*/summary.txt"); len(found) != 3 {
		t.Errorf("got the diagnostics %v, want three", found)
	}
}

func TestKindOnAPoolOfOne(t *testing.T) {
	w := working(t)
	w.withNodes()
	w.limitPool(1)
	// The user cannot read the pool, so the second lease waits until kind is killed, and the third until the delete.
	p := w.kind("--pool p --name job", `kind create cluster --name a
		kind -q create cluster --name b & read go; kill -9 $!
		kind -q create cluster --name b & read go; kind delete cluster --name a; wait $!
		kind get clusters; read go
		fails kind create cluster --name c`)
	p.prints("Leasing cluster number 2 of this run").prints("AtCapacity").send("\n").prints("Released lease " + w.namespace + "/job-2")
	p.prints("Created lease " + w.namespace + "/job-3").send("\n").prints("Released lease " + w.namespace + "/job\n")
	w.grant(w.namespace, "cluster-admin")
	w.expect(p.send("\n").exits(0).stdout.String(), "b\n", "has maxSize 1, and this run already has that many clusters")
	w.expectNoLiveLease()
}

func TestKindAfterASignalOrALoss(t *testing.T) {
	w := working(t)
	w.withNodes()
	const script = `trap 'kind delete clusters a b; exit 9' TERM
		kind create cluster --name a; kind create cluster --name b; echo started; while :; do sleep 1 & wait $! || :; done`
	w.kind("--pool p", script).prints("started").signal(syscall.SIGTERM).exits(9, `Deleted clusters: ["a" "b"]`)
	p := w.kind("--pool p --name job", script).prints("started")
	w.run("release job-2", 0)
	p.exits(125, "job-2 has ended", "the command was stopped")
	w.expectNoLiveLease()
}
