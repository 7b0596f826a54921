//go:build !integration

package broker_test

import (
	"testing"

	"opdev.io/guestcluster/test/internal/server"
)

func realServer(t testing.TB) *server.Server {
	t.Helper()
	t.Fatal(needsRealServer)
	return nil
}

func withRealServer(m server.Runner) int { return m.Run() }
