package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/internal/timeline"
	"opdev.io/guestcluster/test/rig/hosts"
)

var (
	routeAddress = regexp.MustCompile(`\S+\.apps\.rig\.test:443`)
	joinToken    = regexp.MustCompile(`\b[a-z0-9]{6}\.[a-z0-9]{16}\b`)
)

// baselineMachines applies the bootstrap data of Guestcluster's latest round to new hosts, and replaces its times.
func (b *bench) baselineMachines(ctx context.Context, r *round) (err error) {
	defer func() { err = errors.Join(err, b.pool.Stop(ctx)) }()
	if err := hosts.Each(ctx, b.pool.Machines, hosts.Host.Up); err != nil {
		return err
	}
	controlPlane := b.pool.Machines[0]
	for i, host := range b.pool.Machines {
		data := routeAddress.ReplaceAllString(string(r[i].data), controlPlane.IPv4()+":6443")
		commands, err := shellScript(strings.ReplaceAll(data, "{{ local_hostname }}", host.Name()))
		if err != nil {
			return err
		}
		if host != controlPlane {
			if _, err := controlPlane.Run(ctx, "kubeadm token create "+joinToken.FindString(data)); err != nil {
				return err
			}
		}
		took, err := timeline.Measure(func() error { return b.scriptOn(ctx, "machine", commands, host) })
		if err != nil {
			return err
		}
		r[i].seconds = took.Seconds()
	}
	return nil
}

// shellScript converts the part of cloud-config that the benchmark's cluster uses.
func shellScript(cloudConfig string) (string, error) {
	var config struct {
		Files  []struct{ Path, Owner, Permissions, Content string } `json:"write_files"`
		Runcmd []string
	}
	if err := yaml.UnmarshalStrict([]byte(cloudConfig), &config); err != nil {
		return "", fmt.Errorf("parse the bootstrap data: %w", err)
	}
	var lines []string
	for _, file := range config.Files {
		lines = append(lines, "install -D -m 0640 /dev/stdin "+file.Path+" <<'END'", file.Content, "END")
	}
	return strings.Join(append(lines, config.Runcmd...), "\n"), nil
}
