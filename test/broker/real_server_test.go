//go:build integration

package broker_test

import (
	"context"
	"fmt"
	"os"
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
	if err := startShared(); err != nil {
		t.Fatal(err)
	}
	return shared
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
