package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"opdev.io/guestcluster/test/rig/hosts"
)

var progress = log.New(os.Stdout, "", log.Ltime)

func main() {
	focus := flag.String("focus", "", "run only the listed tests that match this regular expression")
	topology := flag.String("topology", "host", "the type of the pool: host or pod")
	parallel := flag.Int("parallel", 10, "number of tests that run at the same time")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	r, err := run(ctx, *topology, *focus, *parallel)
	stop()
	if r.passed+len(r.failures) > 0 {
		fmt.Println(r)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
	}
	if err != nil || len(r.failures) > 0 {
		os.Exit(1)
	}
}

func run(ctx context.Context, topology, focus string, parallel int) (r result, err error) {
	if parallel < 1 {
		return r, errors.New("-parallel must be 1 or more")
	}
	withLeasedCluster, ok := topologies[topology]
	if !ok {
		return r, fmt.Errorf("TOPOLOGY is %q: use host or pod", topology)
	}
	tests, err := selectTests(testList, focus)
	if err != nil {
		return r, err
	}
	lab, err := hosts.Connect()
	if err != nil {
		return r, err
	}
	s, err := buildSuite(ctx, lab)
	if err != nil {
		return r, err
	}
	kubeconfig := s.path("kubeconfig")
	err = withLeasedCluster(ctx, kubeconfig, func() (err error) {
		r, err = s.run(ctx, kubeconfig, tests, parallel)
		return err
	})
	return r, err
}
