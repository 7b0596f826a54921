//go:build e2e

package clients

import (
	"context"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// startPool creates the pool of an example, without spares. It is deleted with its leases when the test ends.
type startPool func(*testing.T, *rigtest.Rig) *rigtest.ExamplePool

var pools = map[string]startPool{
	"crc":    example("crc"),
	"hcp":    example("hcp", "rbac.yaml"),
	"custom": example("custom-topology", "rbac.yaml", "boot-kubernetes.yaml", "single-pod-kubernetes.yaml"),
	"pod":    startPods,
	"host":   startHosts,
}

// example takes a folder of examples/, and the files in it that the pool needs beside its namespace.
func example(folder string, files ...string) startPool {
	return func(t *testing.T, rig *rigtest.Rig) *rigtest.ExamplePool {
		ctx := t.Context()
		pool, err := rig.ExamplePool(folder, "clients")
		noError(t, err)
		for _, file := range append(files, "namespace.yaml") {
			noError(t, rig.Apply(ctx, "", "examples/"+folder+"/"+file))
		}
		noError(t, rig.ApplyText(ctx, pool.Namespace, rigtest.PullSecret("pull-secret")))
		noError(t, pool.DeletePool(ctx))
		t.Cleanup(func() { noError(t, pool.DeletePool(context.WithoutCancel(ctx))) })
		noError(t, pool.CreatePool(ctx))
		return pool
	}
}

func startPods(t *testing.T, rig *rigtest.Rig) *rigtest.ExamplePool {
	ctx := t.Context()
	pool, err := rig.PodPool("clients-pod", 0)
	noError(t, err)
	pool.Pool.Spec.Template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureClusterIP}
	t.Cleanup(func() { noError(t, pool.Stop(ctx)) })
	noError(t, pool.CreateNamespace(ctx))
	noError(t, pool.CreatePool(ctx))
	return &pool.ExamplePool
}

func startHosts(t *testing.T, rig *rigtest.Rig) *rigtest.ExamplePool {
	ctx := t.Context()
	pool, err := rig.HostPool("clients-host", 38, 39)
	noError(t, err)
	pool.Pool.Spec.MinSize = 0
	t.Cleanup(func() { noError(t, pool.Stop(ctx)) })
	noError(t, pool.Start(ctx))
	return &pool.ExamplePool
}
