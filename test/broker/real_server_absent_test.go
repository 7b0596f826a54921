//go:build !integration

package broker_test

import (
	"testing"

	"opdev.io/guestcluster/test/internal/server"
)

func realServer(t testing.TB) *server.Server {
	t.Helper()
	t.Fatal("this test needs the real API server: wrap it in inMemory, or move it to a file with the build tag integration")
	return nil
}

func withRealServer(m server.Runner) int { return m.Run() }
