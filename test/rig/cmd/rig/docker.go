//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/docker"
	"opdev.io/guestcluster/test/rig/images"
)

// distrolessImage is the base image of .ko.yaml.
const distrolessImage = registryAddress + "/distroless/static:nonroot"

func (r *rig) docker(ctx context.Context, args []string) error {
	engine := docker.Beside(r.state)
	switch {
	case slices.Equal(args, []string{"up"}):
		return r.dockerUp(ctx, engine)
	case slices.Equal(args, []string{"down"}):
		return engine.Stop(false)
	case len(args) > 2 && slices.Equal(args[:2], []string{"exec", "--"}):
		if _, running := engine.Pid(); !running {
			return errors.New("the engine is down: run rig docker up")
		}
		// env finds the command in the new PATH.
		return engine.Exec(append([]string{"env"}, args[2:]...), confine.Environment(os.Environ(), engine.Variables()))
	}
	return errors.New("usage: rig docker up | down | exec -- COMMAND [ARG]")
}

// dockerUp replaces an engine that runs, so that the new one has no containers, and sees all images of the rig's registry.
func (r *rig) dockerUp(ctx context.Context, engine docker.Engine) error {
	if _, running := r.state.Pid(); !running {
		return confine.ErrDown
	}
	if err := engine.Stop(false); err != nil {
		return err
	}
	base, err := images.Base()
	if err != nil {
		return err
	}
	if err := errors.Join(r.pods(ctx, []string{"prepare"}), r.images.Push(ctx, base, distrolessImage), r.publishTekton(ctx, engine)); err != nil {
		return err
	}
	program, err := r.keepProgram()
	if err != nil {
		return err
	}
	r.log("start Docker")
	if err := engine.Up(ctx, r.builder, program, r.state.Path("registry")); err != nil {
		return err
	}
	if err := r.poll(ctx, "Docker pulls an image", func() error {
		if out, err := exec.CommandContext(ctx, engine.Client(), "pull", "gcr.io/distroless/static:nonroot").CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s(see %s)", err, out, engine.Path("log"))
		}
		return nil
	}); err != nil {
		return err
	}
	r.log("build the node image for kind")
	if err := engine.BuildNodeImage(ctx, r.builder.Root); err != nil {
		return err
	}
	r.log("Docker is up: try `rig docker exec -- kind create cluster --image %s`", docker.NodeImage)
	return nil
}

func (r *rig) publishTekton(ctx context.Context, engine docker.Engine) error {
	if err := r.chooseTekton(ctx, ""); err != nil {
		return err
	}
	source, err := r.tektonSource(ctx)
	if err != nil {
		return err
	}
	release, err := r.resolveTekton(ctx)
	if err != nil {
		return err
	}
	return engine.PublishTekton(source[strings.LastIndex(source, "@")+1:], release)
}
