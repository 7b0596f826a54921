package check

import (
	"maps"
	"net/http/httptest"
	"regexp"
	"testing"

	"k8s.io/client-go/rest"
)

func TestCustomTemplateThatCountsNothing(t *testing.T) {
	for pool, want := range map[string]string{
		"type: custom":                                  `warn +Budget for p: .*template.cores and template.memory`,
		"type: custom, template: {cores: 1}":            `pass +Budget for p`,
		"type: custom, template: {rootVolumeSize: 1Gi}": `warn +Budget for p`,
		"type: custom, template: {cores: 5}":            `fail +Budget for p`,
		"type: crc":                                     `pass +Budget for p`,
	} {
		all := objects{
			poolsPath:                     "items: [{metadata: {name: p}, spec: {" + pool + "}}]",
			"/api/v1/namespaces/clusters": "metadata: {name: clusters}",
			"/api/v1/namespaces/clusters/resourcequotas": `items: [{metadata: {name: q}, spec: {hard: {
 requests.guestcluster.opdev.io/cpu: "4", requests.guestcluster.opdev.io/memory: 32Gi}}}]`,
		}
		maps.Copy(all, openShift)
		server := httptest.NewServer(all)
		report, err := Run(t.Context(), &rest.Config{Host: server.URL, QPS: -1}, server.Client(), Request{Namespace: "clusters"})
		server.Close()
		if err != nil {
			t.Fatal(err)
		}
		if text := report.Text(); !regexp.MustCompile(want).MatchString(text) {
			t.Errorf("%s: want %q in:\n%s", pool, want, text)
		}
	}
}
