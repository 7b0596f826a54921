package broker_test

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// traceWorkers share the traces, because rapid runs one at a time.
const traceWorkers = 4

func TestMain(m *testing.M) {
	traces := 8
	if broker.Whole() {
		traces = 200
	}
	// The command line is parsed later, and can override this.
	if err := flag.Set("rapid.checks", fmt.Sprint(traces/traceWorkers)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	broker.Configure()
	os.Exit(withRealServer(broker.Counting{M: m}))
}

// bubbles has the server of each test that runs in memory, by the test's context.
var bubbles sync.Map

const needsRealServer = "this test needs the real API server: wrap it in inMemory, or move it to a file with the build tag integration"

// serverOf returns the test's own server in memory, or else the real one that all other tests share.
func serverOf(t testing.TB) *server.Server {
	t.Helper()
	if s, ok := bubbles.Load(t.Context()); ok {
		return s.(*server.Server)
	}
	return realServer(t)
}

// inMemory runs a test in parallel with others, on virtual time, with an API of its own.
func inMemory(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	inBubble(t, test)
}

// runInMemory is inMemory for a subtest. A test in a bubble can have none.
func runInMemory(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { inMemory(t, test) })
}

func inBubble(t *testing.T, test func(*testing.T)) { inBubbleFor(t, broker.Patience, test) }

// inBubbleFor ends the process if the test takes more real time than the limit.
func inBubbleFor(t *testing.T, limit time.Duration, test func(*testing.T)) {
	watchdog := time.AfterFunc(limit, func() {
		debug.SetTraceback("all")
		panic(t.Name() + " hangs: look for a goroutine in a bubble whose wait is not marked as durable")
	})
	defer watchdog.Stop()
	synctest.Test(t, func(t *testing.T) {
		bubbles.Store(t.Context(), broker.InMemory(broker.Releasing(t)))
		t.Cleanup(func() { bubbles.Delete(t.Context()) })
		test(t)
	})
}
