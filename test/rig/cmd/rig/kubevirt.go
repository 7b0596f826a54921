//go:build linux

package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/guest/image"
	"opdev.io/guestcluster/test/rig/images"
)

const (
	realKubeVirt   = "real"
	playedKubeVirt = "played"

	kubevirtModule   = "kubevirt.io/kubevirt"
	kubevirtRegistry = registryAddress + "/kubevirt"
	deployTimeout    = "600s"
)

// debian is what virt-launcher and virt-handler run on.
var debian = []string{
	"libvirt-daemon", "libvirt-daemon-driver-qemu", "libvirt-clients", "qemu-system-x86", "qemu-utils",
	"ovmf", "seabios", "swtpm", "swtpm-tools", "nftables", "iproute2", "passt", "procps", "xorriso", "util-linux", "findutils", "kmod",
}

func (r *rig) real() bool { return r.kubevirt == realKubeVirt }

// choose keeps what the state was started with: the two do not mix.
func (r *rig) choose(kubevirt string) error {
	note := r.config("kubevirt")
	was, err := os.ReadFile(note)
	switch {
	case kubevirt != "" && kubevirt != realKubeVirt && kubevirt != playedKubeVirt:
		return fmt.Errorf("KUBEVIRT is %q: say real or played", kubevirt)
	case err == nil && kubevirt != "" && kubevirt != string(was):
		return fmt.Errorf("the rig was started with KUBEVIRT=%s: run make rig-down first", was)
	case err == nil:
		kubevirt = string(was)
	case kubevirt == "":
		kubevirt = playedKubeVirt
	}
	r.kubevirt = kubevirt
	if err := os.MkdirAll(filepath.Dir(note), 0o755); err != nil {
		return fmt.Errorf("make the state folder: %w (set RIG_STATE to a writable folder)", err)
	}
	return os.WriteFile(note, []byte(kubevirt), 0o644)
}

// installKubeVirt builds KubeVirt and lets its operator install it.
func (r *rig) installKubeVirt(ctx context.Context) error {
	if !r.real() {
		return nil
	}
	program, tag, err := r.pushKubeVirt(ctx)
	if err != nil {
		return err
	}
	operator, err := exec.CommandContext(ctx, program, kubevirtRegistry, tag).Output()
	if err != nil {
		return fmt.Errorf("print KubeVirt's manifests: %w", err)
	}
	namespace, rest, _ := strings.Cut(string(manifest("real-kubevirt.yaml")), string(separator))
	for _, part := range []struct{ name, text string }{{"kubevirt-namespace", namespace}, {"kubevirt-operator", string(operator)}, {"kubevirt", rest}} {
		if err := r.applyOnce(ctx, part.name, []byte(part.text)); err != nil {
			return err
		}
	}
	r.log("KubeVirt is being deployed")
	for _, state := range []string{"jsonpath={.status.observedKubeVirtVersion}=" + tag, "condition=Available"} {
		if _, err := r.kubectl(ctx, nil, "wait", "-n", "kubevirt", "--for="+state, "--timeout="+deployTimeout, "kubevirt/kubevirt"); err != nil {
			return err
		}
	}
	r.log("KubeVirt is ready")
	return nil
}

// pushKubeVirt pushes the images that the operator asks for. It returns the
// control plane's program and the images' tag, which changes with their content.
func (r *rig) pushKubeVirt(ctx context.Context) (program, tag string, err error) {
	program, control, launcher, err := r.kubevirtImages(ctx)
	if err != nil {
		return "", "", err
	}
	content := sha256.New()
	for _, image := range []v1.Image{control, launcher} {
		digest, err := image.Digest()
		if err != nil {
			return "", "", fmt.Errorf("digest KubeVirt's images: %w", err)
		}
		fmt.Fprintln(content, digest)
	}
	tag = fmt.Sprintf("%s-%x", builds.KubeVirtVersion, content.Sum(nil)[:4])
	r.log("push KubeVirt's images")
	name := func(program string) string { return kubevirtRegistry + "/" + program + ":" + tag }
	return program, tag, errors.Join(
		r.images.Push(ctx, control, name("virt-operator"), name("virt-api"), name("virt-controller")),
		r.images.Push(ctx, launcher, name("virt-handler"), name("virt-launcher")))
}

func (r *rig) kubevirtImages(ctx context.Context) (program string, control, launcher v1.Image, err error) {
	files := []string{}
	for _, p := range append([]builds.Program{builds.KubeVirt}, builds.KubeVirtNode...) {
		dir, err := r.builder.Ensure(ctx, p)
		if err != nil {
			return "", nil, nil, err
		}
		files = append(files, filepath.Join(dir, p.Name))
	}
	system, err := image.Debian(ctx, r.builder, debian)
	if err != nil {
		return "", nil, nil, err
	}
	sources, err := r.builder.ModuleFiles(ctx, builds.KubeVirt, kubevirtModule)
	if err != nil {
		return "", nil, nil, err
	}
	base, err := images.Base()
	if err != nil {
		return "", nil, nil, err
	}
	if control, err = images.KubeVirt(base, files[0], builds.KubeVirt.Links); err != nil {
		return "", nil, nil, err
	}
	launcher, err = images.VirtLauncher(system, filepath.Join(sources, "cmd", "virt-launcher"), files[1:])
	return files[0], control, launcher, err
}
