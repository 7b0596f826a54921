package nodeaccess

import (
	"encoding/binary"
	"errors"
	"io"
	"math"
	"slices"
	"sync"
	"time"
)

// lingerLimit bounds the wait for the node to take what was written before Close.
const lingerLimit = 30 * time.Second

var errTunnel = errors.New("the connection through the node's helper pod broke")

// refusal is the relay's reason for not connecting.
type refusal string

func (r refusal) Error() string { return string(r) }

// Conn is a TCP connection to a node.
type Conn interface {
	io.ReadWriteCloser
	// CloseWrite ends the sending direction.
	CloseWrite() error
}

// framedConn speaks the protocol of relay.pl.
type framedConn struct {
	stream io.ReadWriteCloser
	tunnel io.Closer
	// forget keeps the Forwarder from closing the tunnel.
	forget func() bool

	reading sync.Mutex
	unread  []byte
	ended   bool
}

func (c *framedConn) connect(port int) error {
	if _, err := c.stream.Write(binary.BigEndian.AppendUint16(nil, uint16(port))); err != nil {
		return errTunnel
	}
	answer, err := readFrame(c.stream)
	if len(answer) > 0 {
		return refusal(answer)
	}
	return err
}

func readFrame(from io.Reader) ([]byte, error) {
	var size uint16
	if binary.Read(from, binary.BigEndian, &size) != nil {
		return nil, errTunnel
	}
	data := make([]byte, size)
	if _, err := io.ReadFull(from, data); err != nil {
		return nil, errTunnel
	}
	return data, nil
}

func (c *framedConn) writeFrame(data []byte) error {
	if _, err := c.stream.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...)); err != nil {
		return errTunnel
	}
	return nil
}

func (c *framedConn) Read(p []byte) (n int, err error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	if len(c.unread) == 0 && !c.ended {
		if c.unread, err = readFrame(c.stream); err != nil {
			return 0, err
		}
		c.ended = len(c.unread) == 0
	}
	if c.ended {
		return 0, io.EOF
	}
	n = copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *framedConn) Write(p []byte) (n int, err error) {
	for data := range slices.Chunk(p, math.MaxUint16) {
		if err := c.writeFrame(data); err != nil {
			return n, err
		}
		n += len(data)
	}
	return n, nil
}

func (c *framedConn) CloseWrite() error { return c.writeFrame(nil) }

// Close does not wait. The tunnel stays until the node ends it, because closing it would drop what is on its way.
func (c *framedConn) Close() error {
	end := func() {
		c.forget()
		_ = c.tunnel.Close()
	}
	limit := time.AfterFunc(lingerLimit, end)
	go func() {
		_ = c.stream.Close()
		c.reading.Lock()
		defer c.reading.Unlock()
		_, _ = io.Copy(io.Discard, c.stream)
		limit.Stop()
		end()
	}()
	return nil
}
