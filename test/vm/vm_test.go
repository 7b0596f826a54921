//go:build e2e

package vm_test

import (
	"context"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

// patience bounds one wait. The processor is emulated, and may share its core.
const patience = 30 * time.Minute

// All parts use one VM, because a boot takes minutes. The lease is first: the rig loads modules that it should find missing.
func TestVM(t *testing.T) {
	rig, err := rigtest.Connect()
	noError(t, err)
	pool, err := rig.HostPool("host-vm", 36, 37)
	noError(t, err)
	pool.Timeout, pool.Machines[1].Variant = patience, hosts.VM
	noError(t, pool.Stop(t.Context()))
	t.Cleanup(func() { noError(t, pool.Stop(t.Context())) })
	vm := pool.Machines[1]
	files := rigFiles(t, rig, pool.Lab)
	maps.Copy(files, podFiles(t))
	noError(t, vm.CreateVM(t.Context(), files))
	stage(t, "boot", func() { noError(t, vm.Up(t.Context())) })

	t.Run("lease", func(t *testing.T) { testLease(t, pool) })
	t.Run("rig", func(t *testing.T) { testRig(t, vm) })
	t.Run("pod", func(t *testing.T) { testPodNode(t, vm) })
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func stage(t *testing.T, name string, run func()) {
	t.Helper()
	start := time.Now()
	run()
	t.Logf("%s: %s", name, time.Since(start).Round(time.Second))
}

func sh(t *testing.T, host hosts.Host, script string) string {
	t.Helper()
	out, err := host.Run(t.Context(), script)
	noError(t, err)
	return strings.TrimSpace(out)
}

// expect lets the test go on after a failure, because a run is expensive. An error is part of the output.
func expect(t *testing.T, host hosts.Host, what, script, want string) {
	t.Helper()
	got, err := host.Run(t.Context(), script)
	if diff := cmp.Diff(want, strings.TrimSpace(got)); diff != "" {
		t.Errorf("%s (-want +got):\n%s%v", what, diff, err)
	}
}

// await polls slowly, because each try takes the processor from what it waits for.
func await(t *testing.T, what string, try func(context.Context) (string, error)) {
	t.Helper()
	err := rigtest.Wait(t.Context(), what, patience/3, func(ctx context.Context) (bool, string, error) {
		_, err := try(ctx)
		if err != nil {
			step.Pause(ctx, 10*time.Second)
		}
		return true, "", err
	})
	if err != nil {
		t.Error(err)
	}
}
