package status

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"testing"

	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
)

func crcObject(namespace, name, version string) string {
	return fmt.Sprintf(`{"metadata": {"namespace": %q, "name": %q, "uid": %[2]q}, "spec": {"type": "crc", "template": {"crcVersion": %q}}}`, namespace, name, version)
}

func readyBundle(version, size string) string {
	return fmt.Sprintf(`{"metadata": {"name": "crc-%[1]s-amd64", "uid": %[1]q}, "status": {"phase": "Ready", "goldenVolumeSize": %q}}`, version, size)
}

// readBundles reads a namespace's status as a user who may not list one resource in all namespaces.
func readBundles(t *testing.T, namespace, forbidden string) *Report {
	t.Helper()
	objects := map[string][]string{
		"clusterpools":     {crcObject("ours", "p", "4.22.1"), crcObject("theirs", "q", "4.22.2")},
		"clusterinstances": {crcObject("ours", "p-0", "4.22.1"), crcObject("theirs", "alone", "4.22.3")},
		"crcbundles": {readyBundle("4.22.1", "46Gi"), readyBundle("4.22.2", "46Gi"), readyBundle("4.22.3", "46Gi"),
			readyBundle("4.22.4", "46Gi"), readyBundle("4.20.0", "33Gi")},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		dir, resource := path.Split(r.URL.Path)
		namespaced := strings.Contains(dir, "/namespaces/")
		if resource == forbidden && !namespaced {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		var items []string
		for _, object := range objects[resource] {
			if !namespaced || strings.Contains(object, `"`+path.Base(dir)+`"`) {
				items = append(items, object)
			}
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"resources": [{"name": "clusterleases"}], "items": [%s]}`, strings.Join(items, ","))
	}))
	defer server.Close()
	report, err := Read(t.Context(), discovery.NewDiscoveryClientForConfigOrDie(&rest.Config{Host: server.URL}).RESTClient(), namespace)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestUnusedBundles(t *testing.T) {
	everything := `4.20.0-amd64 +Ready +33Gi +unused .*\n.* (ours/)?p .*\n.* theirs/q .*\n.* theirs/alone .*\n.*4.22.4-amd64 +Ready +46Gi +unused .*\n` +
		`.* free 79Gi: kubectl delete crcbundle crc-4.20.0-amd64 crc-4.22.4-amd64\n`
	for name, row := range map[string]struct{ namespace, forbidden, want, not string }{
		"all namespaces":                  {"", "", everything, "unknown"},
		"a namespace with a crc pool":     {"ours", "", everything, "unknown"},
		"one without":                     {"ci", "", "No pools", "BUNDLE"},
		"the other pools are hidden":      {"ours", "clusterpools", `(?s)4.22.1-amd64 +Ready +46Gi +p .*4.22.2-amd64 +Ready +46Gi +unknown .*Not read: list clusterpools`, "unused"},
		"the other instances are hidden":  {"ours", "clusterinstances", `(?s)theirs/q .*4.22.3-amd64 +Ready +46Gi +unknown .*Not read: list clusterinstances`, "unused"},
		"the bundles themselves are, too": {"ours", "crcbundles", "Not read: list crcbundles", "BUNDLE"},
	} {
		text := readBundles(t, row.namespace, row.forbidden).Text(Style{Namespace: row.namespace})
		if !regexp.MustCompile(row.want).MatchString(text) || strings.Contains(text, row.not) {
			t.Errorf("%s: want %s and no %q in:\n%s", name, row.want, row.not, text)
		}
	}
	encoded, err := json.Marshal(readBundles(t, "", "").Bundles[:2])
	const want = `[{"name":"crc-4.20.0-amd64","phase":"Ready","size":"33Gi","unused":true},{"name":"crc-4.22.1-amd64","phase":"Ready","size":"46Gi","pools":["ours/p"],"unused":false}]`
	if err != nil || string(encoded) != want {
		t.Errorf("got %s, %v", encoded, err)
	}
}

func TestNoAdviceToDeleteABundleThatIsBeingPrepared(t *testing.T) {
	text := Style{}.bundles([]Bundle{
		{Name: "failed", Phase: "Failed", Unused: true}, {Name: "pending", Phase: "Pending", Unused: true}, {Name: "preparing", Phase: "Preparing", Unused: true},
	})
	if !strings.HasSuffix(text, "kubectl delete crcbundle failed\n") {
		t.Errorf("got:\n%s", text)
	}
}
