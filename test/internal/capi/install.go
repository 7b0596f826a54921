// Package capi runs clusters of real Cluster API on test hosts, with clusterctl
// and kubectl, for the demo, the benchmark and test/capi.
package capi

import (
	"context"
	"fmt"
	"os/exec"
	"strings"

	"opdev.io/guestcluster/test/rigtest"
)

// version is that of the working tree in clusterctl's repository.
const version = "v0.1.0"

// Provider is the value of clusterctl's flag --infrastructure.
const Provider = "guestcluster:" + version

// Install runs clusterctl init for Cluster API and for the working tree.
func Install(ctx context.Context, rig *rigtest.Rig) error {
	if err := runRig(ctx, rig, "capi", "up"); err != nil {
		return err
	}
	_, err := rig.Exec(ctx, "", "sh", "-ec", `make clusterctl-layout OUT="$RIG_STATE/clusterctl" VERSION=`+version+`
clusterctl init --infrastructure `+Provider+`
kubectl rollout status deployment/guestcluster-controller --namespace=guestcluster-system --timeout=5m`)
	return err
}

// Uninstall removes Cluster API and leaves Guestcluster. It also works after ctx is cancelled.
func Uninstall(ctx context.Context, rig *rigtest.Rig) error {
	return runRig(context.WithoutCancel(ctx), rig, "capi", "down")
}

func runRig(ctx context.Context, rig *rigtest.Rig, args ...string) error {
	if out, err := exec.CommandContext(ctx, rig.Program(), args...).CombinedOutput(); err != nil {
		return fmt.Errorf("rig %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}
