package check

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
)

// The commands run and acquire list leases, and so does a release with all. The acquire Task deletes a failed lease.
func TestMissingLeasePermissionsAreReported(t *testing.T) {
	const user, account = "Your permissions", "ServiceAccount pipeline"
	for denied, want := range map[string][]string{"update": nil, "list": {account, user}, "delete": {account}} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			w.Header().Set("Content-Type", runtime.ContentTypeJSON)
			if strings.HasSuffix(r.URL.Path, "accessreviews") {
				fmt.Fprintf(w, `{"status":{"allowed":%t}}`, !bytes.Contains(body, fmt.Appendf(nil, `"verb":%q`, denied)))
			} else {
				fmt.Fprint(w, "{}")
			}
		}))
		config := &rest.Config{Host: server.URL, QPS: -1, ContentConfig: rest.ContentConfig{ContentType: runtime.ContentTypeJSON}}
		report, err := Run(t.Context(), config, server.Client(), Request{Namespace: "ci", CI: true})
		server.Close()
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, result := range report.Checks {
			if (result.Name == user || result.Name == account) && result.Status != Pass {
				got = append(got, result.Name)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("without %s on leases, check reports %q, want %q", denied, got, want)
		}
	}
}
