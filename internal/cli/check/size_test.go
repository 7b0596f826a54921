package check

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"k8s.io/client-go/rest"
)

// reportOn returns the text of a check of the namespace clusters, on an OpenShift that also has these objects.
func reportOn(t *testing.T, more objects) string {
	all := objects{"/api/v1/namespaces/clusters": "metadata: {name: clusters}"}
	maps.Copy(all, openShift)
	maps.Copy(all, more)
	server := httptest.NewServer(all)
	defer server.Close()
	config := &rest.Config{Host: server.URL, QPS: -1}
	report, err := Run(t.Context(), config, server.Client(), Request{Namespace: "clusters"})
	if err != nil {
		t.Fatal(err)
	}
	return report.Text()
}

func TestLargeTemplatesShareTheLimitOfTheirNamespace(t *testing.T) {
	pool := func(maxSize, kib int) string {
		return fmt.Sprintf("{metadata: {name: p}, spec: {type: custom, maxSize: %d, template: {imageMirrors: [{source: %s}]}}},",
			maxSize, strings.Repeat("a", kib<<10))
	}
	for n, tt := range []struct {
		pools string
		warns bool
	}{{pool(1000, 1), false}, {pool(40, 160), false}, {pool(60, 160), true}, {pool(30, 160) + pool(30, 160), true}} {
		text := reportOn(t, objects{poolsPath: "items: [" + tt.pools + "]"})
		if regexp.MustCompile(`warn +Size of templates`).MatchString(text) != tt.warns {
			t.Errorf("row %d:\n%s", n, text)
		}
	}
}

func TestHiveSharesTheNameOfPools(t *testing.T) {
	const note = "clusterpools.hive.openshift.io"
	beside := reportOn(t, objects{"/apis/hive.openshift.io/v1": "resources: [{name: clusterpools}]"})
	if !strings.Contains(beside, note) || strings.Contains(reportOn(t, nil), note) {
		t.Errorf("want %q only beside Hive:\n%s", note, beside)
	}
}
