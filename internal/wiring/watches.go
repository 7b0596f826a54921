package wiring

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"sync"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// alwaysWatched captures the resources whose informers run for as long as the controller does.
var alwaysWatched = regexp.MustCompile(`/(?:apis/(?:guestcluster\.opdev\.io|tekton\.dev)/.*/([a-z]+)|api/v1/(namespaces|nodes|resourcequotas))$`)

type watchesKey struct{}

// watches counts the open watches of each resource. A cache without one is stale, and so is every other gauge.
type watches struct {
	mu   sync.Mutex
	open map[string]int64
}

func (w *watches) add(resource string, n int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open[resource] += n
}

// observe registers the gauge until ctx ends.
func (w *watches) observe(ctx context.Context) error {
	meter := otel.Meter("opdev.io/guestcluster")
	gauge, err := meter.Int64ObservableGauge("guestcluster.open.watches",
		metric.WithDescription("Open watches that keep the controller's cache of a resource current."))
	if err != nil {
		return err
	}
	registration, err := meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		for resource, n := range w.open {
			o.ObserveInt64(gauge, n, metric.WithAttributes(attribute.String("resource", resource)))
		}
		return nil
	}, gauge)
	if err == nil {
		context.AfterFunc(ctx, func() { _ = registration.Unregister() })
	}
	return err
}

func (w *watches) wrap(next http.RoundTripper) http.RoundTripper { return countingTransport{w, next} }

type countingTransport struct {
	*watches
	next http.RoundTripper
}

// WrappedRoundTripper lets client-go close idle connections.
func (t countingTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t countingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Query().Get("watch") != "true" {
		return t.next.RoundTrip(request)
	}
	response, err := t.next.RoundTrip(request)
	found := alwaysWatched.FindStringSubmatch(request.URL.Path)
	notInstalled := err == nil && response.StatusCode == http.StatusNotFound
	if found == nil || notInstalled {
		return response, err
	}
	resource := found[1] + found[2]
	if err != nil || response.StatusCode != http.StatusOK {
		t.add(resource, 0)
		return response, err
	}
	t.add(resource, 1)
	response.Body = watchBody{response.Body, sync.OnceFunc(func() { t.add(resource, -1) })}
	return response, nil
}

type watchBody struct {
	io.ReadCloser
	closed func()
}

func (b watchBody) Close() error {
	b.closed()
	return b.ReadCloser.Close()
}
