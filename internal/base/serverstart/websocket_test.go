package serverstart

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport/websocket"
)

// The test uses client-go's real WebSocket transport, because the type of its error can change with client-go's version.
func TestRefusedWebSocket(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"apiVersion":"v1","kind":"Status","code":403}`)
	}))
	defer server.Close()
	var guard Guard
	transport, holder, err := websocket.RoundTripperFor(&rest.Config{Host: server.URL, WrapTransport: guard.Wrap})
	if err != nil {
		t.Fatal(err)
	}
	connect := func() error {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
		_, err := websocket.Negotiate(transport, holder, request)
		return err
	}
	// The second refusal shows that the first did not count as an outage.
	for range 2 {
		err = connect()
		if err == nil || errors.Is(err, errStarting) {
			t.Errorf("without an outage: got %v, want the refusal", err)
		}
	}
	guard.recordOutage()
	err = connect()
	if !errors.Is(err, errStarting) {
		t.Errorf("after an outage: got %v, want %v", err, errStarting)
	}
}
