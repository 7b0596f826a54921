// Package podforward connects to a port of a pod through pods/portforward, with whichever protocol reaches the API server.
package podforward

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
)

// Dial opens a tunnel for one connection, through the URL of a pod's subresource portforward.
// Closing the stream ends only its sending direction. The tunnel outlives ctx.
func Dial(ctx context.Context, config *rest.Config, endpoint *url.URL, port int) (stream io.ReadWriteCloser, tunnel io.Closer, err error) {
	// The dialers wait for a response without regard to any context, and a broken node may never send one.
	type result struct {
		stream io.ReadWriteCloser
		tunnel io.Closer
		err    error
	}
	opened := make(chan result)
	go func() {
		stream, tunnel, err := open(config, endpoint, port)
		select {
		case opened <- result{stream, tunnel, err}:
		case <-ctx.Done():
			if err == nil {
				_ = tunnel.Close()
			}
		}
	}()
	select {
	case r := <-opened:
		return r.stream, r.tunnel, r.err
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
}

// open tries a WebSocket, which needs the verb get, and then SPDY, which needs only create.
func open(config *rest.Config, endpoint *url.URL, port int) (stream io.ReadWriteCloser, tunnel io.Closer, err error) {
	webSocket, webSocketErr := portforward.NewSPDYOverWebsocketDialer(endpoint, config)
	transport, upgrader, err := spdy.RoundTripperFor(config)
	if err := errors.Join(webSocketErr, err); err != nil {
		return nil, nil, err
	}
	dialer := portforward.NewFallbackDialer(webSocket, spdy.NewDialer(upgrader, &http.Client{Transport: transport}, http.MethodPost, endpoint), func(err error) bool {
		webSocketErr = err
		return true
	})
	connection, _, err := dialer.Dial(portforward.PortForwardProtocolV1Name)
	if err != nil {
		return nil, nil, fmt.Errorf("with SPDY: %w; with a WebSocket: %w", err, webSocketErr)
	}
	for _, kind := range []string{corev1.StreamTypeError, corev1.StreamTypeData} {
		header := http.Header{}
		header.Set(corev1.StreamType, kind)
		header.Set(corev1.PortHeader, strconv.Itoa(port))
		header.Set(corev1.PortForwardRequestIDHeader, "0")
		if stream, err = connection.CreateStream(header); err != nil {
			return nil, nil, errors.Join(err, connection.Close())
		}
		if kind == corev1.StreamTypeError {
			go io.Copy(io.Discard, stream) // an unread stream blocks the tunnel
		}
	}
	return stream, connection, nil
}
