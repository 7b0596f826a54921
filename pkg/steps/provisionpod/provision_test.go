package provisionpod

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/podexec"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/formcluster"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	bootedConsole = "[\x1b[0;32m  OK  \x1b[0m] Reached target \x1b[0;1;39mmulti-user.target\x1b[0m - Multi-User System.\r\n"
	storageClass  = "\napiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: standard}\n"

	cutAbruptly = -1
	// cutCleanly ends the streams without a status, which is how every cut of SPDY looks.
	cutCleanly = -2
)

// management simulates the pods a and b of a management cluster.
type management struct {
	mu      sync.Mutex
	job     *podjob.Job
	pods    map[string]*corev1.Pod
	console string
	// exec returns a command's output and exit code. The codes cutAbruptly and cutCleanly end the connection instead.
	exec   func(pod, input string) (string, int)
	inputs map[string]string
	denied string
	// webhookDown fails each exec.
	webhookDown bool
	// log is the step's.
	log strings.Builder
}

func newManagement() *management {
	m := &management{
		job:  podjob.New(&v1alpha1.ClusterTemplate{Pod: &v1alpha1.PodTemplate{Image: "node", Workers: 1}}),
		pods: map[string]*corev1.Pod{}, inputs: map[string]string{}, console: bootedConsole, exec: reports("v1.36.4", "10.96.0.10"),
	}
	m.job.Pods, m.job.Manifests = []string{"a", "b"}, map[string]string{"own.yaml": "{apiVersion: v1, kind: Namespace, metadata: {name: ci}}"}
	for i, name := range m.job.Pods {
		m.pods[name] = &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: name, UID: "pod-uid", OwnerReferences: []metav1.OwnerReference{{UID: "uid"}}},
			Spec:       corev1.PodSpec{NodeName: "machine"},
			Status: corev1.PodStatus{
				PodIP: "fd00::1", PodIPs: []corev1.PodIP{{IP: "fd00::1"}, {IP: fmt.Sprint("10.244.0.", i+5)}},
				ContainerStatuses: []corev1.ContainerStatus{{Name: podjob.Container, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}},
			},
		}
	}
	return m
}

func reports(version, resolver string) func(string, string) (string, int) {
	return func(string, string) (string, int) { return version + "\x00" + resolver + "\x00" + storageClass, 0 }
}

func (m *management) end(reason string, code int32, message string) {
	m.pods["b"].Status.ContainerStatuses[0].State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: reason, ExitCode: code, Message: message}}
}

func (m *management) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name, subresource, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/api/v1/namespaces/ci/pods/"), "/")
	w.Header().Set("Content-Type", "application/json")
	switch {
	case m.pods[name] == nil:
		w.WriteHeader(http.StatusNotFound)
	case subresource == "":
		_ = json.NewEncoder(w).Encode(m.pods[name])
	case subresource == m.denied:
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","code":403,"message":"forbidden"}`)
	case subresource == "log":
		fmt.Fprint(w, m.console)
	case m.webhookDown:
		w.WriteHeader(http.StatusInternalServerError)
		fmt.Fprint(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","code":500,"message":"failed calling webhook"}`)
	default:
		m.serveExec(w, r, name)
	}
}

// serveExec speaks v5.channel.k8s.io: each message starts with its stream, and 255 closes one.
func (m *management) serveExec(w http.ResponseWriter, r *http.Request, pod string) {
	conn, err := (&websocket.Upgrader{Subprotocols: []string{"v5.channel.k8s.io"}}).Upgrade(w, r, nil)
	if err != nil {
		return
	}
	defer conn.Close()
	m.inputs[pod] = ""
	for {
		_, message, err := conn.ReadMessage()
		if err != nil || message[0] == 255 {
			break
		}
		m.inputs[pod] += string(message[1:])
	}
	out, code := m.exec(pod, m.inputs[pod])
	stream, status := "\x01", `{"status":"Success"}`
	switch code {
	case cutAbruptly:
		return
	case cutCleanly:
		status = ""
	case 0:
		out += podexec.EndMark
	default:
		stream, status = "\x02", fmt.Sprintf(`{"status":"Failure","reason":"NonZeroExitCode","details":{"causes":[{"reason":"ExitCode","message":"%d"}]}}`, code)
	}
	_ = conn.WriteMessage(websocket.BinaryMessage, []byte(stream+out))
	_ = conn.WriteMessage(websocket.BinaryMessage, []byte("\x03"+status))
	_ = conn.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""))
}

func (m *management) boot(t *testing.T, timeout time.Duration) (*formcluster.Booted, error) {
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	dir := t.TempDir()
	job, _ := json.Marshal(m.job)
	if err := errors.Join(os.WriteFile(filepath.Join(dir, podjob.Key), job, 0o600), os.WriteFile(filepath.Join(dir, "https-proxy"), []byte("http://proxy.test"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for n, f := range m.job.Files {
		if err := os.WriteFile(filepath.Join(dir, podjob.FileKey(n)), f.Data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	return boot(ctx, formcluster.Attempt{Namespace: "ci", InstanceUID: "uid", IdentityDir: dir, Config: &rest.Config{Host: server.URL}, Parallel: 2, Progress: lockedLog{m}}, &secretFilter{})
}

// lockedLog lets the nodes write to the step's log concurrently.
type lockedLog struct{ *management }

func (l lockedLog) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.log.Write(text)
}

func TestOnlyIPv6NameServersCauseAWarning(t *testing.T) {
	const (
		ipv6    = "fd00:10:96::a"
		field   = "{kind: KubeletConfiguration, resolvConf: /etc/pods.conf}"
		flagged = "{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: [{name: resolv-conf, value: /etc/pods.conf}]}}"
	)
	for name, tt := range map[string]struct{ servers, patches, node string }{
		"an IPv6 DNS Service":       {ipv6, "", "control-plane"},
		"also an IPv4 name server":  {ipv6 + "\n10.96.0.10", "", ""},
		"no name server":            {"", "", ""},
		"the template's resolvConf": {ipv6, field, ""},
		"a flag for one node":       {ipv6, flagged, "worker-1"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newManagement()
			m.exec, m.job.Template.KubeadmPatches = reports("v1.36.4", tt.servers), tt.patches
			_, err := m.boot(t, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			want, count := "warning: node "+tt.node+" has only IPv6 name servers ("+ipv6+")", 1
			if tt.node == "" {
				want, count = "warning:", 0
			}
			if strings.Count(m.log.String(), want) != count {
				t.Errorf("want %q %d times in:\n%s", want, count, &m.log)
			}
		})
	}
}

func TestBootedNodes(t *testing.T) {
	m := newManagement()
	b, err := m.boot(t, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprintln(b.Cluster.Version, b.Nodes[0].Name, b.Nodes[0].Address, b.Nodes[1].Name, b.Nodes[1].Address, b.Manifests[0].Kind, b.Manifests[1].Name, b.Manifests[2].Kind, b.Egress.Proxy.HTTPSProxy)
	if want := "v1.36.4 control-plane 10.244.0.5 worker-1 10.244.0.6 StorageClass guestcluster-pod-template Namespace http://proxy.test\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !strings.Contains(m.inputs["a"], "inotify 2\n56") || !strings.Contains(m.inputs["b"], "inotify 1\n0") {
		t.Error("the first node of a machine must check inotify for all of them")
	}
}

func TestFailuresAreNamed(t *testing.T) {
	for want, tt := range map[string]struct {
		code   int
		change func(*management)
	}{
		"one pod for the control plane": {step.ExitUser, func(m *management) { m.job.Pods = nil }},
		"manifest own.yaml":             {step.ExitUser, func(m *management) { m.job.Manifests["own.yaml"] = "x" }},
		"node worker-1 (pod b): the pod cannot start, because node is not a node image for its machine: it has no /sbin/init": {step.ExitInfra, func(m *management) { m.end("Error", 78, "it has no /sbin/init\n") }},
		"code 255 on node machine: Freezing": {step.ExitInfra, func(m *management) { m.end("Error", 255, "\x1b[0;1;31mFreezing\x1b[0m\r\n") }},
		"the pod was deleted":                {step.ExitInfra, func(m *management) { delete(m.pods, "b") }},
		"Evicted: low on disk": {step.ExitInfra, func(m *management) {
			m.pods["b"].Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted", Message: "low on disk"}
		}},
		"failed calling webhook": {step.ExitInterrupted, func(m *management) { m.webhookDown = true }},
		"waits for init container mesh": {step.ExitTimeout, func(m *management) {
			m.pods["b"].Status = corev1.PodStatus{
				Conditions:            []corev1.PodCondition{{Type: corev1.PodInitialized, Status: corev1.ConditionFalse}},
				InitContainerStatuses: []corev1.ContainerStatus{{Name: "mesh", RestartCount: 1}},
			}
		}},
		"another owner":   {step.ExitUser, func(m *management) { m.pods["b"].OwnerReferences = nil }},
		"no IPv4 address": {step.ExitUser, func(m *management) { m.pods["b"].Status.PodIPs = nil }},
		"Insufficient memory": {step.ExitTimeout, func(m *management) {
			m.pods["b"].Status = corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "1 Insufficient memory"}}}
		}},
		"has not finished booting: INFO: starting init": {step.ExitTimeout, func(m *management) {
			m.console, m.exec = "INFO: starting init\r\n", func(string, string) (string, int) { return "an exec preceded systemd", 1 }
		}},
		"read the pod's log":                      {step.ExitUser, func(m *management) { m.denied = "log" }},
		"get and create on pods/exec":             {step.ExitUser, func(m *management) { m.denied = "exec" }},
		`"v1.32.0", which is not supported`:       {step.ExitUser, func(m *management) { m.exec = reports("v1.32.0", "") }},
		"/kind/version is empty":                  {step.ExitUser, func(m *management) { m.exec = reports("", "") }},
		"its DNS server; set another serviceCIDR": {step.ExitUser, func(m *management) { m.exec = reports("v1.36.4", "10.0.0.1\n198.19.0.10") }},
		"pod a; set another podCIDR":              {step.ExitUser, func(m *management) { m.job.Template.PodCIDR = "10.244.0.0/16" }},
		"name the image by its digest": {step.ExitUser, func(m *management) {
			m.exec = func(pod, input string) (string, int) { return reports("v1.36.4-"+pod, "")(pod, input) }
		}},
		"): too few inotify instances": {step.ExitUser, func(m *management) {
			m.exec = func(string, string) (string, int) { return "too few inotify instances", exitUnsuitable }
		}},
		"inspect: the pod was killed for lack of memory": {step.ExitInfra, func(m *management) {
			works := m.exec
			m.exec = func(pod, input string) (string, int) {
				if pod == "a" {
					return works(pod, input)
				}
				m.end("OOMKilled", 137, "")
				return "", exitKilled
			}
		}},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			m, timeout := newManagement(), 20*time.Second
			if tt.change(m); tt.code == step.ExitTimeout || m.webhookDown {
				timeout = 2 * time.Second
			}
			if _, err := m.boot(t, timeout); step.ExitCode(err) != tt.code || !strings.Contains(err.Error(), want) {
				t.Errorf("got exit code %d, %v", step.ExitCode(err), err)
			}
		})
	}
}

func TestOnlyACutConnectionRepeatsACommand(t *testing.T) {
	m := newManagement()
	b, err := m.boot(t, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	codes := []int{cutAbruptly, cutCleanly, 3, 0}
	m.exec = func(string, string) (_ string, code int) {
		code, codes = codes[0], codes[1:]
		return "refused", code
	}
	_, err = b.Nodes[0].Shell.Unit(t.Context(), "init", sshconn.Command{Name: "kubeadm init", Script: ":"})
	if exit, ok := errors.AsType[*sshconn.ExitError](err); !ok || *exit != (sshconn.ExitError{Name: "kubeadm init", Code: 3, Stderr: "refused"}) {
		t.Errorf("got %v", err)
	}
}
