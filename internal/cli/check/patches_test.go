package check

import (
	"maps"
	"net/http/httptest"
	"regexp"
	"testing"

	"k8s.io/client-go/rest"
)

func TestNodeSettingsOfAPool(t *testing.T) {
	const zones = `kubeadmPatches: "{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {node-labels: zone=a}}}\n---\n` +
		`{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {node-labels: zone=b}}}"`
	for pool, want := range map[string]string{
		"type: pod, template: {pod: {workers: 2, " + zones + "}}":                       `warn +Patches of p: template.pod.kubeadmPatches: .*node-labels.*template.pod.nodes`,
		"type: host, template: {host: {" + zones + "}}":                                 `warn +Patches of p: template.host.kubeadmPatches: .*node-labels`,
		"type: pod, template: {pod: {files: [{path: /a, secretRef: {name: s}}]}}":       `fail +Secret s: it does not exist`,
		"type: pod, template: {pod: {workers: 1, cpuRequest: 2}}":                       `warn +Quota for p: one cluster needs 4 of requests.cpu`,
		"type: pod, template: {pod: {workers: 1, diskLimit: 10Gi}}":                     `warn +Quota for p: one cluster needs 20Gi of limits.ephemeral-storage`,
		"type: pod, template: {pod: {workers: 2, diskLimit: 10Gi, cpuRequest: '0.01'}}": `fail +Budget for p: .*30Gi`,
	} {
		all := objects{
			poolsPath:                     "items: [{metadata: {name: p}, spec: {" + pool + "}}]",
			"/api/v1/namespaces/clusters": "metadata: {name: clusters}",
			"/api/v1/namespaces/clusters/resourcequotas": `items: [{metadata: {name: q}, spec: {hard: {
 requests.cpu: "3", requests.storage: "0", limits.ephemeral-storage: 15Gi, requests.guestcluster.opdev.io/storage: 25Gi}}}]`,
		}
		maps.Copy(all, openShift)
		server := httptest.NewServer(all)
		report, err := Run(t.Context(), &rest.Config{Host: server.URL, QPS: -1}, server.Client(), Request{Namespace: "clusters"})
		server.Close()
		if err != nil {
			t.Fatal(err)
		}
		if text := report.Text(); !regexp.MustCompile(want).MatchString(text) || regexp.MustCompile(`of requests\.storage`).MatchString(text) {
			t.Errorf("%s: want %q in:\n%s", pool, want, text)
		}
	}
}
