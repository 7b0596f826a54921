package diagnostics

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The kubelet of node queried has enableSystemLogQuery. No pod is admitted, and the kubelet of the node lost is down.
func TestNodeLogs(t *testing.T) {
	const maxBytes = 96 << 10
	journal := strings.Repeat("token: hunter2\n", 1000) + "the end of "
	node := func(name, ready string) string {
		return fmt.Sprintf(`{"metadata":{"name":%q},"status":{"conditions":[{"type":"Ready","status":%q,"message":"silent"}],"images":[{"names":["k/pause:1"]}],`+
			`"nodeInfo":{"operatingSystem":"linux","containerRuntimeVersion":"containerd://2"}}}`, name, ready)
	}
	var requests atomic.Int32
	kubeconfig := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Header.Get("Accept"), "as=Table") || strings.HasPrefix(r.URL.Path, "/apis") {
			writePage(w, r, "", 0)
			return
		}
		requests.Add(1)
		switch r.URL.Path {
		case "/api/v1/nodes":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"items":[%s,%s,%s]}`, node("queried", "False"), node("refusing", "True"), node("lost", "Unknown"))
		case "/api/v1/nodes/queried/proxy/logs/":
			io.WriteString(w, journal+r.FormValue("query"))
		case "/api/v1/nodes/refusing/proxy/logs/":
			io.WriteString(w, "<!doctype html>\n<pre>\n</pre>\n")
		default:
			http.Error(w, "refused", http.StatusForbidden)
		}
	})
	collect := func(clusterType v1alpha1.ClusterType) Summary {
		lease := &v1alpha1.ClusterLease{}
		lease.Status.Topology = string(clusterType)
		summary, err := Collect(t.Context(), kubeconfig, t.TempDir(), Limits{MaxBytes: maxBytes}, WithNodeLogs(lease, nil))
		if err != nil {
			t.Fatal(err)
		}
		return summary
	}
	for _, clusterType := range []v1alpha1.ClusterType{v1alpha1.TypeCRC, v1alpha1.TypeHCP, v1alpha1.TypeCustom} {
		if summary := collect(clusterType); requests.Load() > 0 || len(summary.Problems) > 0 {
			t.Errorf("type %s: %d further requests, and %+v", clusterType, requests.Load(), summary)
		}
	}
	summary := collect(v1alpha1.TypeHost)
	if summary.Files != 2 || summary.Bytes > maxBytes/6 || len(summary.Problems) != 2 {
		t.Errorf("got %+v", summary)
	}
	for file, parts := range map[string][]string{
		"nodes/queried/kubelet.log":    {"[earlier lines omitted]", "the end of kubelet"},
		"nodes/queried/containerd.log": {"the end of containerd"},
		summaryFile:                    {"logs of node lost: node lost is unreachable: silent", "logs of node refusing: create a helper pod", "must admit privileged pods"},
	} {
		saved, _ := os.ReadFile(filepath.Join(summary.Dir, file))
		for _, part := range parts {
			if !strings.Contains(string(saved), part) || strings.Contains(string(saved), "hunter2") {
				t.Errorf("%s lacks %q, or has the credential: %.500s", file, part, saved)
			}
		}
	}
}

func TestAJournalThatIsCutByLinesSaysSo(t *testing.T) {
	journals := map[string]string{"kubelet": numbered(0, 10500), "containerd": numbered(0, 10000)}
	kubeconfig := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if unit := r.FormValue("query"); unit != "" {
			writeTail(w, r, journals[unit])
			return
		}
		io.WriteString(w, `{"items":[{"metadata":{"name":"a"}}]}`)
	})
	lease := &v1alpha1.ClusterLease{}
	lease.Status.Topology = string(v1alpha1.TypeHost)
	summary, err := Collect(t.Context(), kubeconfig, t.TempDir(), Limits{}, WithNodeLogs(lease, nil))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for unit := range journals {
		data, _ := os.ReadFile(filepath.Join(summary.Dir, "nodes/a", unit+".log"))
		got[unit] = string(data)
	}
	wantLogs(t, got, map[string]string{"kubelet": cutNote + numbered(500, 10000), "containerd": numbered(0, 10000)})
}

func TestALogThatIsCutOnItsNodeSaysSo(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"kube-system_etcd/etcd/0.log": {Data: []byte(numbered(0, 201))},
		"shop_web/app/0.log":          {Data: []byte(numbered(0, 200))},
	})
	if err != nil {
		t.Fatal(err)
	}
	got, err := exec.Command("sh", "-c", strings.Replace(containerLogs, "/var/log/pods", dir, 1)).Output()
	if err != nil {
		t.Fatal(err)
	}
	want := "==> shop_web/app/0.log <==\n" + numbered(0, 200) + "\n" +
		"==> kube-system_etcd/etcd/0.log <==\n" + cutNote + numbered(1, 200)
	if diff := cmp.Diff(strings.TrimSpace(want), strings.TrimSpace(string(got))); diff != "" {
		t.Errorf("the output differs (-want +got):\n%s", diff)
	}
}
