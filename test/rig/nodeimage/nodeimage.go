package nodeimage

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts/boot"
	"opdev.io/guestcluster/test/rig/hosts/downloads"
	"opdev.io/guestcluster/test/rig/images"
)

const (
	// Repository is the image's path on Docker Hub and in the rig's registry.
	Repository = "kindest/node"
	// Tag is the one that the examples name.
	Tag = "v1.38.0"
	// Name is the image as a pool names it.
	Name = "docker.io/" + Repository + ":" + Tag
	// UpstreamDigest is that of upstream's image with Tag, from the pinned kind's module. The examples have it too.
	UpstreamDigest = "sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010"
	// Pinned is what a kubelet looks up for the examples. No registry can serve the rig's image for it, so nodes get it as a second name.
	Pinned = "docker.io/" + Repository + "@" + UpstreamDigest
	// Workload is BusyBox in the rig's registry, from which nodes cannot pull.
	Workload = confine.NodeIP + ":5000/library/busybox:1.37"

	// revision is part of the cache key. Raise it when the Go code changes the image's content.
	revision = 1
)

//go:embed build.sh
var buildScript string

// Ensure returns the image, and builds it if the cache has none from the same inputs.
func Ensure(ctx context.Context, builder builds.Builder) (v1.Image, error) {
	in, err := gather(ctx, builder)
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(fmt.Append(nil, revision, downloads.ImagesRevision, buildScript, in, podnetwork.PolicyImage))
	dir := filepath.Join(builder.Cache, "node-image", fmt.Sprintf("%x", key[:6]))
	unlock, err := builds.Lock(dir + ".lock")
	if err != nil {
		return nil, err
	}
	defer unlock()
	if _, err := os.Stat(dir); err != nil {
		if builder.Log != nil {
			builder.Log("build the node image")
		}
		if err := in.build(ctx, dir); err != nil {
			return nil, fmt.Errorf("build the node image: %w", err)
		}
	}
	digest, err := os.ReadFile(filepath.Join(dir, "digest"))
	if err != nil {
		return nil, err
	}
	return images.FromTar(filepath.Join(dir, "layer.tar"), string(digest), v1.Config{
		Entrypoint: []string{"/usr/local/bin/entrypoint", "/sbin/init"},
		Env:        []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "container=docker", "HTTP_PROXY=", "HTTPS_PROXY=", "NO_PROXY="},
		StopSignal: "SIGRTMIN+3",
	})
}

// PullScript returns the commands that put the image on a node under both of its names. hostsDir has containerd's registry hosts.
func PullScript(hostsDir string) string {
	return fmt.Sprintf("ctr --namespace k8s.io images pull --local --hosts-dir %q %s && ctr --namespace k8s.io images tag --local --force %[2]s %s", hostsDir, Name, Pinned)
}

// inputs are paths that identify their content.
type inputs struct {
	debian, kind string
	binaries     downloads.Binaries
	// version is that of Kubernetes.
	version string
}

func gather(ctx context.Context, builder builds.Builder) (in inputs, err error) {
	programs := append(downloads.Programs(builder.Kubernetes), builds.Kubectl, builds.PTP, builds.LocalPath, builds.KubeRouter)
	in.version = builder.Kubernetes.Version()
	in.binaries, err = builder.Files(ctx, programs...)
	if err != nil {
		return in, err
	}
	if in.kind, err = builder.ModuleFiles(ctx, builds.LocalPath, builds.KindModule); err != nil {
		return in, err
	}
	in.debian, err = boot.Base(ctx, builder.Cache)
	return in, err
}

func (in inputs) build(ctx context.Context, dir string) error {
	partial := dir + ".partial"
	if err := errors.Join(os.RemoveAll(partial), os.MkdirAll(partial, 0o755)); err != nil {
		return err
	}
	upstream, err := readUpstream(in.kind)
	if err != nil {
		return err
	}
	if err := errors.Join(in.stage(filepath.Join(partial, "files"), upstream), in.writePreloaded(ctx, filepath.Join(partial, "images.tar"), upstream)); err != nil {
		return err
	}
	// The namespaces remove the build's mounts and processes if it is interrupted.
	script := exec.CommandContext(ctx, "unshare", "--mount", "--pid", "--kill-child", "--mount-proc", "bash", "-c", buildScript, "build.sh", in.debian, in.kind)
	script.Dir = partial
	if out, err := script.CombinedOutput(); err != nil {
		return fmt.Errorf("%w (it needs Debian's mirror, and so fails inside the rig):\n%s", err, out)
	}
	return os.Rename(partial, dir)
}

// stage writes the image's generated files below dir, and links to its programs.
func (in inputs) stage(dir string, from upstream) (err error) {
	for place, names := range map[string][]string{
		"usr/bin":        {"kubeadm", "kubectl", "kubelet"},
		"usr/local/bin":  {"containerd", "containerd-shim-runc-v2", "ctr"},
		"usr/local/sbin": {"runc"},
		"opt/cni/bin":    {"host-local", "loopback", "portmap", "ptp"},
	} {
		err = errors.Join(err, os.MkdirAll(filepath.Join(dir, place), 0o755))
		for _, name := range names {
			err = errors.Join(err, os.Symlink(in.binaries[name], filepath.Join(dir, place, name)))
		}
	}
	return errors.Join(err, os.MkdirAll(filepath.Join(dir, "kind/manifests"), 0o755),
		os.WriteFile(filepath.Join(dir, "kind/version"), []byte(in.version), 0o644),
		os.WriteFile(filepath.Join(dir, "kind/manifests/default-cni.yaml"), []byte(from.cniManifest), 0o644),
		os.WriteFile(filepath.Join(dir, "kind/manifests/default-storage.yaml"), []byte(from.storageManifest), 0o644))
}
