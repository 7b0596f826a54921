//go:build integration

// Package diagnostics tests the collection against a real API server.
// A proxy in front of it simulates the kubelet's logs and the faults.
package diagnostics

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/diagnostics"
	"opdev.io/guestcluster/test/rig/apiserver"
)

const (
	canary = "hunter2"
	// fillers is more than one page of pods.
	fillers  = 120
	crashLog = "logs/kube-system/crashing/app.previous.log"
)

func TestCollect(t *testing.T) {
	server, err := apiserver.Start(t.Context(), apiserver.Options{})
	noError(t, err)
	t.Cleanup(func() { noError(t, server.Stop()) })
	populate(t, server.Config)
	c := cluster{server.Config}
	t.Run("a healthy cluster", c.healthy)
	t.Run("the size limit keeps the logs of failing pods", c.sizeLimit)
	t.Run("a broken list and a dead node leave the rest", c.partial)
	t.Run("the time limit", c.timeLimit)
	t.Run("existing files stay", c.existingFiles)
}

func (c cluster) healthy(t *testing.T) {
	summary, files := c.collect(t, t.TempDir(), diagnostics.Limits{}, nil)
	if len(summary.Problems) > 0 || summary.Files != 6+fillers+1 {
		t.Errorf("summary is %+v, want 6 lists and %d logs", summary, fillers+1)
	}
	files.want(t, "nodes.txt", "KERNEL-VERSION", "node-a")
	files.want(t, "nodes.yaml", "kind: Node", "podCIDR: 10.1.0.0/24")
	files.want(t, "pods.txt", "kube-system", "CrashLoopBackOff")
	files.want(t, "pods.yaml", "name: DATABASE", "--verbose")
	files.want(t, crashLog, "previous=true")
	if events := files["events.txt"]; !strings.Contains(events, "Older") || strings.Index(events, "Older") > strings.Index(events, "Newer") {
		t.Errorf("events are not sorted by time:\n%s", events)
	}
}

func (c cluster) sizeLimit(t *testing.T) {
	const limit = 64 << 10
	_, files := c.collect(t, t.TempDir(), diagnostics.Limits{MaxBytes: limit}, faults{"/log": func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.URL.Path, "crashing") {
			time.Sleep(200 * time.Millisecond)
		}
		fmt.Fprint(w, strings.Repeat("password="+canary+"\n", 5000), "the last line\n")
	}})
	files.want(t, crashLog, "[earlier lines omitted]", "the last line")
	files.want(t, "summary.txt", "logs: reached the size limit", "pods: reached the size limit")
	total := -len(files["summary.txt"])
	for _, text := range files {
		total += len(text)
	}
	if total > limit {
		t.Errorf("wrote %d bytes, over the limit of %d", total, limit)
	}
}

func hang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func (c cluster) partial(t *testing.T) {
	_, files := c.collect(t, t.TempDir(), diagnostics.Limits{Timeout: 30 * time.Second}, faults{
		"/pods/filler": hang,
		"/events": func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "etcd has no leader", http.StatusInternalServerError)
		},
		"/clusteroperators": func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, `{"columnDefinitions":[{"name":"Name"}],"rows":[{"cells":["dns"],"object":{"status":{"conditions":[{"type":"Degraded"}]}}}]}`)
		}})
	files.want(t, "summary.txt", "events: HTTP 500: etcd has no leader", "logs of node node-b")
	files.want(t, "clusteroperators.yaml", "type: Degraded")
	files.want(t, crashLog, "previous=true")
	if strings.Contains(files["summary.txt"], "time limit") {
		t.Errorf("the dead node used up the time:\n%s", files["summary.txt"])
	}
}

func (c cluster) timeLimit(t *testing.T) {
	if summary, _ := c.collect(t, t.TempDir(), diagnostics.Limits{Timeout: time.Second}, faults{"/": hang}); len(summary.Problems) != 4 {
		t.Errorf("problems are %q, want one for each list", summary.Problems)
	}
}

func (c cluster) existingFiles(t *testing.T) {
	dir := t.TempDir()
	own := filepath.Join(dir, "pods.txt")
	noError(t, os.WriteFile(own, []byte("mine"), 0o600))
	_, files := c.collect(t, dir, diagnostics.Limits{}, nil)
	files.want(t, "pods.txt", "crashing")
	if text, _ := os.ReadFile(own); string(text) != "mine" {
		t.Errorf("the existing file was overwritten with %.40q", text)
	}
}

type (
	cluster struct{ config *rest.Config }
	// faults maps a part of a path to the handler that answers for it.
	faults map[string]http.HandlerFunc
	saved  map[string]string
)

func (c cluster) collect(t *testing.T, dir string, limits diagnostics.Limits, faults faults) (diagnostics.Summary, saved) {
	t.Helper()
	target, err := url.Parse(c.config.Host)
	noError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport, err = rest.TransportFor(c.config)
	noError(t, err)
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || strings.Contains(r.URL.Path, "secrets") {
			t.Errorf("unexpected request %s %s", r.Method, r.URL)
		}
		for part, handler := range faults {
			if strings.Contains(r.URL.Path, part) {
				handler(w, r)
				return
			}
		}
		if strings.HasSuffix(r.URL.Path, "/log") {
			fmt.Fprintf(w, "%s\ntoken: %s\n", r.URL.RawQuery, canary)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer front.Close()
	kubeconfig := fmt.Appendf(nil, "current-context: c\nclusters: [{name: c, cluster: {server: %q}}]\ncontexts: [{name: c, context: {cluster: c}}]", front.URL)
	summary, err := diagnostics.Collect(t.Context(), kubeconfig, dir, limits)
	noError(t, err)

	files, root := saved{}, os.DirFS(summary.Dir)
	noError(t, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(root, name)
		if files[name] = string(data); strings.Contains(files[name], canary) {
			t.Errorf("%s contains the credential", name)
		}
		return err
	}))
	return summary, files
}

func (s saved) want(t *testing.T, name string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(s[name], part) {
			t.Errorf("%s lacks %q:\n%.2000s", name, part, s[name])
		}
	}
}

func populate(t *testing.T, config *rest.Config) {
	config = rest.CopyConfig(config)
	config.QPS = -1
	ctx, core, create := t.Context(), kubernetes.NewForConfigOrDie(config).CoreV1(), metav1.CreateOptions{}
	_, err := core.Nodes().Create(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-a"}, Spec: corev1.NodeSpec{PodCIDR: "10.1.0.0/24"}}, create)
	noError(t, err)
	for i, reason := range []string{"Newer", "Older"} {
		_, err := core.Events("default").Create(ctx, &corev1.Event{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("event-", i)},
			Reason: reason, Message: "login with password=" + canary, LastTimestamp: metav1.Unix(int64(1e9-i), 0)}, create)
		noError(t, err)
	}
	for _, namespace := range []string{"default", "kube-system"} {
		_, err := core.ServiceAccounts(namespace).Create(ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "default"}}, create)
		noError(t, err)
	}
	addPod := func(namespace, name, node string, status corev1.ContainerStatus) {
		pod, err := core.Pods(namespace).Create(ctx, &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{corev1.LastAppliedConfigAnnotation: canary}},
			Spec: corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{Name: "app", Image: "app",
				Args: []string{"--db-password", canary, "--token=" + canary, "--verbose"}, Env: []corev1.EnvVar{{Name: "DATABASE", Value: canary}}}}}}, create)
		noError(t, err)
		status.Name = "app"
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{status}
		_, err = core.Pods(namespace).UpdateStatus(ctx, pod, metav1.UpdateOptions{})
		noError(t, err)
	}
	for i := range fillers {
		addPod("default", fmt.Sprint("filler-", i), "node-b", corev1.ContainerStatus{Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}})
	}
	addPod("kube-system", "crashing", "node-a", corev1.ContainerStatus{
		State:                corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}},
		LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}})
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
