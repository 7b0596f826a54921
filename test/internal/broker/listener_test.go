package broker

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyTheCurrentDeadlineEndsARead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := newMemoryListener()
		defer listener.Close()
		go func() { _, _ = listener.Dial() }()
		conn, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		start := time.Now()
		_ = conn.SetReadDeadline(start.Add(-time.Second))
		_ = conn.SetReadDeadline(start.Add(time.Minute))
		_, err = conn.Read(make([]byte, 1))
		if !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(start) != time.Minute {
			t.Errorf("got %v after %s, want a timeout after a minute", err, time.Since(start))
		}
	})
}
