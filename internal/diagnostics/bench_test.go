package diagnostics

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"
)

// BenchmarkBusyCluster collects 20,000 events and 300 full logs. The release step
// has 60 CPU-seconds and 128 MiB for that; run it with GOMEMLIMIT=80MiB to compare.
func BenchmarkBusyCluster(b *testing.B) {
	kubeconfig := serve(b, busyCluster(20000, 300))
	for b.Loop() {
		summary, err := Collect(b.Context(), kubeconfig, b.TempDir(), Limits{Timeout: 20 * time.Minute})
		if err != nil {
			b.Fatal(err)
		}
		b.SetBytes(summary.Bytes)
		b.ReportMetric(float64(summary.Files), "files")
	}
}

func serve(t testing.TB, cluster http.HandlerFunc) (kubeconfig []byte) {
	server := httptest.NewServer(cluster)
	t.Cleanup(server.Close)
	return fmt.Appendf(nil, "current-context: c\nclusters: [{name: c, cluster: {server: %q}}]\ncontexts: [{name: c, context: {cluster: c}}]", server.URL)
}

func busyCluster(events, pods int) http.HandlerFunc {
	const (
		prefix = "2026-01-02T03:04:05.123456789Z I0102 03:04:05.123456 1 controller.go:123] "
		pod    = `{"cells":["web-%[1]d"],"object":{"metadata":{"namespace":"shop","name":"web-%[1]d"},"status":{"containerStatuses":[{"name":"app","state":{"running":{}}}]}}}`
		name   = "kube-controller-manager-operator-7d9c8b6f5d-%[1]d"
	)
	log := strings.Repeat(strings.Repeat(prefix+`"Reconciled" deployment="shop/web-7d9c8b6f5d" replicas=3 duration="12.5ms"`+"\n", 8)+
		prefix+`Get "https://api.example.com/api/v1/pods?limit=500": connection refused`+"\n"+prefix+"refreshed the token of service account shop/web\n", 200)
	message := strings.Repeat("Readiness probe failed with status 503. ", 6)
	event := `{"cells":["5m","Warning","Unhealthy","pod/` + name + `","spec.containers{operator}","kubelet, node-a","` + message + `","9m",3,"` + name + `.17a2b3c4d5e6f708"],` +
		`"object":{"metadata":{"namespace":"openshift-kube-controller-manager-operator","name":"` + name + `"},"involvedObject":{"kind":"Pod","name":"` + name + `"},"message":"` + message + `"}}`
	return func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "log":
			io.WriteString(w, log)
		case "events":
			writePage(w, r, event, events)
		case "pods":
			writePage(w, r, pod, pods)
		default:
			writePage(w, r, "", 0)
		}
	}
}

func writePage(w io.Writer, r *http.Request, rowFormat string, total int) {
	first, _ := strconv.Atoi(r.FormValue("continue"))
	limit, _ := strconv.Atoi(r.FormValue("limit"))
	var rows []string
	for i := first; i < min(first+limit, total); i++ {
		rows = append(rows, fmt.Sprintf(rowFormat, i))
	}
	next := ""
	if first+limit < total {
		next = strconv.Itoa(first + limit)
	}
	fmt.Fprintf(w, `{"metadata":{"continue":%q},"columnDefinitions":[%s{}],"rows":[%s]}`, next, strings.Repeat("{},", 9), strings.Join(rows, ","))
}

// BenchmarkWholeLogs collects 16 logs of 10 MiB, at which the kubelet rotates them. Those that fit are saved whole.
func BenchmarkWholeLogs(b *testing.B) {
	log, cluster := numbered(0, 10<<20/50), busyCluster(0, 16)
	kubeconfig := serve(b, func(w http.ResponseWriter, r *http.Request) {
		switch lines, err := strconv.Atoi(r.FormValue("tailLines")); {
		case path.Base(r.URL.Path) != "log":
			cluster(w, r)
		case err == nil:
			io.WriteString(w, log[len(log)-50*lines:])
		default:
			io.WriteString(w, log)
		}
	})
	for b.Loop() {
		summary, err := Collect(b.Context(), kubeconfig, b.TempDir(), Limits{})
		if err != nil {
			b.Fatal(err)
		}
		b.SetBytes(summary.Bytes)
	}
}
