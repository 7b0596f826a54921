package docker

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rig/hosts/boot"
	"opdev.io/guestcluster/test/rig/nodeimage"
)

//go:embed debian.sh
var unpackDocker string

// install fills the engine's folder bin. The clients name the engine's socket themselves, so that they cannot reach another.
func (e Engine) install(ctx context.Context, builder builds.Builder) error {
	debian, err := unpack(ctx, builder)
	if err != nil {
		return err
	}
	links := map[string]string{
		e.Path("bin", "docker"):                          e.Client(),
		e.Path("bin", "dockerd"):                         filepath.Join(debian, "usr/sbin/dockerd"),
		e.Path("bin", "docker-proxy"):                    filepath.Join(debian, "usr/sbin/docker-proxy"),
		e.Path("config", "cli-plugins", "docker-buildx"): filepath.Join(debian, "usr/libexec/docker/cli-plugins/docker-buildx"),
	}
	for _, p := range []builds.Program{builds.Containerd, builds.Shim, builds.Runc, builds.CoreDNS, builds.Kubectl, builds.Ko} {
		dir, err := builder.Ensure(ctx, p)
		if err != nil {
			return err
		}
		links[e.Path("bin", p.Name)] = filepath.Join(dir, p.Name)
	}
	kind, err := builder.Ensure(ctx, builds.Kind)
	if err != nil {
		return err
	}
	for link, target := range links {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(target, link))
	}
	return errors.Join(err,
		writeScript(e.Client(), "exec env DOCKER_HOST=%q DOCKER_CONFIG=%q %q \"$@\"", e.Host(), e.Path("config"), filepath.Join(debian, "usr/bin/docker")),
		// No other image can have upstream's digest.
		writeScript(e.Path("bin", "kind"), "PATH=%q:$PATH exec %q \"${@/@%s/}\"", filepath.Dir(e.Client()), filepath.Join(kind, builds.Kind.Name), nodeimage.UpstreamDigest))
}

// unpack returns the root of Debian's packages in the cache.
func unpack(ctx context.Context, builder builds.Builder) (string, error) {
	base, err := boot.Base(ctx, builder.Cache)
	if err != nil {
		return "", err
	}
	layer, err := hosts.BuildLayer(ctx, base, "docker", unpackDocker)
	if err != nil {
		return "", fmt.Errorf("download Docker, which needs Debian's mirror and so fails inside the rig: %w", err)
	}
	return filepath.Join(layer, "docker"), nil
}

func writeScript(file, format string, args ...any) error {
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, fmt.Appendf(nil, "#!/bin/bash\n"+format+"\n", args...), 0o755))
}
