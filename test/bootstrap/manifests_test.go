//go:build integration && !e2e

package bootstrap

import (
	"strings"
	"testing"
)

// The order matters: converge checks the Events that every later run would also leave.
func TestManifests(t *testing.T) {
	c := newCluster(t)
	t.Run("they converge", c.converge)
	t.Run("the first definition is used", c.firstDefinition)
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
