package broker

import (
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"google.golang.org/grpc/test/bufconn"
)

// memoryListener accepts connections in memory whose read deadlines behave like those of a socket.
// An HTTP server sets and clears a deadline after each response. With plain bufconn, it then closes a connection that
// its client may be using: TLS takes bufconn's timeout for a permanent error, and a cleared deadline can still fire.
type memoryListener struct{ *bufconn.Listener }

func newMemoryListener() memoryListener { return memoryListener{bufconn.Listen(8 << 10)} }

func (l memoryListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &memoryConn{Conn: conn}, nil
}

type memoryConn struct {
	net.Conn
	mu           sync.Mutex
	readDeadline time.Time
}

func (c *memoryConn) SetDeadline(deadline time.Time) error {
	return errors.Join(c.SetReadDeadline(deadline), c.SetWriteDeadline(deadline))
}

func (c *memoryConn) SetReadDeadline(deadline time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readDeadline = deadline
	return c.Conn.SetReadDeadline(deadline)
}

func (c *memoryConn) Read(buffer []byte) (int, error) {
	for {
		n, err := c.Conn.Read(buffer)
		if !os.IsTimeout(err) {
			return n, err
		}
		if !c.restoreDeadline() {
			return n, os.ErrDeadlineExceeded
		}
	}
}

// restoreDeadline undoes a timeout that an earlier deadline has caused. It is false if the current one has passed.
func (c *memoryConn) restoreDeadline() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	passed := !c.readDeadline.IsZero() && !time.Now().Before(c.readDeadline)
	return !passed && c.Conn.SetReadDeadline(c.readDeadline) == nil
}
