package nodeaccess

import (
	"bytes"
	"io"
	"testing"
)

type buffer struct{ bytes.Buffer }

func (*buffer) Close() error { return nil }

// FuzzFrames requires that data arrives unchanged, and that no part of it passes for the whole.
func FuzzFrames(f *testing.F) {
	f.Add([]byte("data"), uint(0))
	f.Add(make([]byte, 70_000), uint(2))
	f.Fuzz(func(t *testing.T, data []byte, lost uint) {
		wire := &buffer{}
		conn := &framedConn{stream: wire}
		_, _ = conn.Write(data)
		_ = conn.CloseWrite()
		wire.Truncate(wire.Len() - int(min(lost, uint(wire.Len()))))
		got, err := io.ReadAll(conn)
		if (err == nil) != (lost == 0) || !bytes.HasPrefix(data, got) || err == nil && len(got) != len(data) {
			t.Errorf("read %d of %d bytes, and %v", len(got), len(data), err)
		}
	})
}
