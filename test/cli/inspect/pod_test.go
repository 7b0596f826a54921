//go:build integration

package inspect

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
	"opdev.io/guestcluster/test/internal/server"
)

var podChecks = []string{"Type pod enabled", "Pod Security for node pods", "Controller permissions for node pods", "ServiceAccount guestcluster-node"}

func (f *fixture) podChecksPass() {
	f.Helper()
	for _, name := range podChecks {
		f.eventually(name, func() bool { return f.result("-n $NS --type pod", name).Status == check.Pass })
	}
	f.match(f.shell("kubectl auth can-i --list -n $NS --as=system:serviceaccount:$NS:guestcluster-node", ""), `securitycontextconstraints\S* .*\[privileged\] +\[use\]`)
}

func TestInitEnablesPodNodes(t *testing.T) {
	f := newFixture(t)
	f.run(0, "init --pools $NS", "crc, hcp or pod", "not guestcluster-node")
	f.shell("kubectl label namespace $NS pod-security.kubernetes.io/enforce=baseline", "")
	for _, name := range podChecks {
		if result := f.result("-n $NS --type pod", name); result.Status != check.Fail || result.Fix != f.expand("kubectl guestcluster init --pools $NS --type pod") {
			t.Errorf("%s: got %+v, want a failure that init fixes", name, result)
		}
	}
	// A namespace's admin can hand on its permissions on pods, but cannot label the namespace or grant an SCC.
	f.run(1, "init --pools $NS --type pod"+f.user("admin", "$NS"), "Namespace $NS: .*ask a cluster administrator", "RoleBinding $NS/guestcluster-node-scc: ")

	f.run(0, "init --pools $NS --type pod", "namespace/$NS configured", "rolebinding/guestcluster-node-scc created", "Warning: .*trusted jobs only")
	f.run(0, "init --pools $NS --type pod", "not created|configured")
	f.run(0, "init --pools $NS", "not created|configured")
	f.podChecksPass()
	f.match(f.shell("kubectl get namespace $NS -o yaml", ""), "previous-pod-security: baseline", "enforce: privileged")

	for flag, name := range map[string]string{"--ci": "CI apart from node pods", "--type host": "Other pools apart from node pods"} {
		if apart, together := f.result("-n $NS --type pod", name), f.result("-n $NS --type pod "+flag, name); apart.Name != "" || together.Status != check.Warn {
			t.Errorf("got %+v without %s and %+v with it, want a warning only with it", apart, flag, together)
		}
	}
}

func TestPodExampleEqualsInit(t *testing.T) {
	f := newFixture(t)
	text, err := os.ReadFile(filepath.Join(server.Root(), "examples", "pod", "namespace.yaml"))
	f.must(err)
	f.shell("kubectl apply -f -", strings.ReplaceAll(string(text), ": pod-clusters\n", ": $NS\n"))
	f.run(0, "init --pools $NS --type pod", "not created|configured")
	f.podChecksPass()
}

func TestDescribeShowsNodePods(t *testing.T) {
	const spec = "type: pod, template: {pod: {image: example.org/node, workers: 1}}"
	f := newFixture(t)
	f.run(0, "init --pools $NS --type pod")
	uid := f.instance(f.pool("p", spec, ""), spec, "phase: Provisioning")
	for n, status := range []string{"phase: Running", "phase: Pending, containerStatuses: [{name: node, state: {waiting: {reason: ErrImagePull}}}]"} {
		f.apply(fmt.Sprintf(`apiVersion: v1, kind: Pod, spec: {serviceAccountName: guestcluster-node, nodeName: metal, containers: [{name: node, image: node}]},
 metadata: {namespace: $NS, name: node-%d, labels: {guestcluster.opdev.io/node: "%[1]d", guestcluster.opdev.io/instance-uid: %s}}`, n, uid), status)
	}
	f.run(0, "describe p -n $NS", "(?s)Pod node-1: Pending.*Worker.*ErrImagePull.*Pod node-0: Running.*ControlPlane.*metal")
	f.run(0, "status -n $NS", `p +pod\b`)
}
