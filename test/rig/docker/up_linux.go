package docker

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"strings"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
)

const (
	// The plugin opt would create a folder on the machine.
	containerdConfig = `version = 3
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime", "io.containerd.nri.v1.nri", "io.containerd.internal.v1.opt"]
`
	corefile = `%s {
	template IN A {
		answer "{{ .Name }} 60 IN A %s"
	}
	template ANY ANY {
		rcode NOERROR
	}
}
. {
	template ANY ANY {
		rcode NXDOMAIN
	}
}
`
)

//go:embed dockerd.sh
var runDockerd string

// Up starts the engine, and does not wait for it. The rig's program is its init, and serves the images in the folder registry.
func (e Engine) Up(ctx context.Context, builder builds.Builder, program, registry string) error {
	if err := e.install(ctx, builder); err != nil {
		return err
	}
	config := func(name string) string { return e.Path("config", name) }
	if err := errors.Join(e.certifySite(),
		os.WriteFile(config("containerd.toml"), []byte(containerdConfig), 0o644),
		os.WriteFile(config("daemon.json"), []byte("{}"), 0o644), // in place of the machine's
		os.WriteFile(config("Corefile"), fmt.Appendf(nil, corefile, strings.Join(siteNames, " "), confine.NodeIP), 0o644)); err != nil {
		return err
	}
	if err := e.Start(ctx, program, "127.0.0.1:0"); err != nil {
		return err
	}
	env := []string{"PATH=" + e.Path("bin") + ":/usr/sbin:/usr/bin:/sbin:/bin", "SSL_CERT_FILE=" + e.Path("pki", "ca.crt"), "NO_PROXY=*", "no_proxy=*"}
	return e.Run(
		confine.Service{Name: "site", Path: program, Args: []string{"rig", "serve-docker-site", string(e.State), registry}},
		confine.Service{Name: "coredns", Path: e.Path("bin", "coredns"), Args: []string{"coredns", "-conf=" + config("Corefile")}},
		confine.Service{Name: "containerd", Path: e.Path("bin", "containerd"), Env: env, Args: []string{
			"containerd", "--config=" + config("containerd.toml"), "--root=" + e.Path("containerd"),
		}},
		confine.Service{Name: "dockerd", Path: "/bin/bash", Env: env, Args: []string{
			"bash", "-c", runDockerd, "dockerd.sh", "--config-file=" + config("daemon.json"), "--host=" + e.Host(), "--group=root", "--data-root=" + e.Path("data"),
			"--containerd=/run/containerd/containerd.sock", "--exec-opt=native.cgroupdriver=cgroupfs", "--cgroup-parent=" + e.CgroupRoot(), "--insecure-registry=" + Registry,
		}})
}
