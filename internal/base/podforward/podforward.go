// Package podforward connects to a port of a pod through pods/portforward, with whichever protocol reaches the API server.
package podforward

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	//lint:ignore SA1019 client-go returns the connections of this package, but the errors of k8s.io/streaming.
	"k8s.io/apimachinery/pkg/util/httpstream"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	streaming "k8s.io/streaming/pkg/httpstream"
)

// Dial opens a tunnel for one connection, through the URL of a pod's subresource portforward.
// Closing the stream ends only its sending direction. The tunnel outlives ctx.
func Dial(ctx context.Context, config *rest.Config, endpoint *url.URL, port int) (stream io.ReadWriteCloser, tunnel io.Closer, err error) {
	opened, err := Open(ctx, config, endpoint)
	if err != nil {
		return nil, nil, err
	}
	stream, err = opened.Connect(ctx, port)
	return stream, opened, err
}

// Tunnel leads to a pod, and carries one connection.
type Tunnel struct{ httpstream.Connection }

// Open opens a Tunnel, which outlives ctx. If a server has refused it, the error has that server's status.
func Open(ctx context.Context, config *rest.Config, endpoint *url.URL) (*Tunnel, error) {
	return await(ctx, func() (*Tunnel, error) { return open(config, endpoint) })
}

// Answered reports whether an error of Open is a server's response, and not a failure of the network.
func Answered(err error) bool {
	_, hasStatus := errors.AsType[*apierrors.StatusError](err)
	return hasStatus
}

// Connect connects the tunnel to a port of its pod. After an error, the tunnel is closed.
func (t *Tunnel) Connect(ctx context.Context, port int) (io.ReadWriteCloser, error) {
	stream, err := await(ctx, func() (io.ReadWriteCloser, error) { return t.connect(port) })
	if err != nil {
		go t.Close() // This blocks if the network has stopped.
	}
	return stream, err
}

// await exists because client-go waits for a response without regard to any context, and a broken node may never send one.
func await[T io.Closer](ctx context.Context, open func() (T, error)) (none T, _ error) {
	type result struct {
		opened T
		err    error
	}
	results := make(chan result)
	go func() {
		opened, err := open()
		select {
		case results <- result{opened, err}:
		case <-ctx.Done():
			if err == nil {
				_ = opened.Close()
			}
		}
	}()
	select {
	case r := <-results:
		return r.opened, r.err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// open tries a WebSocket, which needs the verb get, and then SPDY, which needs only create.
func open(config *rest.Config, endpoint *url.URL) (*Tunnel, error) {
	webSocket, err := portforward.NewSPDYOverWebsocketDialer(endpoint, config)
	if err != nil {
		return nil, err
	}
	connection, _, webSocketErr := webSocket.Dial(portforward.PortForwardProtocolV1Name)
	if webSocketErr == nil {
		return &Tunnel{connection}, nil
	}
	transport, upgrader, err := spdy.RoundTripperFor(config)
	if err != nil {
		return nil, err
	}
	recorder := &statusRecorder{Upgrader: upgrader}
	dialer := spdy.NewDialer(recorder, &http.Client{Transport: transport}, http.MethodPost, endpoint)
	connection, _, err = dialer.Dial(portforward.PortForwardProtocolV1Name)
	if err == nil {
		return &Tunnel{connection}, nil
	}
	err = fmt.Errorf("with SPDY: %w; with a WebSocket: %w", err, webSocketErr)
	code := recorder.code
	if code <= http.StatusBadRequest { // A proxy may have dropped or refused SPDY, and let the WebSocket through.
		code = cmp.Or(webSocketStatus(webSocketErr), code)
	}
	if code == 0 {
		return nil, err
	}
	return nil, &apierrors.StatusError{ErrStatus: metav1.Status{Code: code, Message: err.Error()}}
}

// statusRecorder keeps the status of a response, which client-go reports only as text.
type statusRecorder struct {
	spdy.Upgrader
	code int32
}

func (r *statusRecorder) NewConnection(response *http.Response) (httpstream.Connection, error) {
	r.code = int32(response.StatusCode)
	return r.Upgrader.NewConnection(response)
}

// webSocketStatus is zero unless the API server itself has refused a WebSocket.
func webSocketStatus(err error) int32 {
	var refusal *streaming.UpgradeFailureError
	var status *apierrors.StatusError
	if errors.As(err, &refusal) && errors.As(refusal.Cause, &status) {
		return status.ErrStatus.Code
	}
	return 0
}

func (t *Tunnel) connect(port int) (stream io.ReadWriteCloser, err error) {
	for _, kind := range []string{corev1.StreamTypeError, corev1.StreamTypeData} {
		header := http.Header{}
		header.Set(corev1.StreamType, kind)
		header.Set(corev1.PortHeader, strconv.Itoa(port))
		header.Set(corev1.PortForwardRequestIDHeader, "0")
		stream, err = t.CreateStream(header)
		if err != nil {
			return nil, err
		}
		if kind == corev1.StreamTypeError {
			go io.Copy(io.Discard, stream) // an unread stream blocks the tunnel
		}
	}
	return stream, nil
}
