package diagnostics

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// collectFile returns one file of the diagnostics of a simulated cluster.
func collectFile(t *testing.T, name string, cluster http.HandlerFunc) string {
	t.Helper()
	summary, err := Collect(t.Context(), serve(t, cluster), t.TempDir(), Limits{})
	if err != nil || len(summary.Problems) > 0 {
		t.Fatalf("error %v, problems %q", err, summary.Problems)
	}
	data, err := os.ReadFile(filepath.Join(summary.Dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestSlowEventsDoNotDelayLogs(t *testing.T) {
	cluster, logRead := busyCluster(1, 1), make(chan struct{})
	noteLogRead := sync.OnceFunc(func() { close(logRead) })
	collectFile(t, "logs/shop/web-0/app.log", func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "log":
			noteLogRead()
		case "events":
			select {
			case <-logRead:
			case <-r.Context().Done():
			}
		}
		cluster(w, r)
	})
}

func TestCredentialsOfPodsAreRemoved(t *testing.T) {
	for _, container := range []string{
		`{"args":["--cookie-secret=hunter2"]}`,
		`{"args":["--s3.secret_key","hunter2"]}`,
		`{"command":["db","--password"],"args":["hunter2"]}`,
		`{"livenessProbe":{"exec":{"command":["ping","--password","hunter2"]}}}`,
		`{"readinessProbe":{"httpGet":{"httpHeaders":[{"name":"X-Api-Key","value":"hunter2"}]}}}`,
		`{"lifecycle":{"preStop":{"exec":{"command":["leave","--token","hunter2"]}}}}`,
	} {
		saved := collectFile(t, "pods.yaml", func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"rows":[{"object":{"spec":{"containers":[%s]}}}]}`, container)
		})
		if strings.Contains(saved, "hunter2") {
			t.Errorf("the credential of %s was saved", container)
		}
	}
}

func TestCredentialsOfLogsAreRemoved(t *testing.T) {
	cluster := busyCluster(0, 1)
	for _, log := range []string{
		"1 -----BEGIN EC PRIVATE KEY-----\n2 hunter2\n3 -----END EC PRIVATE KEY-----",
		"AWS_SECRET_ACCESS_KEY=hunter2",
		`{"client_secret":"hunter2"}`,
		"API_KEY=hunter2",
	} {
		saved := collectFile(t, "logs/shop/web-0/app.log", func(w http.ResponseWriter, r *http.Request) {
			if path.Base(r.URL.Path) == "log" {
				io.WriteString(w, log+"\nthe last line")
				return
			}
			cluster(w, r)
		})
		if strings.Contains(saved, "hunter2") || !strings.HasSuffix(saved, "\nthe last line") {
			t.Errorf("saved %q", saved)
		}
	}
}

func TestSummaryExplainsAnEmptyCluster(t *testing.T) {
	const explanation = "has no nodes, events or pods"
	if got := (Summary{}).String(); !strings.Contains(got, explanation) {
		t.Errorf("empty cluster: %s", got)
	}
	for _, s := range []Summary{{Files: 2}, {Problems: []string{"pods: timeout"}}} {
		if strings.Contains(s.String(), explanation) {
			t.Error(s)
		}
	}
}
