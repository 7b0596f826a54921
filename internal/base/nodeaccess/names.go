package nodeaccess

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

const (
	roleControlPlane = "control-plane"
	roleWorker       = "worker"
)

func isControlPlane(node *corev1.Node) bool {
	_, labelled := node.Labels["node-role.kubernetes.io/control-plane"]
	return labelled || node.Name == roleControlPlane
}

// KindNames maps the name of each Node to the one that it has in a kind cluster of the given name.
func KindNames(cluster string, nodes []corev1.Node) map[string]string {
	names := kindSuffixes(nodes)
	for node, suffix := range names {
		names[node] = cluster + suffix
	}
	return names
}

// Resolve returns the Node that has the name, or that would have it in a kind cluster of any name.
func Resolve(name string, nodes []corev1.Node) (nodeName string, ok bool) {
	suffixes := kindSuffixes(nodes)
	if _, own := suffixes[name]; own {
		return name, true
	}
	for node, suffix := range suffixes {
		if strings.HasSuffix("-"+name, suffix) {
			return node, true
		}
	}
	return "", false
}

// kindSuffixes numbers the nodes of each role in the order of their names: -worker, -worker2 and so on.
func kindSuffixes(nodes []corev1.Node) map[string]string {
	nodes = slices.SortedFunc(slices.Values(nodes), func(a, b corev1.Node) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	typePod := slices.ContainsFunc(nodes, func(n corev1.Node) bool { return n.Name == roleControlPlane })
	suffixes, last := map[string]string{}, map[string]int{}
	for i := range nodes {
		name, role := nodes[i].Name, roleWorker
		if isControlPlane(&nodes[i]) {
			role = roleControlPlane
		}
		last[role]++
		// A worker of type pod keeps its number when a test deletes another Node.
		if number, err := strconv.Atoi(strings.TrimPrefix(name, role+"-")); typePod && err == nil {
			last[role] = max(last[role], number)
		}
		if suffixes[name] = "-" + role; last[role] > 1 {
			suffixes[name] += strconv.Itoa(last[role])
		}
	}
	return suffixes
}
