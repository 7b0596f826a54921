// Package serverstart keeps clients from believing the refusals of an API server that is starting.
//
// An API server answers before it has read the RBAC objects and its admission plugins are ready. Until then it
// refuses permitted requests, with the same status as it does those that are not permitted.
package serverstart

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"k8s.io/client-go/rest"
)

// Window is how long after an outage the API server may still be starting.
const Window = 15 * time.Second

// RetryRefusals makes the clients of config repeat a request that gets 401 or 403 soon after any of them has failed
// to reach the API server. A refusal that lasts is returned after at most ten seconds.
func RetryRefusals(config *rest.Config) {
	last := &outage{}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return transport{next: next, last: last} })
}

// outage has the time of the last request that got no response.
type outage struct {
	mu sync.Mutex
	at time.Time
}

func (o *outage) record() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.at = time.Now()
}

func (o *outage) recent() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return time.Since(o.at) < Window
}

type transport struct {
	next http.RoundTripper
	last *outage
}

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil {
		if !errors.Is(request.Context().Err(), context.Canceled) {
			t.last.record()
		}
		return nil, err
	}
	refused := response.StatusCode == http.StatusForbidden || response.StatusCode == http.StatusUnauthorized
	if refused && t.last.recent() {
		// client-go repeats such a request ten times. Then it returns the Status in the body, which is the refusal.
		response.StatusCode = http.StatusServiceUnavailable
		response.Header.Set("Retry-After", "1")
	}
	return response, nil
}

// WrappedRoundTripper lets client-go find the transport whose idle connections it closes.
func (t transport) WrappedRoundTripper() http.RoundTripper { return t.next }
