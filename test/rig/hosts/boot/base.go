package boot

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	suite    = "bookworm"
	packages = "systemd,systemd-sysv,libpam-systemd,dbus,openssh-server,sudo,cron,curl,ca-certificates,iproute2,iptables,nftables,procps,kmod"
)

// Base returns the directory of the base system, which it installs into cache the first time.
func Base(ctx context.Context, cache string) (string, error) {
	sum := sha256.Sum256([]byte(packages))
	base := filepath.Join(cache, "hosts", fmt.Sprintf("%s-%x", suite, sum[:6]))
	unlock, err := builds.Lock(base + ".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	if !exists(base) {
		if err := bootstrap(ctx, base); err != nil {
			return "", fmt.Errorf("install Debian for the test hosts: %w", err)
		}
	}
	return base, nil
}

// Prepare creates what all hosts share: the base system, kept in cache, and the user's SSH key.
func Prepare(ctx context.Context, lab *hosts.Lab, cache string) error {
	base, err := Base(ctx, cache)
	if err != nil {
		return err
	}
	unlock, err := builds.Lock(base + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	// A rig keeps its first base: the disks of its hosts are differences from it.
	if !exists(lab.BaseDir()) {
		if err := errors.Join(os.MkdirAll(filepath.Dir(lab.BaseDir()), 0o755), os.Symlink(base, lab.BaseDir())); err != nil {
			return err
		}
	}
	if exists(lab.KeyFile()) {
		return nil
	}
	return run(ctx, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", hosts.User, "-f", lab.KeyFile())
}

func bootstrap(ctx context.Context, base string) error {
	partial := base + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return err
	}
	// The namespaces remove debootstrap's mounts and processes if it is interrupted.
	if err := run(ctx, "unshare", "--mount", "--pid", "--kill-child", "--mount-proc",
		"/usr/sbin/debootstrap", "--variant=minbase", "--include="+packages, suite, partial); err != nil {
		return err
	}
	for _, downloads := range []string{"var/cache/apt/archives", "var/lib/apt/lists"} {
		if err := os.RemoveAll(filepath.Join(partial, downloads)); err != nil {
			return err
		}
	}
	return os.Rename(partial, base)
}

func run(ctx context.Context, argv ...string) error {
	if out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(argv, " "), err, out)
	}
	return nil
}

// runLines runs commands whose arguments contain no spaces, until one fails.
func runLines(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		if err := run(ctx, strings.Fields(line)...); err != nil {
			return err
		}
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func writeFile(path, content string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644))
}
