package main

import (
	"context"
	"errors"
	"slices"
	"strings"

	"opdev.io/guestcluster/test/internal/timeline"
	"opdev.io/guestcluster/test/rig/hosts"
)

func (b *bench) baseline(ctx context.Context) (provision, reset timeline.Span, err error) {
	defer func() { err = errors.Join(err, b.pool.Stop(ctx)) }()
	if err = errors.Join(b.pool.Stop(ctx), hosts.Each(ctx, b.pool.Machines, hosts.Host.Up)); err == nil {
		provision, err = timeline.Measure(func() error { return b.script(ctx, "provision") })
	}
	if err == nil {
		reset, err = timeline.Measure(func() error { return b.script(ctx, "reset") })
	}
	return provision, reset, err
}

func (b *bench) script(ctx context.Context, action string) error {
	return b.scriptOn(ctx, action, "", b.pool.Machines...)
}

func (b *bench) scriptOn(ctx context.Context, action, stdin string, machines ...hosts.Host) error {
	config := slices.DeleteFunc(slices.Clone(hosts.KubeadmPatches), func(patch string) bool {
		return strings.Contains(patch, "kind: JoinConfiguration")
	})
	command := []string{"env",
		"LOGIN=" + hosts.User, "KEY=" + b.pool.Lab.KeyFile(), "CA=" + string(b.pool.Lab.CA),
		"MIRROR=" + hosts.MirrorURL, "IMAGES=" + hosts.ImageRepository,
		"KUBERNETES=" + hosts.KubernetesVersion, "CONTAINERD=" + hosts.ContainerdVersion,
		"RUNC=" + hosts.RuncVersion, "CNI=" + hosts.CNIPluginsVersion,
		"DROP_IN=" + hosts.ContainerdConfig, "INIT_CONFIG=" + strings.Join(config, "---\n"),
		"test/bench/hostbench/baseline.sh", action,
	}
	for _, machine := range machines {
		command = append(command, machine.IPv4())
	}
	_, err := b.rig.Exec(ctx, stdin, command...)
	return err
}
