package imageload

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/gorilla/websocket"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	clientapi "k8s.io/client-go/tools/clientcmd/api"
)

// world is an API server whose exec runs commands on this machine, with a simulated ctr.
type world struct {
	t          *testing.T
	dir        string
	kubeconfig []byte

	nodes []corev1.Node
	// status is that of each new pod. Only a Running one accepts an exec.
	status corev1.PodStatus
	// full nodes refuse a pod that requests CPU.
	full bool
	// onExec may end an exec without a result.
	onExec func(stdin bool) (proceed bool)
	// noWebSockets is a proxy that refuses them. The answer to SPDY is then "SPDY was tried".
	noWebSockets bool

	mu      sync.Mutex
	pods    map[string]*corev1.Pod
	created []*corev1.Pod
	output  strings.Builder
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(err error) { must(0, err) }

// newWorld has the nodes n0, n1 and so on.
func newWorld(t *testing.T, architectures ...string) *world {
	w := &world{t: t, dir: t.TempDir(), pods: map[string]*corev1.Pod{}, status: corev1.PodStatus{Phase: corev1.PodRunning}}
	check(os.Symlink(must(os.Executable()), filepath.Join(w.dir, "ctr")))
	check(os.Symlink(must(os.Executable()), filepath.Join(w.dir, "cat")))
	for i, arch := range architectures {
		w.nodes = append(w.nodes, corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("n", i)}, Status: corev1.NodeStatus{
			NodeInfo: corev1.NodeSystemInfo{OperatingSystem: "linux", Architecture: arch, ContainerRuntimeVersion: "containerd://2.4.2"},
			Images:   []corev1.ContainerImage{{Names: []string{"registry.k8s.io/pause@sha256:0", "registry.k8s.io/pause:3.10"}}},
		}})
	}
	const pods = "/api/v1/namespaces/kube-system/pods"
	mux := http.NewServeMux()
	handle := func(pattern string, answer func(*http.Request) runtime.Object) {
		mux.HandleFunc(pattern, func(out http.ResponseWriter, r *http.Request) {
			w.mu.Lock()
			defer w.mu.Unlock()
			out.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(out).Encode(answer(r))
		})
	}
	handle("GET /api/v1/nodes", func(*http.Request) runtime.Object { return &corev1.NodeList{Items: w.nodes} })
	handle("GET "+pods, func(*http.Request) runtime.Object {
		pod := func(image string, phase corev1.PodPhase) corev1.Pod {
			return corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Image: image}}}, Status: corev1.PodStatus{Phase: phase}}
		}
		return &corev1.PodList{Items: []corev1.Pod{pod("still-pulling", corev1.PodPending), pod("kube-proxy", corev1.PodRunning)}}
	})
	handle("GET "+pods+"/{name}", func(r *http.Request) runtime.Object { return w.pods[r.PathValue("name")] })
	handle("POST "+pods, func(r *http.Request) runtime.Object {
		pod := &corev1.Pod{}
		check(runtime.DecodeInto(scheme.Codecs.UniversalDeserializer(), must(io.ReadAll(r.Body)), pod))
		pod.Name = fmt.Sprint(pod.GenerateName, len(w.created))
		pending := pod.DeepCopy()
		pod.Status, w.pods[pod.Name], w.created = w.status, pod, append(w.created, pod)
		if w.full && !pod.Spec.Containers[0].Resources.Requests.Cpu().IsZero() {
			pod.Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "OutOfcpu", Message: "Pod was rejected: Node didn't have enough resource: cpu"}
		}
		return pending
	})
	handle("DELETE "+pods, func(r *http.Request) runtime.Object {
		key, value, _ := strings.Cut(r.FormValue("labelSelector"), "=")
		for name, pod := range w.pods {
			if pod.Labels[key] == value {
				delete(w.pods, name)
			}
		}
		return &corev1.PodList{}
	})
	mux.HandleFunc("GET "+pods+"/{name}/exec", w.exec)
	mux.HandleFunc("POST "+pods+"/{name}/exec", func(out http.ResponseWriter, _ *http.Request) {
		http.Error(out, "SPDY was tried", http.StatusInternalServerError)
	})
	server := httptest.NewUnstartedServer(mux)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(func() {
		server.Close()
		if len(w.pods) > 0 {
			t.Errorf("%d helper pods remain", len(w.pods))
		}
	})
	w.kubeconfig = must(clientcmd.Write(clientapi.Config{
		Clusters:  map[string]*clientapi.Cluster{"c": {Server: server.URL, CertificateAuthorityData: certificateOf(server)}},
		AuthInfos: map[string]*clientapi.AuthInfo{"c": {Token: "token"}},
		Contexts:  map[string]*clientapi.Context{"c": {Cluster: "c", AuthInfo: "c"}}, CurrentContext: "c",
	}))
	return w
}

func certificateOf(server *httptest.Server) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
}

// exec speaks v5.channel.k8s.io, whose channels are stdin, stdout, stderr and the result.
// As with containerd's internal/cri/io/exec_io.go, no result arrives if the command leaves input that fills its pipe.
func (w *world) exec(out http.ResponseWriter, r *http.Request) {
	w.mu.Lock()
	pod := w.pods[r.PathValue("name")]
	w.mu.Unlock()
	if w.noWebSockets {
		http.Error(out, "no upgrade", http.StatusBadRequest)
		return
	}
	if pod == nil || pod.Status.Phase != corev1.PodRunning {
		http.Error(out, "container not found", http.StatusInternalServerError)
		return
	}
	conn, err := (&websocket.Upgrader{Subprotocols: []string{"v5.channel.k8s.io"}}).Upgrade(out, r, nil)
	if err != nil {
		return
	}
	defer conn.Close()
	args := r.URL.Query()["command"]
	command := exec.Command(filepath.Base(args[0]), args[1:]...) // this machine may have bash elsewhere
	for _, variable := range pod.Spec.Containers[0].Env {
		command.Env = append(command.Env, variable.Name+"="+variable.Value)
	}
	command.Env = append(command.Env, "PATH="+w.dir, "POD="+pod.Name, "NODE_DIR="+w.node(pod.Spec.NodeName))
	stdin, ended := must(command.StdinPipe()), make(chan struct{})
	unread := make(chan bool, 1)
	go func() {
		var stuck bool
		defer close(ended)
		defer close(unread)
		defer stdin.Close()
		for buffer := make([]byte, 64<<10); ; {
			_, message, err := conn.NextReader()
			if err != nil {
				return
			}
			if _, _ = message.Read(buffer[:1]); buffer[0] == 255 {
				stdin.Close()
				unread <- stuck
				continue
			}
			_, err = io.CopyBuffer(struct{ io.Writer }{stdin}, message, buffer)
			stuck = stuck || err != nil
		}
	}()
	if w.onExec == nil || w.onExec(r.FormValue("stdin") == "true") {
		var stdout, stderr strings.Builder
		command.Stdout, command.Stderr = &stdout, &stderr
		result := `{"status":"Success"}`
		if command.Run() != nil {
			result = `{"status":"Failure","reason":"NonZeroExitCode","details":{"causes":[{"reason":"ExitCode","message":"1"}]}}`
		}
		streams := []string{stdout.String(), stderr.String(), result}
		if r.FormValue("stdin") == "true" && <-unread {
			streams = streams[:2]
		}
		for i, text := range streams {
			_ = conn.WriteMessage(websocket.BinaryMessage, append([]byte{byte(i + 1)}, text...))
		}
	}
	_ = conn.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""))
	<-ended
}

func (w *world) node(name string) string { return filepath.Join(w.dir, name) }

func (w *world) reporter() Reporter {
	return Reporter{Printf: func(format string, args ...any) {
		w.mu.Lock()
		defer w.mu.Unlock()
		fmt.Fprintf(&w.output, format+"\n", args...)
	}}
}

func (w *world) load(sources Sources, nodes ...string) error {
	w.output.Reset()
	for _, n := range w.nodes {
		check(os.RemoveAll(filepath.Join(w.node(n.Name), "received")))
	}
	images, err := Open(w.t.Context(), sources, w.reporter())
	if err != nil {
		return err
	}
	defer images.Close()
	return images.Load(w.t.Context(), w.kubeconfig, nil, nodes, w.reporter())
}

func (w *world) mustLoad(args ...string) {
	w.t.Helper()
	if err := w.load(Sources{Args: args}); err != nil {
		w.t.Fatal(err)
	}
}

// wantImage checks the image's ID, which is the digest of its configuration.
func (w *world) wantImage(node, name string, want v1.Image) {
	w.t.Helper()
	if id, _ := os.ReadFile(filepath.Join(w.node(node), "images", url.PathEscape(name))); string(id) != must(want.ConfigName()).String() {
		w.t.Errorf("%s on node %s is %q, want %s; the node has %q", name, node, id, must(want.ConfigName()), keys(w.node(node), "images"))
	}
}

// received says for each layer of an image whether the last load sent it to a node.
func (w *world) received(node string, image v1.Image) (sent []bool) {
	got := keys(w.node(node), "received")
	for _, layer := range must(image.Layers()) {
		sent = append(sent, slices.Contains(got, must(layer.Digest()).String()) || slices.Contains(got, must(layer.DiffID()).String()))
	}
	return sent
}

func wantError(t *testing.T, err error, pattern string) {
	t.Helper()
	if err == nil || !regexp.MustCompile(pattern).MatchString(err.Error()) {
		t.Errorf("got the error %v, want %s", err, pattern)
	}
}
