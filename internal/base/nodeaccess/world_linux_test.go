//go:build integration

package nodeaccess

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// nodeAddress is not localhost, which is all that containerd dials.
const nodeAddress = "127.0.0.2"

// world simulates an API server with one node, after containerd's exec and port forwarding.
// A pod is a directory, and its programs run on this machine with an nsenter that enters nothing.
type world struct {
	*Cluster
	node     Node
	bin, dir string
	// away refuses each exec.
	away atomic.Bool

	mu      sync.Mutex
	created int
	// pods maps a name to its label.
	pods    map[string]string
	execs   []*websocket.Conn
	notices []string
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := &world{bin: t.TempDir(), dir: must(filepath.EvalSymlinks(t.TempDir())), pods: map[string]string{}, node: Node{Name: "n", address: nodeAddress, pause: "pause"}}
	must(0, os.Symlink(must(filepath.Abs("testdata/nsenter")), filepath.Join(w.bin, "nsenter")))
	const pods = "/api/v1/namespaces/kube-system/pods"
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/nodes", func(out http.ResponseWriter, _ *http.Request) {
		out.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(out, `{"items":[{"metadata":{"name":"n"},"status":{"images":[{"names":["k/pause:1"]}],
			"nodeInfo":{"operatingSystem":"linux","architecture":%q,"containerRuntimeVersion":"containerd://2"}}}]}`, runtime.GOARCH)
	})
	mux.HandleFunc("POST "+pods, func(out http.ResponseWriter, r *http.Request) {
		var pod corev1.Pod
		must(0, json.NewDecoder(r.Body).Decode(&pod))
		w.mu.Lock()
		defer w.mu.Unlock()
		w.created++
		pod.Name, pod.Status.Phase = fmt.Sprint(pod.GenerateName, w.created), corev1.PodRunning
		for key, value := range pod.Labels {
			w.pods[pod.Name] = key + "=" + value
		}
		must(0, os.Mkdir(filepath.Join(w.dir, pod.Name), 0o700))
		out.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(out).Encode(pod)
	})
	mux.HandleFunc("DELETE "+pods, func(_ http.ResponseWriter, r *http.Request) { w.delete(r.FormValue("labelSelector")) })
	ofPod := func(pattern string, handler http.HandlerFunc) {
		mux.HandleFunc(pattern, func(out http.ResponseWriter, r *http.Request) {
			w.mu.Lock()
			_, exists := w.pods[r.PathValue("name")]
			w.mu.Unlock()
			if !exists {
				http.NotFound(out, r)
				return
			}
			handler(out, r)
		})
	}
	ofPod("GET "+pods+"/{name}", func(out http.ResponseWriter, _ *http.Request) {
		out.Header().Set("Content-Type", "application/json")
		fmt.Fprint(out, `{"status":{"phase":"Running"}}`)
	})
	ofPod("GET "+pods+"/{name}/exec", w.exec)
	ofPod("POST "+pods+"/{name}/portforward", portForward)
	server := httptest.NewServer(mux)
	t.Cleanup(func() {
		if w.delete("") > 0 {
			t.Error("a helper pod remains")
		}
		server.Close()
	})
	w.Cluster = must(New(&rest.Config{Host: server.URL}))
	w.Notify = func(text string) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.notices = append(w.notices, text)
	}
	return w
}

// delete kills the processes that work in the directories of the selected pods, or of all.
func (w *world) delete(selector string) (deleted int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, label := range w.pods {
		if selector != "" && label != selector {
			continue
		}
		delete(w.pods, name)
		deleted++
		for _, cwd := range must(filepath.Glob("/proc/[0-9]*/cwd")) {
			if dir, _ := os.Readlink(cwd); dir == filepath.Join(w.dir, name) {
				_ = syscall.Kill(must(strconv.Atoi(filepath.Base(filepath.Dir(cwd)))), syscall.SIGKILL)
			}
		}
	}
	return deleted
}

// cut ends each exec without a status. As after a restart of containerd, its input stays open and its output is not read.
func (w *world) cut() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, conn := range w.execs {
		_ = conn.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""), time.Now().Add(time.Minute))
		_ = conn.Close()
	}
	w.execs = nil
}

// exec speaks v5.channel.k8s.io, whose channels are stdin, stdout, stderr and the result.
func (w *world) exec(out http.ResponseWriter, r *http.Request) {
	if w.away.Load() {
		http.Error(out, "error dialing backend", http.StatusInternalServerError)
		return
	}
	conn, err := (&websocket.Upgrader{Subprotocols: []string{"v5.channel.k8s.io"}}).Upgrade(out, r, nil)
	if err != nil {
		return
	}
	defer conn.Close()
	w.mu.Lock()
	w.execs = append(w.execs, conn)
	w.mu.Unlock()
	args := r.URL.Query()["command"]
	command := exec.Command("env", append([]string{filepath.Base(args[0])}, args[1:]...)...)
	command.Dir, command.Env = filepath.Join(w.dir, r.PathValue("name")), []string{"PATH=" + w.bin + ":" + os.Getenv("PATH")}
	// As with containerd's internal/cri/io/exec_io.go, the pipe stays open after the command has ended,
	// and the result waits for the last write to it.
	input, stdin, err := os.Pipe()
	must(0, err)
	defer input.Close()
	defer stdin.Close()
	command.Stdin = input
	stdout, stderr, feeding := must(command.StdoutPipe()), must(command.StderrPipe()), make(chan struct{}, 1)
	if r.FormValue("stdin") != "true" {
		stdin.Close()
	}
	if command.Start() != nil {
		return
	}
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		for {
			_, message, err := conn.ReadMessage()
			switch {
			case err != nil:
				return
			case message[0] == 255:
				stdin.Close()
			default:
				feeding <- struct{}{}
				_, _ = stdin.Write(message[1:])
				<-feeding
			}
		}
	}()
	var writing sync.Mutex
	send := func(channel byte, data []byte) error {
		writing.Lock()
		defer writing.Unlock()
		return conn.WriteMessage(websocket.BinaryMessage, append([]byte{channel}, data...))
	}
	var copies sync.WaitGroup
	for i, from := range []io.Reader{stdout, stderr} {
		copies.Go(func() {
			for data := make([]byte, 32<<10); ; {
				if n, err := from.Read(data); err != nil || send(byte(i+1), data[:n]) != nil {
					return
				}
			}
		})
	}
	copies.Wait()
	result := `{"status":"Success"}`
	if command.Wait() != nil {
		result = fmt.Sprintf(`{"status":"Failure","reason":"NonZeroExitCode","details":{"causes":[{"reason":"ExitCode","message":"%d"}]}}`, uint8(command.ProcessState.ExitCode()))
	}
	select {
	case feeding <- struct{}{}:
		_ = send(3, []byte(result))
		stdin.Close()
		<-feeding
	case <-time.After(10 * time.Second):
		stdin.Close()
	}
	_ = conn.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""), time.Now().Add(time.Minute))
	<-closed
}

// portForward dials localhost, passes on no half-close, and gives the second direction one second.
func portForward(out http.ResponseWriter, r *http.Request) {
	if _, err := httpstream.Handshake(r, out, []string{"portforward.k8s.io"}); err != nil {
		return
	}
	tunnel := spdy.NewResponseUpgrader().UpgradeResponse(out, r, func(stream httpstream.Stream, replied <-chan struct{}) error {
		if stream.Headers().Get(corev1.StreamType) != corev1.StreamTypeData {
			return nil
		}
		go func() {
			<-replied
			defer stream.Close()
			conn, err := net.Dial("tcp4", "127.0.0.1:"+stream.Headers().Get(corev1.PortHeader))
			if err != nil {
				return
			}
			defer conn.Close()
			ended := make(chan struct{}, 2)
			go func() { _, _ = io.Copy(stream, conn); ended <- struct{}{} }()
			go func() { _, _ = io.Copy(conn, stream); ended <- struct{}{} }()
			<-ended
			select {
			case <-ended:
			case <-time.After(time.Second):
			}
		}()
		return nil
	})
	if tunnel != nil {
		<-tunnel.CloseChan()
	}
}
