//go:build linux

package main

import (
	"context"
	"errors"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"opdev.io/guestcluster/test/rig/images"
	"opdev.io/guestcluster/test/rig/tekton"
)

// The images that the examples name. The node pulls from the rig's registry in place of any other.
const (
	exampleGuestImage   = registryAddress + "/guest-kubernetes:latest"
	exampleKubectlImage = registryAddress + "/fluxcd/flux-cli:v2.7.2"
	// releasedKubectlImage is in the examples of the last release.
	releasedKubectlImage = registryAddress + "/kubectl:v1.34.0"
)

func (r *rig) pushExampleImages(ctx context.Context, guest v1.Image) error {
	// fluxcd/flux2, Dockerfile: kubectl on Alpine, with this user.
	kubectl, err := images.Spec{Base: guest, BusyBox: true, Config: v1.Config{User: "65534:65534"}}.Build()
	if err != nil {
		return err
	}
	// Upstream's shell image has this user.
	shell, err := images.Spec{BusyBox: true, Config: v1.Config{User: "65532"}}.Build()
	if err != nil {
		return err
	}
	return errors.Join(r.images.Push(ctx, guest, exampleGuestImage, releasedKubectlImage),
		r.images.Push(ctx, kubectl, exampleKubectlImage), r.images.Push(ctx, shell, tekton.ShellImage))
}
