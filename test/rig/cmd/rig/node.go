//go:build linux

package main

import (
	"context"
	"errors"
	"os"
	"strings"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rig/hosts/boot"
)

// nodeAlone starts the parts of the rig that depend on the machine's kernel: the namespaces, containerd,
// a kubelet with one static pod, and what test hosts need to boot. An emulated machine is too slow for the rest.
func (r *rig) nodeAlone(ctx context.Context) error {
	if err := r.startNamespaces(ctx); err != nil {
		return err
	}
	programs := r.startBuilds(ctx, builds.Node, nil, nil)
	if err := r.pushSmallImages(ctx, programs); err != nil {
		return err
	}
	pod := strings.ReplaceAll(string(manifest("static-pod.yaml")), "PAUSE_IMAGE", pauseImage)
	if err := os.WriteFile(r.config("static-pod.yaml"), []byte(pod), 0o644); err != nil {
		return err
	}
	lab := &hosts.Lab{State: r.state}
	return errors.Join(
		r.startKubelet(ctx, programs, "--pod-manifest-path="+r.config("static-pod.yaml"),
			"--enable-server=false", "--authentication-token-webhook=false", "--authorization-mode=AlwaysAllow"),
		boot.Prepare(ctx, lab, r.builder.Cache), r.startDownloads(ctx, lab))
}
