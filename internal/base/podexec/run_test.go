package podexec

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	osexec "os/exec"
	"testing"

	"github.com/gorilla/websocket"
	corev1 "k8s.io/api/core/v1"
	protocol "k8s.io/apimachinery/pkg/util/remotecommand"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/exec"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// runsHere runs the command, and sends its output but for the last lost bytes. If any are lost, so is its status.
func runsHere(lost int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if _, err := httpstream.Handshake(r, w, []string{protocol.StreamProtocolV4Name}); err != nil {
			return
		}
		args := r.URL.Query()["command"]
		out, err := osexec.Command(args[0], args[1:]...).Output()
		text := map[string]string{corev1.StreamTypeStdout: string(out[:max(0, len(out)-lost)]), corev1.StreamTypeError: succeeded}
		if err != nil {
			text[corev1.StreamTypeError] = failed
		}
		streams := make(chan httpstream.Stream, 3)
		conn := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(stream httpstream.Stream, replied <-chan struct{}) error {
			go func() { <-replied; streams <- stream }()
			return nil
		})
		if conn == nil {
			return
		}
		defer conn.Close()
		for range cap(streams) {
			stream := <-streams
			if kind := stream.Headers().Get(corev1.StreamType); lost == 0 || kind == corev1.StreamTypeStdout {
				fmt.Fprint(stream, text[kind])
				_ = stream.Close()
			}
		}
		if lost == 0 {
			<-conn.CloseChan()
		}
	}
}

func dropsWebSocket(w http.ResponseWriter, r *http.Request) {
	if conn, err := (&websocket.Upgrader{Subprotocols: []string{protocol.StreamProtocolV5Name}}).Upgrade(w, r, nil); err == nil {
		_ = conn.Close()
	}
}

func TestOnlyACompleteAnswerIsASuccess(t *testing.T) {
	for name, tt := range map[string]struct {
		webSocket, spdy http.HandlerFunc
		script, want    string
	}{
		"the output is unchanged":       {http.NotFound, runsHere(0), `printf '%s\n\0' "$0"`, "a 'word'\n\x00"},
		"a command exits early":         {http.NotFound, runsHere(0), "printf done; exit 0; false", "done"},
		"a command fails":               {http.NotFound, runsHere(0), "printf half; exit 3", "half, exit 3"},
		"SPDY closes before any output": {http.NotFound, runsHere(1000), "printf done", "cut"},
		"SPDY closes in the last byte":  {http.NotFound, runsHere(1), "printf done", "cut"},
		"a failure's status is lost":    {http.NotFound, runsHere(1), "printf half; exit 3", "cut"},
		"a WebSocket closes cleanly":    {viaWebSocket(""), http.NotFound, "", "cut"},
		"a WebSocket is dropped":        {dropsWebSocket, http.NotFound, "", "cut"},
	} {
		mux := http.NewServeMux()
		mux.Handle("GET /exec", tt.webSocket)
		mux.Handle("POST /exec", tt.spdy)
		server := httptest.NewServer(mux)
		endpoint := &url.URL{Scheme: "http", Host: server.Listener.Addr().String(), Path: "/exec"}
		out, err := Run(t.Context(), &rest.Config{Host: server.URL}, endpoint, Command{Args: []string{"sh", "-c", tt.script, "a 'word'"}})
		server.Close()
		got := out.Stdout
		switch exit, exited := errors.AsType[exec.CodeExitError](err); {
		case errors.Is(err, ErrCut):
			got += "cut"
		case exited:
			got += fmt.Sprint(", exit ", exit.Code)
		case err != nil:
			got += err.Error()
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
