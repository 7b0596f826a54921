//go:build integration

package broker_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
)

// shared is started by the first test that needs it, so a selection of tests in memory starts no process.
var shared *server.Server

var startShared = sync.OnceValue(func() (err error) {
	shared, err = server.Start(context.Background(), server.Options{Tekton: true, ControllerManager: true, Token: true, Prepare: broker.InstallAll})
	return err
})

func realServer(t testing.TB) *server.Server {
	t.Helper()
	if _, known := realTests.LoadOrStore(t.Name(), true); !known && !calledFromTaggedFile() {
		t.Fatal(needsRealServer)
	}
	if err := startShared(); err != nil {
		t.Fatal(err)
	}
	return shared
}

// realTests are the names of the tests that have asked for it.
var realTests sync.Map

// calledFromTaggedFile lets make test, which sets the tag, find a test that would fail in go test ./...
func calledFromTaggedFile() bool {
	for depth := 2; ; depth++ {
		_, file, _, ok := runtime.Caller(depth)
		if !ok {
			return false
		}
		if text, _ := os.ReadFile(filepath.Base(file)); bytes.HasPrefix(text, []byte("//go:build integration")) {
			return true
		}
	}
}

func withRealServer(m server.Runner) int {
	process.BecomeRoot()
	code := m.Run()
	if shared == nil {
		return code
	}
	if err := shared.Stop(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// The faults are injected in memory. This shows that each scenario has the same end on the real server.
func TestFaultScenariosOnTheRealServer(t *testing.T) {
	t.Parallel()
	for _, s := range scenarios() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.setUp(t).calmly()
		})
	}
}

func TestAPIContractOnTheRealServer(t *testing.T) {
	t.Parallel()
	for name, check := range apiContract {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkContract(t, check)
		})
	}
}
