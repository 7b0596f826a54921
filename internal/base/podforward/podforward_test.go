package podforward

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// echoPort answers a forwarded connection with what it receives.
func echoPort(stream httpstream.Stream, replied <-chan struct{}) error {
	if stream.Headers().Get(corev1.StreamType) == corev1.StreamTypeData {
		go func() {
			<-replied
			_, _ = io.Copy(stream, stream)
			_ = stream.Close()
		}()
	}
	return nil
}

func serveSPDY(w http.ResponseWriter, r *http.Request) {
	if _, err := httpstream.Handshake(r, w, []string{portforward.PortForwardProtocolV1Name}); err != nil {
		return
	}
	if connection := spdy.NewResponseUpgrader().UpgradeResponse(w, r, echoPort); connection != nil {
		<-connection.CloseChan()
	}
}

func serveWebSocket(w http.ResponseWriter, r *http.Request) {
	upgrader := websocket.Upgrader{Subprotocols: []string{"SPDY/3.1+portforward.k8s.io"}}
	socket, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return
	}
	defer socket.Close()
	if connection, err := spdy.NewServerConnection(portforward.NewTunnelingConnection("server", socket), echoPort); err == nil {
		<-connection.CloseChan()
	}
}

func TestPortForwardUsesTheProtocolThatPasses(t *testing.T) {
	proxyRefuses := func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "unsupported upgrade", http.StatusBadRequest)
	}
	proxyCloses := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	// The API server authorizes a WebSocket, which begins with a GET, as the verb get.
	forbidden := func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"apiVersion":"v1","kind":"Status","code":403,"message":"cannot get resource pods/portforward"}`)
	}
	for name, tt := range map[string]struct {
		webSocket, spdy http.HandlerFunc
		errors          []string
	}{
		"a proxy passes only WebSockets":  {webSocket: serveWebSocket, spdy: proxyRefuses},
		"a proxy drops WebSockets":        {webSocket: proxyCloses, spdy: serveSPDY},
		"the user has only verb create":   {webSocket: forbidden, spdy: serveSPDY},
		"both causes of a failure appear": {forbidden, proxyRefuses, []string{"cannot get resource pods/portforward", "unsupported upgrade"}},
	} {
		t.Run(name, func(t *testing.T) {
			routes := http.NewServeMux()
			routes.Handle("GET /portforward", tt.webSocket)
			routes.Handle("POST /portforward", tt.spdy)
			server := httptest.NewServer(routes)
			defer server.Close()
			endpoint := &url.URL{Scheme: "http", Host: server.Listener.Addr().String(), Path: "/portforward"}
			stream, tunnel, err := Dial(t.Context(), &rest.Config{Host: server.URL}, endpoint, 6443)
			for _, want := range tt.errors {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want %q", err, want)
				}
			}
			if tt.errors != nil {
				if !apierrors.IsForbidden(err) {
					t.Errorf("got %v, want the status with which the API server has refused the WebSocket", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer tunnel.Close()
			fmt.Fprint(stream, "ping")
			_ = stream.Close() // closes only this direction
			if got, err := io.ReadAll(stream); string(got) != "ping" {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
}
