//go:build integration

package inspect

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
)

// controllerBinds waits until the controller may, or may not, lend a role in a namespace.
func (f *fixture) controllerBinds(want bool, namespace, role string) {
	f.Helper()
	f.eventually("bind on "+role+" in "+namespace, func() bool {
		out := f.shell("kubectl auth can-i bind clusterroles/"+role+" -n "+namespace+" --as=system:serviceaccount:guestcluster-system:guestcluster-controller || true", "")
		return strings.HasSuffix(out, "yes\n") == want
	})
}

// rolePipeline installs the Pipeline $NS, whose steps get the ClusterRole $NS.
func (f *fixture) rolePipeline() {
	f.apply(`apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: $NS}, rules: [{apiGroups: [""], resources: [pods], verbs: [create]}]`, "")
	f.apply(`apiVersion: tekton.dev/v1, kind: Pipeline, spec: {}, metadata: {namespace: guestcluster-system, name: $NS, annotations: {guestcluster.opdev.io/step-cluster-role: $NS}}`, "")
}

func TestInitAllowsStepRoles(t *testing.T) {
	f := newFixture(t)
	f.rolePipeline()
	f.run(0, "init --pools $NS", "--type crc", "not guestcluster-bind")
	f.controllerBinds(false, "$NS", "guestcluster-provision-crc")
	f.controllerBinds(false, "$NS", "guestcluster-provision-hcp")

	f.run(1, "init --pools $NS --type hcp"+f.user("admin", "$NS"), "ask a cluster administrator")
	f.controllerBinds(false, "$NS", "guestcluster-provision-hcp")

	const allow = "init --pools $NS --type hcp,host --pipeline $NS --pipeline provision-host"
	f.run(0, allow, "rolebinding/guestcluster-bind-provision-hcp created", "clusterrole/guestcluster-bind-$NS created", "not --type crc")
	f.run(0, allow, "not created|configured")
	f.controllerBinds(true, "$NS", "guestcluster-provision-hcp")
	f.controllerBinds(true, "$NS", "$NS")
	f.controllerBinds(false, "$NS", "guestcluster-provision-crc")
	f.controllerBinds(false, "default", "$NS")

	f.run(1, "init --pools $CI --pipeline absent", "guestcluster-system/absent: not found; list them", "not created")
	f.run(1, "init --pools $NS --pipeline $NS"+f.user("admin", "$NS"), "ask a cluster administrator")
	f.run(1, "init --ci $CI --type crc", "--type and --pipeline need --pools")
	f.run(1, "init --pools $NS --type kind", "use crc, hcp, host, pod, custom")
}

func TestCheckNarrowsOpenGrants(t *testing.T) {
	f, _ := initialized(t)
	f.rolePipeline()
	f.run(0, "init --pools $CI --pipeline $NS")
	f.run(1, "check -n $NS", "pass +Step roles allowed per namespace")
	f.pool("hosted", "type: hcp, template: {releaseImage: example.com/release}", "")
	f.pool("cloud", "type: custom, provisioning: {pipeline: provision-host, deprovisionPipeline: $NS}, template: {}", "")
	// Neither of these may end up with the role.
	const pool = ours + "kind: ClusterPool, metadata: {name: $NS, namespace: "
	f.apply(pool+"$CI}, spec: {maxSize: 1, type: custom, provisioning: {pipeline: provision-hcp}, template: {}}", "")
	f.apply(pool+"default}, spec: {maxSize: 1, type: hcp, template: {releaseImage: example.com/release}}", "")

	for _, binder := range []string{"guestcluster-bind-provision-hcp", "guestcluster-bind-$NS"} {
		f.shell("kubectl create clusterrolebinding "+binder+" --clusterrole="+binder+" --serviceaccount=guestcluster-system:guestcluster-controller", "")
		f.run(1, "check -n $CI"+f.user("admin", "$CI"), "note +Step roles allowed per namespace: .*forbidden")
		result := f.result("-n default", "ClusterRoleBinding "+binder)
		if result.Status != check.Warn {
			t.Fatalf("%s: got %+v, want a warning", binder, result)
		}
		for command := range strings.SplitSeq(result.Fix, " && ") {
			if line, plugin := strings.CutPrefix(command, "kubectl guestcluster "); plugin {
				f.run(0, line)
			} else {
				f.shell(command, "")
			}
		}
	}
	f.run(1, "check -n $NS", "pass +Step roles allowed per namespace", "pass +ClusterRole guestcluster-provision-hcp", "pass +ClusterRole $NS")
	f.controllerBinds(false, "$CI", "guestcluster-provision-hcp")
	f.controllerBinds(false, "default", "guestcluster-provision-hcp")
	f.run(1, "check -n $CI", "fail +Pipeline guestcluster-system/provision-hcp: .*only for type hcp", "not --pipeline provision-hcp")

	f.shell("kubectl create clusterrolebinding $NS --clusterrole=cluster-admin --group=system:serviceaccounts:guestcluster-system", "")
	t.Cleanup(func() { f.shell("kubectl delete clusterrolebinding $NS", "") })
	f.match(f.result("-n $NS", "ClusterRoleBinding $NS").Fix, "--pools $NS --type hcp && .*kubectl edit clusterrolebinding $NS$")
}
