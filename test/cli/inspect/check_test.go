//go:build integration

package inspect

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/check"
)

func (f *fixture) result(flags, name string) check.Result {
	f.Helper()
	for _, result := range decode[check.Report](f, "check "+flags).Checks {
		if result.Name == f.expand(name) {
			return result
		}
	}
	return check.Result{}
}

// report returns the text of check, whatever its exit status.
func (f *fixture) report(flags string) string {
	f.Helper()
	report := decode[check.Report](f, "check "+flags)
	return report.Text()
}

// repair requires a check to have a status, runs its fix with the placeholders replaced, and requires that the complaint ends.
func (f *fixture) repair(flags, name string, status check.Status, placeholders ...string) {
	f.Helper()
	var result check.Result
	f.eventually(fmt.Sprint(name, " to ", status), func() bool {
		result = f.result(flags, name)
		return result.Status == status
	})
	fix := strings.NewReplacer(placeholders...).Replace(result.Fix)
	if line, ours := strings.CutPrefix(fix, "kubectl guestcluster "); ours {
		f.run(0, line)
	} else {
		f.shell(fix, "")
	}
	f.eventually(name+" to pass after "+fix, func() bool {
		after := f.result(flags, name).Status
		return after == check.Pass || after == ""
	})
}

// serve installs a CRD without a schema for one test.
func (f *fixture) serve(group, version, kind, scope string) {
	plural := strings.TrimSuffix(strings.ToLower(kind), "s") + "s"
	f.apply(fmt.Sprintf(`apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[1]s.%[2]s},
 spec: {group: %[2]s, scope: %s, names: {kind: %s, plural: %[1]s},
 versions: [{name: %[5]s, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}`, plural, group, scope, kind, version), "")
	f.Cleanup(func() { f.shell("kubectl delete crd "+plural+"."+group, "") })
}

// controller creates a Deployment without pods for one test.
func (f *fixture) controller() {
	f.apply(`apiVersion: apps/v1, kind: Deployment, metadata: {name: guestcluster-controller, namespace: guestcluster-system},
 spec: {replicas: 0, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: none, args: [--route-labels=a=b]}]}}}`, "")
	f.Cleanup(func() {
		f.must(shared.Kube.AppsV1().Deployments("guestcluster-system").Delete(context.Background(), "guestcluster-controller", metav1.DeleteOptions{}))
	})
}

func (f *fixture) tektonConfigMap(name, data string) {
	f.apply("apiVersion: v1, kind: Namespace, metadata: {name: tekton-pipelines}", "")
	f.apply("apiVersion: v1, kind: ConfigMap, metadata: {namespace: tekton-pipelines, name: "+name+"}, data: {"+data+"}", "")
}

func TestCheckFixesCI(t *testing.T) {
	f := newFixture(t)
	f.repair("-n $CI", "Namespace", check.Fail)
	f.repair("-n $NS --type custom", "Namespace opt-in", check.Fail)
	f.shell("kubectl delete rolebinding -n $CI guestcluster-lease-namespace", "")
	f.repair("-n $CI", "Controller permissions for leases", check.Fail)
	f.shell("kubectl delete serviceaccount -n $CI pipeline", "")
	f.repair("-n $CI", "ServiceAccount pipeline", check.Warn)
	f.apply("apiVersion: tekton.dev/v1, kind: Task, metadata: {namespace: $CI, name: acquire-cluster}, spec: {steps: [{name: acquire, image: old}]}", "")
	f.repair("-n $CI", "Task acquire-cluster", check.Warn)
	f.pool("p", custom, "")
	f.lease("l", "", "")
	f.repair("-n $CI", "Access to pool $NS/p", check.Fail)
	f.pool("q", custom+", allowedNamespaces: {matchLabels: {team: green}}", "")
	f.repair("-n $CI --pool $NS/q", "Access to pool $NS/q", check.Fail)
	viewer := f.user("view", "$CI")
	f.repair("-n $CI"+viewer, "Your permissions", check.Warn, "USER", strings.TrimPrefix(viewer, " --as="), viewer, "") // as an administrator

	f.run(0, "check -n $CI"+f.user("admin", "$CI"), "pass +Controller permissions for leases", "unknown +Controller: .*forbidden")
	const external = "check -n $CI --as=system:serviceaccount:$CI:guestcluster-ci"
	f.run(0, external, "pass +Your permissions", "unknown +CI separate", "0 warn, 0 fail")
	f.run(1, external+" --strict")
}

func TestCheckFixesVirtualTopologies(t *testing.T) {
	f, _ := initialized(t)
	f.controller()
	f.tektonConfigMap("pipelines-info", "version: v1.3.0")
	f.tektonConfigMap("feature-flags", `set-security-context: "false"`)
	f.run(1, "check -n $NS", "fail +Tekton version: v1.3.0", "scaled to zero", "pass +Default exposure", "not KubeVirt|HyperShift|Route API|pull-secret|security-context|HostInventory")
	f.requests.take()
	f.run(1, "check -n $NS --type hcp,crc,host --ci", "fail +Route API", "fail +HyperShift", "fail +KubeVirt", "fail +HostInventory", "pass +Pipeline .*prepare-bundle", "fail +ClusterRole guestcluster-provision-hcp")
	for line := range strings.Lines(f.requests.take()) {
		f.match(line, `^GET |^POST .*(accessreviews|/pods\?dryRun=All)`)
	}

	f.pool("crc", `type: crc, template: {crcVersion: "4.22.7", exposure: {type: Route}}`, "")
	f.repair("-n $NS", "Tekton set-security-context", check.Fail)
	f.apply("apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: example.com/none", "")
	f.repair("-n $NS", "Default StorageClass", check.Fail, "CLASS", "fast")
	file := filepath.Join(t.TempDir(), "pull-secret.json")
	f.must(os.WriteFile(file, []byte("\ufeff"+`{"auths":{"example.com":{"auth":"dTpw"}}}`+"\r\n"), 0o600))
	f.repair("-n $NS", "Secret pull-secret", check.Fail, "FILE", file)
	f.apply("apiVersion: v1, kind: Secret, metadata: {namespace: $NS, name: pull-secret}, stringData: {.dockerconfigjson: hunter2}", "")
	f.run(1, "check -n $NS", "has no pull secret", "not hunter2")
	f.repair("-n $NS", "Secret pull-secret", check.Fail, "FILE", file)

	f.repair("-n $NS", "CPU request", check.Note, "POOL", "crc", "CORES", "2")
	f.serve("kubevirt.io", "v1", "KubeVirt", "Namespaced")
	for _, developer := range []string{"{}", "{featureGates: [Snapshot]}"} {
		f.apply("apiVersion: kubevirt.io/v1, kind: KubeVirt, metadata: {namespace: $NS, name: virt}, spec: {configuration: {developerConfiguration: "+developer+"}}", "")
		f.repair("-n $NS", "Disk expansion", check.Note)
	}

	f.serve("route.openshift.io", "v1", "Route", "Namespaced")
	f.serve("operator.openshift.io", "v1", "IngressController", "Namespaced")
	f.serve("security.openshift.io", "v1", "SecurityContextConstraints", "Cluster")
	f.apply("apiVersion: v1, kind: Namespace, metadata: {name: openshift-ingress-operator}", "")
	f.apply("apiVersion: operator.openshift.io/v1, kind: IngressController, metadata: {namespace: openshift-ingress-operator, name: default}", "")
	f.repair("-n $NS", "Tekton set-security-context", check.Warn)
	f.Cleanup(func() {
		f.shell("kubectl delete configmap config-controller -n guestcluster-system --ignore-not-found", "")
	})
	f.repair("-n $NS", "Ingress domain", check.Fail, "DOMAIN", "apps.example.com")
	f.shell(`kubectl patch configmap config-controller -n guestcluster-system -p '{"data":{"ingress-domain":null}}'`, "")
	f.repair("-n $NS", "Ingress domain", check.Fail, "DOMAIN", "apps.example.com")
	f.repair("-n $NS", "Source ranges", check.Warn, "POOL", "crc", "CIDR", "192.0.2.0/24")
	f.repair("-n $NS", "ClusterRole guestcluster-provision-crc", check.Fail)
	f.repair("-n $NS --type hcp", "Wildcard Routes", check.Fail)
	f.repair("-n $NS --type hcp", "Controller permissions for hosted Routes", check.Fail)
}

func TestCheckCustomPipelines(t *testing.T) {
	f, _ := initialized(t)
	f.pool("own", "type: custom, provisioning: {pipeline: own, deprovisionPipeline: undo}, template: {setup: {pipeline: prepare}}",
		counts(0, 0, 0, 0)+condition("ProvisioningAllowed", "False", "PipelineInvalid", "no results"))
	f.apply(`apiVersion: tekton.dev/v1, kind: Pipeline, spec: {tasks: [{name: a, taskRef: {name: absent}}]},
 metadata: {namespace: guestcluster-system, name: own, annotations: {guestcluster.opdev.io/step-cluster-role: view}}`, "")
	f.run(1, "check -n $NS", "own: its Task absent", "fail +Pipeline guestcluster-system/undo", "fail +Pipeline $NS/prepare", "fail +Pool own: PipelineInvalid")
	f.repair("-n $NS", "ClusterRole view", check.Fail)
	f.shell("kubectl delete rolebinding -n $NS guestcluster-namespace", "")
	f.repair("-n $NS", "Controller permissions for pools", check.Fail)
}

func TestCheckSSHCredentials(t *testing.T) {
	f, _ := initialized(t)
	f.inventory()
	f.repair("-n $NS", "Secret lab-ssh", check.Fail, "--from-file=sshKey=KEY_FILE", "--from-literal=sshPassword=secret")
	f.run(1, "check -n $NS", "pass +Pipeline .*reset-host", "not SSH credentials")
	f.run(0, "init --ci $NS", "Warning: CI shares")
	f.run(1, "check -n $NS", "warn +CI separate from SSH credentials: .*root on its hosts")
}
