package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"opdev.io/guestcluster/test/rigtest"
)

// withLeasedCluster leases a cluster, writes its kubeconfig to the file and calls
// use. Afterwards the hosts must pass their reset, whatever the tests left on them.
func withLeasedCluster(ctx context.Context, kubeconfig string, use func() error) (err error) {
	rig, err := rigtest.Connect()
	if err != nil {
		return err
	}
	pool, err := rig.HostPool("host-conformance", 50, 51, 52)
	if err != nil {
		return err
	}
	pool.Pool.Spec.MinSize = 0
	defer func() { err = errors.Join(err, pool.Stop(ctx)) }()
	progress.Print("lease a cluster with one control plane and two workers")
	if err := pool.Start(ctx); err != nil {
		return err
	}
	cluster, err := pool.Acquire(ctx, "conformance")
	if err != nil {
		return err
	}
	if err := os.WriteFile(kubeconfig, cluster.Kubeconfig, 0o600); err != nil {
		return err
	}
	if err := use(); err != nil {
		return err
	}
	progress.Print("release the cluster and wait for the reset of its hosts")
	if err := pool.Release(ctx, cluster.Lease); err != nil {
		return err
	}
	if err := pool.WaitClean(ctx); err != nil {
		return fmt.Errorf("reset the hosts after the tests: %w", err)
	}
	return nil
}
