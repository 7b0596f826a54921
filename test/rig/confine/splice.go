package confine

import (
	"io"
	"net"
)

// Splice copies both ways until both ends are done, and closes both.
func Splice(a, b net.Conn) {
	done := make(chan struct{})
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		if half, ok := to.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
		done <- struct{}{}
	}
	go pipe(a, b)
	go pipe(b, a)
	<-done
	<-done
	_ = a.Close()
	_ = b.Close()
}
