package nodeaccess

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"strconv"
	"sync"
	"time"

	"opdev.io/guestcluster/internal/base/podforward"
)

// Port forwarding alone reaches only localhost, where kube-proxy's nftables mode has no node ports,
// and containerd ends a connection one second after a half-close. So it leads to this relay.
//
//go:embed scripts/relay.pl
var relayScript string

// The pod stays while tests run, so it takes little of the node's room.
var forwardSpec = Spec{Purpose: "forward", MilliCPU: 10, Lifetime: 7 * 24 * time.Hour}

// Forwarder connects to the TCP ports of a node's address: host ports, node ports and listeners in the node's network.
type Forwarder struct {
	cluster *Cluster
	node    Node
	// open ends with Close.
	open  context.Context
	close context.CancelFunc

	mu    sync.Mutex
	relay relay
}

type relay struct {
	*Helper
	port int
}

// Forward starts a helper on the node. The Forwarder outlives ctx.
func (c *Cluster) Forward(ctx context.Context, n Node) (*Forwarder, error) {
	f := &Forwarder{cluster: c, node: n}
	if err := f.startRelay(ctx); err != nil {
		return nil, fmt.Errorf("node %s: %w", n.Name, err)
	}
	f.open, f.close = context.WithCancel(context.Background())
	return f, nil
}

func (f *Forwarder) startRelay(ctx context.Context) error {
	if f.node.address == "" {
		return errors.New("it reports no internal IP address")
	}
	const script = `command -v perl >/dev/null || { echo "forwarding its ports needs perl on the node" >&2; exit 1; }; perl -e "$2" "$3"`
	h, out, err := f.cluster.Start(ctx, f.node, forwardSpec, script, relayScript, f.node.address)
	if err != nil {
		return err
	}
	port, err := strconv.Atoi(out)
	if err != nil {
		h.Close()
		return fmt.Errorf("the helper pod printed %.40q instead of a port", out)
	}
	f.relay = relay{h, port}
	return nil
}

// Close ends all connections and deletes the helper.
func (f *Forwarder) Close() error {
	f.close()
	f.current().Close()
	return nil
}

func (f *Forwarder) current() relay {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.relay
}

// replace starts one new helper for all connections that find the old one gone, as after a drain.
func (f *Forwarder) replace(old relay) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.relay != old {
		return nil
	}
	old.Close()
	return f.startRelay(f.open)
}

// Dial connects to a port. A refused connection is an error. The connection outlives ctx.
func (f *Forwarder) Dial(ctx context.Context, port int) (Conn, error) {
	if port < 1 || port > math.MaxUint16 {
		return nil, fmt.Errorf("%d is not a port", port)
	}
	r := f.current()
	conn, err := f.dial(ctx, r, port)
	if _, refused := errors.AsType[refusal](err); err != nil && !refused && f.open.Err() == nil && r.gone(ctx) {
		if err = f.replace(r); err == nil {
			conn, err = f.dial(ctx, f.current(), port)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("connect to port %d of node %s: %w", port, f.node.Name, err)
	}
	return conn, nil
}

func (f *Forwarder) dial(ctx context.Context, r relay, port int) (*framedConn, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stream, tunnel, err := podforward.Dial(ctx, f.cluster.config, r.endpoint("portforward"), r.port)
	if err != nil {
		return nil, err
	}
	end := func() { _ = tunnel.Close() }
	conn := &framedConn{stream: stream, tunnel: tunnel, forget: context.AfterFunc(f.open, end)}
	defer context.AfterFunc(ctx, end)()
	if err := conn.connect(port); err != nil {
		conn.forget()
		end()
		return nil, cmp.Or(ctx.Err(), err)
	}
	return conn, nil
}

// Relay connects a client to a port, until both directions or ctx have ended. It closes the client.
func (f *Forwarder) Relay(ctx context.Context, client net.Conn, port int) error {
	defer client.Close()
	conn, err := f.Dial(ctx, port)
	if err != nil {
		return err
	}
	defer conn.Close()
	abort := func() { _, _ = client.Close(), conn.Close() }
	defer context.AfterFunc(ctx, abort)()
	defer context.AfterFunc(f.open, abort)()
	uploaded := make(chan struct{})
	go func() {
		defer close(uploaded)
		if _, err := io.Copy(conn, client); err == nil {
			_ = conn.CloseWrite()
		} else if !errors.Is(err, errTunnel) { // otherwise an answer may still arrive
			abort()
		}
	}()
	// The two ends report a broken connection themselves.
	_, err = io.Copy(client, conn)
	if half, ok := client.(interface{ CloseWrite() error }); ok && err == nil {
		_ = half.CloseWrite()
		<-uploaded
	} else if tcp, ok := client.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // a reset, so that the client does not take part of an answer for all of it
	}
	_ = client.Close()
	return nil
}
