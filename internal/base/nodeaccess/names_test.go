package nodeaccess

import (
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"
)

// named returns Nodes. A name that ends with * is that of a control plane.
func named(names ...string) (nodes []corev1.Node) {
	for _, name := range names {
		node := corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: strings.TrimSuffix(name, "*")}}
		if node.Name != name {
			node.Labels = map[string]string{"node-role.kubernetes.io/control-plane": ""}
		}
		nodes = append(nodes, node)
	}
	return nodes
}

func TestKindNames(t *testing.T) {
	for nodes, want := range map[string]map[string]string{
		"worker-2 control-plane* worker-1":  {"control-plane": "x-control-plane", "worker-1": "x-worker", "worker-2": "x-worker2"},
		"control-plane* worker-10 worker-2": {"control-plane": "x-control-plane", "worker-2": "x-worker2", "worker-10": "x-worker10"},
		"lab-10* lab-9* worker-7 lab-3":     {"lab-9": "x-control-plane", "lab-10": "x-control-plane2", "lab-3": "x-worker", "worker-7": "x-worker2"},
	} {
		if got := KindNames("x", named(strings.Fields(nodes)...)); !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", nodes, got, want)
		}
	}
}

func TestResolve(t *testing.T) {
	nodes := named("control-plane*", "worker-1", "worker-2")
	for name, want := range map[string]string{
		"worker-2": "worker-2", "kind-control-plane": "control-plane", "kind-worker": "worker-1", "my-worker-worker2": "worker-2",
		"kind-worker3": "", "kind-worker1": "", "coworker": "", "kind-control-plane2": "", "": "",
	} {
		if got, ok := Resolve(name, nodes); got != want || ok != (want != "") {
			t.Errorf("%q: got %q, %t, want %q", name, got, ok, want)
		}
	}
}

func TestEachKindNameResolvesToItsNode(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := rapid.SliceOfDistinct(rapid.StringMatching(`(control-plane|worker-[0-9]{1,2}|lab[0-9])\*?`),
			func(name string) string { return strings.TrimSuffix(name, "*") }).Draw(t, "nodes")
		nodes := named(names...)
		for node, name := range KindNames(rapid.StringMatching(`kind|a-worker|worker2`).Draw(t, "cluster"), nodes) {
			if got, _ := Resolve(name, nodes); got != node {
				t.Fatalf("%s is %s, and resolves to %q", node, name, got)
			}
		}
	})
}
