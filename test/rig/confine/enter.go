package confine

import (
	"context"
	"errors"
	"io"
	"net"
	"runtime"
)

// ErrDown tells that the rig does not run.
var ErrDown = errors.New("the rig is down: run make rig-up")

// Dial connects to an address inside the rig from a process of the machine.
// The address must be numeric.
func (s State) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return inNetwork(s, func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, network, address) })
}

// Listen listens on a numeric TCP address inside the rig.
func (s State) Listen(address string) (net.Listener, error) {
	return inNetwork(s, func() (net.Listener, error) { return net.Listen("tcp", address) })
}

func inNetwork[S io.Closer](s State, open func() (S, error)) (S, error) {
	type result struct {
		conn S
		err  error
	}
	results := make(chan result, 1)
	go func() {
		// The thread keeps its namespace and so ends with the goroutine.
		runtime.LockOSThread()
		if err := s.enterNetwork(); err != nil {
			results <- result{err: err}
			return
		}
		conn, err := open()
		results <- result{conn, err}
	}()
	r := <-results
	return r.conn, r.err
}
