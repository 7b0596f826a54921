//go:build integration

package nodeaccess

import (
	"bytes"
	"crypto/rand"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// serve handles the connections to a new port.
func serve(t *testing.T, address string, handle func(*net.TCPConn)) *net.TCPAddr {
	listener := must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(address)}))
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.AcceptTCP()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				handle(conn)
			}()
		}
	}()
	return listener.Addr().(*net.TCPAddr)
}

func TestForward(t *testing.T) {
	const longerThanContainerdWaits = 1200 * time.Millisecond
	w := newWorld(t)
	f := must(w.Forward(t.Context(), w.node))
	defer f.Close()
	front := func(handle func(*net.TCPConn)) *net.TCPAddr {
		port := serve(t, nodeAddress, handle).Port
		return serve(t, "127.0.0.1", func(client *net.TCPConn) {
			if err := f.Relay(t.Context(), client, port); err != nil {
				t.Error(err)
			}
		})
	}
	dial := func(address *net.TCPAddr) *net.TCPConn {
		conn := must(net.DialTCP("tcp", nil, address))
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		return conn
	}
	echo := front(func(conn *net.TCPConn) {
		request, _ := io.ReadAll(conn)
		time.Sleep(longerThanContainerdWaits)
		_, _ = conn.Write(request)
	})
	inParallel := func() {
		var clients sync.WaitGroup
		for range 10 {
			clients.Go(func() {
				conn, request := dial(echo), make([]byte, 200_000)
				defer conn.Close()
				must(rand.Read(request))
				_, _ = conn.Write(request)
				_ = conn.CloseWrite()
				if answer, err := io.ReadAll(conn); err != nil || !bytes.Equal(answer, request) {
					t.Errorf("got %d bytes and %v", len(answer), err)
				}
			})
		}
		clients.Wait()
	}
	t.Run("a client closes its side first", func(*testing.T) { inParallel() })
	t.Run("a server closes its side first", func(t *testing.T) {
		received := make(chan []byte, 1)
		conn := dial(front(func(conn *net.TCPConn) {
			_ = conn.CloseWrite()
			data, _ := io.ReadAll(conn)
			received <- data
		}))
		must(io.ReadAll(conn))
		time.Sleep(longerThanContainerdWaits)
		must(conn.Write(make([]byte, 1<<20)))
		_ = conn.Close()
		if got := <-received; len(got) != 1<<20 {
			t.Errorf("the server got %d bytes", len(got))
		}
	})
	t.Run("a reset is no end of the data", func(t *testing.T) {
		conn := dial(front(func(conn *net.TCPConn) {
			_, _ = conn.Read(make([]byte, 1))
			_ = conn.SetLinger(0)
		}))
		defer conn.Close()
		must(conn.Write([]byte{1}))
		if _, err := io.ReadAll(conn); err == nil {
			t.Error("got no error")
		}
	})
	t.Run("a closed port", func(t *testing.T) {
		other := serve(t, "127.0.0.1", func(*net.TCPConn) {}).Port
		if _, err := f.Dial(t.Context(), other); err == nil || !strings.Contains(err.Error(), "Connection refused") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("a deleted helper is replaced once", func(t *testing.T) {
		w.delete("")
		if inParallel(); w.created != 2 {
			t.Errorf("%d helpers were created", w.created)
		}
	})
}
