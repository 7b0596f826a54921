package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// Each of topologies leases a cluster, writes its kubeconfig to the file and calls use.
var topologies = map[string]func(ctx context.Context, kubeconfig string, use func() error) error{"host": withHosts, "pod": withPods}

// withHosts requires that the hosts pass their reset, whatever the tests left on them.
func withHosts(ctx context.Context, kubeconfig string, use func() error) (err error) {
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
	if _, err := lease(ctx, &pool.ExamplePool, kubeconfig, use); err != nil {
		return err
	}
	if err := pool.WaitClean(ctx); err != nil {
		return fmt.Errorf("reset the hosts after the tests: %w", err)
	}
	return nil
}

// withPods requires that nothing is left of the instance.
func withPods(ctx context.Context, kubeconfig string, use func() error) (err error) {
	rig, err := rigtest.Connect()
	if err != nil {
		return err
	}
	pool, err := rig.PodPool("pod-conformance", 2)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, pool.Stop(ctx)) }()
	progress.Print("lease a cluster with one control plane and two workers")
	if err := errors.Join(pool.CreateNamespace(ctx), pool.TrustDownloads(ctx)); err != nil {
		return err
	}
	if err := pool.CreatePool(ctx); err != nil {
		return err
	}
	instance, err := lease(ctx, &pool.ExamplePool, kubeconfig, use)
	if err != nil {
		return err
	}
	return pool.WaitGone(ctx, instance.UID)
}

func lease(ctx context.Context, pool *rigtest.ExamplePool, kubeconfig string, use func() error) (*v1alpha1.ObjectReference, error) {
	cluster, err := pool.Acquire(ctx, "conformance")
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(kubeconfig, cluster.Kubeconfig, 0o600); err != nil {
		return nil, err
	}
	if err := use(); err != nil {
		return nil, err
	}
	progress.Print("release the cluster and wait until it is gone")
	return cluster.Lease.Status.InstanceRef, pool.Release(ctx, cluster.Lease)
}
