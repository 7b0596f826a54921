//go:build !e2e

package bootstrap

import (
	"strings"
	"testing"
)

func TestManifestsConverge(t *testing.T) {
	c := newCluster(t)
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
