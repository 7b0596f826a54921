//go:build integration && !e2e

package bootstrap

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// The order matters: converge checks the Events that every later run would also leave.
func TestManifests(t *testing.T) {
	c := newCluster(t)
	t.Run("they converge", c.converge)
	t.Run("the first definition is used", c.firstDefinition)
	t.Run("the log is true", c.trueLog)
	t.Run("whole numbers can have a decimal point", c.decimalPoints)
	t.Run("--strict gives up on a manifest that is too large", c.tooLarge)
}

// OpenShift's program skips a definition whose object exists, but still takes a missing status from it.
func (c *cluster) firstDefinition(t *testing.T) {
	operator := func(rest string) string {
		return object("operator.openshift.io/v1", "KubeScheduler", "", "twice", rest)
	}
	output(t, c.start(c.assets(files{
		"00-ns.yaml":       object("v1", "Namespace", "", "twice", ""),
		"99-ns.yaml":       object("v1", "Namespace", "ignored", "twice, labels: {from: second}", ""),
		"00-operator.yaml": operator("spec: {logLevel: Debug}"),
		"99-operator.yaml": operator("spec: {logLevel: Trace}\nstatus: {version: second}"),
		"00-invalid.yaml":  object("v1", "ConfigMap", "twice", "a", "data: {'bad key': first}"),
		"99-valid.yaml":    object("v1", "ConfigMap", "twice", "a", "data: {k: second}"),
		"crd.yaml":         operatorCRD(t, "kubeschedulers"),
	})))
	got := output(t, c.kubectl("get", "-n=twice", "namespace/twice", "kubescheduler/twice", "configmap/a",
		"-o=jsonpath=[{.items[0].metadata.labels.from}] {.items[1].spec.logLevel} {.items[1].status.version} {.items[2].data.k}"))
	if want := "[] Debug second second"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func (c *cluster) converge(t *testing.T) {
	manifests := func(value string) files {
		return files{
			"0-operator.yaml": object("operator.openshift.io/v1", "KubeScheduler", "ignored", "cluster", "spec: {}\nstatus: {version: "+value+"}"),
			"1-config.yaml":   object("v1", "ConfigMap", "later", "a", "data: {k: "+value+"}") + object("v1", "ConfigMap", "", "no-namespace", ""),
			"2-exported.json": `{"apiVersion":"v1","kind":"List","items":[{"apiVersion":"v1","kind":"Secret","metadata":{"name":"s","resourceVersion":"7"}}]}`,
			// Creating this again is invalid, not a conflict: the port is taken.
			"3-service.yaml":   object("v1", "Service", "later", "s", "spec: {type: NodePort, ports: [{port: 80, nodePort: 30080}]}"),
			"8-namespace.yaml": object("v1", "Namespace", "", "later", ""),
			"9-crd.yaml":       operatorCRD(t, "kubeschedulers"),
		}
	}
	output(t, c.start(c.assets(manifests("first")), "--strict"))
	assets := c.assets(manifests("second"))
	output(t, c.start(assets, "--strict"))
	if got := output(t, c.kubectl("get", "-f", assets+"/manifests", "-o=jsonpath={.items[0].status.version} {.items[1].data.k}")); got != "first first" {
		t.Errorf("status and data are %q, want those of the first run", got)
	}
	output(t, c.kubectl("get", "events", "-n=kube-system", "bootstrap-success", "bootstrap-finished"))

	cmd := c.start(c.assets(files{"bad.yaml": object("v1", "ConfigMap", "", "Upper", "")}), "--strict")
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), "manifests/bad.yaml: create ConfigMap Upper: the API server rejected it") {
		t.Errorf("%s:\n%s", cmd.ProcessState, out)
	}
}

func wantLog(t *testing.T, cmd *exec.Cmd, status int) string {
	t.Helper()
	log, _ := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status {
		t.Fatalf("%s:\n%s", cmd.ProcessState, log)
	}
	return string(log)
}

func (c *cluster) trueLog(t *testing.T) {
	manifests := workload("log")
	manifests["system.yaml"] = object("v1", "Namespace", "", "kube-system, labels: {a: b}", "")
	manifests["policy.yaml"] = object("networking.k8s.io/v1", "NetworkPolicy", "log", "a", "spec: {ingress: [{form: []}]}")
	manifests["retried.yaml"] = object("v1", "ConfigMap", "log", "Invalid", "dta: {}")
	manifests["operator.yaml"] = object("machineconfiguration.openshift.io/v1", "MachineConfig", "", "a", "")
	manifests["removed.yaml"] = object("policy/v1beta1", "PodDisruptionBudget", "log", "a", "")
	log := wantLog(t, c.start(c.assets(manifests), "--assets-create-timeout=5s"), 1)
	for _, once := range []string{
		`Warning: manifest manifests/policy.yaml: NetworkPolicy a: unknown field "spec.ingress[0].form"`,
		`Warning: manifest manifests/retried.yaml: ConfigMap Invalid: unknown field "dta"`,
		"Skipped manifest manifests/system.yaml: Namespace kube-system exists already",
		"exists already",
	} {
		if n := strings.Count(log, once); n != 1 {
			t.Errorf("%q appears %d times", once, n)
		}
	}
	for _, hint := range []string{
		"machineconfiguration.openshift.io/v1; unless a manifest or an operator adds its CRD, check the spelling",
		"policy/v1beta1; check the spelling and the version",
	} {
		if !strings.Contains(log, hint) {
			t.Errorf("%q is missing", hint)
		}
	}
	if t.Failed() {
		t.Log(log)
	}
}

func (c *cluster) decimalPoints(t *testing.T) {
	wantLog(t, c.start(c.assets(files{
		"service.json": `{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "decimal"}, "spec": {"ports": [{"port": 80.0}]}}`,
	}), "--strict"), 0)
	if got := output(t, c.kubectl("get", "service/decimal", "-o=jsonpath={.spec.ports[0].port}")); got != "80" {
		t.Errorf("the port is %q", got)
	}
}

// As the size grows, the object is refused by etcd, then by etcd's client, and then by the API server itself.
func (c *cluster) tooLarge(t *testing.T) {
	for _, size := range []int{1800 << 10, 2500 << 10, 4 << 20} {
		data := fmt.Sprintf("revision: 1\ndata: {k: %s}", strings.Repeat("x", size))
		assets := c.assets(files{"large.yaml": object("apps/v1", "ControllerRevision", "", "large", data)})
		log := wantLog(t, c.start(assets, "--strict", "--assets-create-timeout=10s"), 1)
		if !strings.Contains(log, "create ControllerRevision large: the API server rejected it") {
			t.Errorf("%d bytes:\n%s", size, log)
		}
	}
}
