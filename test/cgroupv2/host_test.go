//go:build e2e && linux

package cgroupv2

import (
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rigtest"
)

// testHostLease runs in the guest. It leases a cluster of two test hosts, runs pods on both, and awaits their reset.
func testHostLease(t *testing.T, builder builds.Builder, rig *rigtest.Rig) {
	ctx := t.Context()
	run(t, builder, filepath.Join(builder.Cache, "rig"), "hosts", "prepare")
	pool, err := rig.HostPool("cgroupv2-host", 13, 14)
	noError(t, err)
	pool.Timeout = patience
	pool.Pool.Spec.MinSize = 0
	// The hosts share the guest's only CPU.
	patches := &pool.Pool.Spec.Template.Host.KubeadmPatches
	*patches = strings.ReplaceAll(*patches, "ignorePreflightErrors: [", "ignorePreflightErrors: [NumCPU, ")
	noError(t, pool.Start(ctx))
	cluster, err := pool.Acquire(ctx, "job")
	noError(t, err)
	answer, err := pool.RunWorkload(ctx, cluster.Kubeconfig)
	noError(t, err)
	t.Log(answer)
	noError(t, pool.Release(ctx, cluster.Lease))
	noError(t, pool.WaitClean(ctx))
	noError(t, pool.Stop(ctx))
}
