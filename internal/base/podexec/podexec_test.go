package podexec

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	protocol "k8s.io/apimachinery/pkg/util/remotecommand"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

const (
	succeeded = `{"status":"Success"}`
	failed    = `{"status":"Failure","reason":"NonZeroExitCode","details":{"causes":[{"reason":"ExitCode","message":"3"}]}}`
)

// viaWebSocket prints "WebSocket". Each message begins with its channel: 1 is stdout and 3 the result.
func viaWebSocket(result string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		conn, err := (&websocket.Upgrader{Subprotocols: []string{protocol.StreamProtocolV5Name}}).Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer conn.Close()
		_ = conn.WriteMessage(websocket.BinaryMessage, []byte("\x01WebSocket"))
		_ = conn.WriteMessage(websocket.BinaryMessage, []byte("\x03"+result))
		_ = conn.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""))
	}
}

// viaSPDY prints "SPDY".
func viaSPDY(result string) http.HandlerFunc {
	text := map[string]string{corev1.StreamTypeStdout: "SPDY", corev1.StreamTypeError: result}
	return func(w http.ResponseWriter, r *http.Request) {
		if _, err := httpstream.Handshake(r, w, []string{protocol.StreamProtocolV4Name}); err != nil {
			return
		}
		conn := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(stream httpstream.Stream, replied <-chan struct{}) error {
			go func() {
				<-replied
				fmt.Fprint(stream, text[stream.Headers().Get(corev1.StreamType)])
				_ = stream.Close()
			}()
			return nil
		})
		if conn != nil {
			<-conn.CloseChan()
		}
	}
}

func TestStreamUsesTheProtocolThatPasses(t *testing.T) {
	refused := func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "no upgrade", http.StatusBadRequest) }
	forbidden := func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","code":403,"message":"forbidden"}`)
	}
	for name, tt := range map[string]struct {
		webSocket, spdy http.HandlerFunc
		want            string
	}{
		"both work":                        {viaWebSocket(succeeded), viaSPDY(succeeded), "WebSocket"},
		"a failed command is not repeated": {viaWebSocket(failed), viaSPDY(succeeded), "WebSocket, exit 3"},
		"a proxy refuses WebSockets":       {refused, viaSPDY(succeeded), "SPDY"},
		"the user has only verb create":    {forbidden, viaSPDY(succeeded), "SPDY"},
		"and the command fails":            {forbidden, viaSPDY(failed), "SPDY, exit 3"},
		"the user has neither verb":        {forbidden, forbidden, "Forbidden"},
		"a proxy refuses both":             {refused, refused, "unable to upgrade connection: no upgrade"},
	} {
		mux := http.NewServeMux()
		mux.Handle("GET /exec", tt.webSocket)
		mux.Handle("POST /exec", tt.spdy)
		server := httptest.NewServer(mux)
		var got strings.Builder
		request := &url.URL{Scheme: "http", Host: server.Listener.Addr().String(), Path: "/exec"}
		err := stream(t.Context(), &rest.Config{Host: server.URL}, request, remotecommand.StreamOptions{Stdout: &got})
		server.Close()
		switch exit, exited := errors.AsType[exec.CodeExitError](err); {
		case apierrors.IsForbidden(err):
			got.WriteString("Forbidden")
		case exited:
			fmt.Fprint(&got, ", exit ", exit.Code)
		case err != nil:
			got.WriteString(strings.TrimSpace(err.Error()))
		}
		if got.String() != tt.want {
			t.Errorf("%s: got %q, want %q", name, &got, tt.want)
		}
	}
}
