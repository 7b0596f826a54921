package faults_test

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

var shared *server.Server

func TestMain(m *testing.M) {
	traces := 5
	if broker.Whole() {
		traces = 100
	}
	// The command line is parsed later, and can override this.
	if err := flag.Set("rapid.checks", fmt.Sprint(traces/traceWorkers)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	broker.Main(m, &shared)
}
