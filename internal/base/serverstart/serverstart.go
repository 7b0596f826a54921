// Package serverstart keeps clients from believing the refusals of an API server that is starting.
//
// An API server answers before it has read the RBAC objects and its admission plugins are ready. Until then it
// refuses permitted requests, with the same status as it does those that are not permitted.
package serverstart

import (
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/streaming/pkg/httpstream"
)

// Window is how long after an outage the API server may still be starting.
const Window = 15 * time.Second

var errStarting = errors.New("the API server has refused the request just after an outage, and may still be starting")

// refusedEarly leaves out the API server's message, because callers recognize a refusal by its text too.
func refusedEarly(code int) error { return fmt.Errorf("%w (status %d)", errStarting, code) }

// Guard turns a 401 or 403 response into a transport error if the request was sent within Window of a failed
// connection. Callers then retry the request, as they did during the outage.
// The clients of one API server share one Guard.
type Guard struct {
	mu     sync.Mutex
	failed time.Time
}

// Wrap is the argument of rest.Config.Wrap.
func (g *Guard) Wrap(next http.RoundTripper) http.RoundTripper {
	return transport{guard: g, next: next}
}

func (g *Guard) recordOutage() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.failed = time.Now()
}

// distrusts reports whether a response with this status code may be that of a starting API server.
// It compares the time at which the request was sent, because a starting server can wait long for etcd before it answers.
func (g *Guard) distrusts(sent time.Time, code int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	refused := code == http.StatusForbidden || code == http.StatusUnauthorized
	return refused && sent.Sub(g.failed) < Window
}

type transport struct {
	guard *Guard
	next  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(request *http.Request) (*http.Response, error) {
	sent := time.Now()
	response, err := t.next.RoundTrip(request)
	// The transport of a WebSocket returns every response but an upgrade as an error.
	answer, notUpgraded := errors.AsType[*httpstream.UpgradeFailureError](err)
	switch {
	case err == nil && t.guard.distrusts(sent, response.StatusCode):
		_ = response.Body.Close()
		return nil, refusedEarly(response.StatusCode)
	case notUpgraded && t.guard.distrusts(sent, statusCode(answer.Cause)):
		return nil, refusedEarly(statusCode(answer.Cause))
	case notUpgraded, request.Context().Err() != nil:
		// The API server has answered, or the caller has given up. Neither is an outage.
	case err != nil:
		t.guard.recordOutage()
	}
	return response, err
}

// WrappedRoundTripper lets client-go close idle connections.
func (t transport) WrappedRoundTripper() http.RoundTripper { return t.next }

func statusCode(err error) int {
	status, found := errors.AsType[*apierrors.StatusError](err)
	if !found {
		return 0
	}
	return int(status.Status().Code)
}
