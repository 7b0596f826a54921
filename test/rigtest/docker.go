package rigtest

import (
	"context"
	"fmt"
	"os/exec"

	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/docker"
)

// Docker is the engine beside the rig, on which real kind runs.
type Docker struct {
	docker.Engine
	rig *Rig
}

// Docker starts nothing.
func (r *Rig) Docker() Docker { return Docker{docker.Beside(confine.State(r.state)), r} }

// Up starts an engine without containers. Call Down even if it fails.
func (d Docker) Up(ctx context.Context) error { return d.manage(ctx, "up") }

// Down removes the engine with all that it has. It also works after ctx is cancelled.
func (d Docker) Down(ctx context.Context) error { return d.manage(context.WithoutCancel(ctx), "down") }

func (d Docker) manage(ctx context.Context, verb string) error {
	if out, err := d.command(ctx, "docker", verb).CombinedOutput(); err != nil {
		return fmt.Errorf("rig docker %s: %w\n%s", verb, err, out)
	}
	return nil
}

// Command runs in the engine's network, with its docker and with real kind.
func (d Docker) Command(ctx context.Context, argv ...string) *exec.Cmd {
	return d.command(ctx, append([]string{"docker", "exec", "--"}, argv...)...)
}

// CommandInRig runs in the rig's network, with the engine's docker.
func (d Docker) CommandInRig(ctx context.Context, argv ...string) *exec.Cmd {
	const withClient = `PATH=${0%/*}:$PATH exec "$@"`
	return d.command(ctx, append([]string{"exec", "--", "env", "DOCKER_HOST=" + d.Host(), "sh", "-c", withClient, d.Client()}, argv...)...)
}

// Cluster returns the current kind cluster as a Rig, so that the helpers for pools of type pod work on it.
// Its clients work only in a process that Command has started.
func (d Docker) Cluster() (*Rig, error) {
	cfg, err := clientcmd.BuildConfigFromFlags("", d.Path("kubeconfig"))
	if err != nil {
		return nil, fmt.Errorf("read kind's kubeconfig: %w", err)
	}
	cfg.QPS, cfg.Burst = d.rig.Config.QPS, d.rig.Config.Burst
	cluster := &Rig{
		Config: cfg, Root: d.rig.Root,
		program: d.rig.program, state: string(d.State), enter: []string{"docker", "exec", "--"},
	}
	return cluster, cluster.clients()
}

func (d Docker) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, d.rig.program, args...)
	cmd.Dir = d.rig.Root
	return cmd
}
