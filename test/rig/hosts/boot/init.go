//go:build linux

package boot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
)

// Init is a host's first process. It waits until Serve has set up its link and
// cgroups, mounts the host's file systems and becomes systemd.
func Init(ctx context.Context, h hosts.Host) error {
	if os.Getpid() != 1 {
		return errors.New("init-host is not in a new PID namespace: use rig hosts up")
	}
	if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
		return fmt.Errorf("wait for the link and the cgroups: %w", err)
	}
	userKey, err := os.ReadFile(h.Lab.KeyFile() + ".pub")
	if err != nil {
		return err
	}
	// Only this thread enters the cgroup namespace, and it calls exec.
	runtime.LockOSThread()
	for _, step := range []func() error{
		func() error { return syscall.Unshare(syscall.CLONE_NEWCGROUP) },
		func() error { return configureNetwork(ctx, h) },
		func() error { return mountDisk(ctx, h) },
		func() error { return mountKernelFileSystems(ctx, h) },
		replaceProcFiles,
		pivotRoot,
		func() error { return configureOnFirstBoot(ctx, h, string(userKey)) },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("boot %s: %w", h.Name(), err)
		}
	}
	argv := hosts.Restricted("/sbin/init")
	return syscall.Exec(argv[0], argv, []string{"container=other"})
}

// mountDisk mounts the host's root and changes into it. /var/lib is outside the
// overlay because containerd's overlays cannot be on another one.
func mountDisk(ctx context.Context, h hosts.Host) error {
	path := func(name string) string { return filepath.Join(h.Dir(), name) }
	// A volatile overlay never syncs the machine's disk, and needs a new work directory.
	if err := errors.Join(os.RemoveAll(path("work")), os.MkdirAll(path("work"), 0o755), os.MkdirAll(path("upper"), 0o755)); err != nil {
		return err
	}
	layers := fmt.Sprintf("volatile,lowerdir=%s,upperdir=%s,workdir=%s", strings.Join(h.LowerDirs(), ":"), path("upper"), path("work"))
	if err := mountAll(
		mount{target: "/", flags: syscall.MS_REC | syscall.MS_PRIVATE},
		mount{target: path("root"), fsType: "overlay", options: layers},
	); err != nil {
		return err
	}
	if !exists(path("lib")) {
		if err := run(ctx, "cp", "-a", path("root/var/lib"), path("lib")); err != nil {
			return err
		}
	}
	if err := mountAll(mount{source: path("lib"), target: path("root/var/lib"), flags: syscall.MS_BIND}); err != nil {
		return err
	}
	return os.Chdir(path("root"))
}

// mountKernelFileSystems gives the host no disk, console or kernel log of the machine.
func mountKernelFileSystems(ctx context.Context, h hosts.Host) error {
	cgroups, err := hierarchies(h.Lab.State)
	if err != nil {
		return err
	}
	if err := mountAll(append([]mount{
		{target: "run", fsType: "tmpfs", options: "mode=755"},
		{target: "dev", fsType: "tmpfs", options: "mode=755"},
		{target: "dev/pts", fsType: "devpts", options: "newinstance,ptmxmode=666,gid=5"},
		{target: "proc", fsType: "proc"},
		{target: "sys", fsType: "sysfs", flags: syscall.MS_RDONLY},
	}, cgroupMounts(cgroups)...)...); err != nil {
		return err
	}
	return errors.Join(
		runLines(ctx, "cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev"),
		os.Symlink("null", "dev/kmsg"), os.Symlink("pts/ptmx", "dev/ptmx"))
}

// replaceProcFiles covers the parts of /proc that belong to the machine.
func replaceProcFiles() error {
	const dir = "run/rig"
	bootID, err := os.ReadFile("proc/sys/kernel/random/uuid")
	if err := errors.Join(err, confine.ProtectSysctls("proc", dir)); err != nil {
		return err
	}
	for path, content := range map[string]string{
		"proc/sys/kernel/random/boot_id": string(bootID),
		"proc/cmdline":                   "\n",
		"proc/swaps":                     "Filename\tType\tSize\tUsed\tPriority\n",
	} {
		if file := filepath.Join(dir, filepath.Base(path)); exists(path) {
			err = errors.Join(err, writeFile(file, content), mountAll(mount{source: file, target: path, flags: syscall.MS_BIND}))
		}
	}
	for _, path := range []string{"proc/sysrq-trigger", "proc/irq", "proc/bus"} {
		if exists(path) {
			err = errors.Join(err, mountAll(
				mount{source: path, target: path, flags: syscall.MS_BIND},
				mount{target: path, flags: syscall.MS_REMOUNT | syscall.MS_BIND | syscall.MS_RDONLY}))
		}
	}
	return err
}

func pivotRoot() error {
	if err := syscall.PivotRoot(".", "mnt"); err != nil {
		return fmt.Errorf("change the root: %w", err)
	}
	return errors.Join(os.Chdir("/"), syscall.Unmount("/mnt", syscall.MNT_DETACH),
		mountAll(mount{target: "/", flags: syscall.MS_REC | syscall.MS_SHARED}))
}

type mount struct {
	source, target, fsType, options string
	flags                           uintptr
}

func mountAll(all ...mount) error {
	for _, m := range all {
		if !exists(m.target) {
			if err := os.MkdirAll(m.target, 0o755); err != nil {
				return err
			}
		}
		if err := syscall.Mount(cmp.Or(m.source, m.fsType), m.target, m.fsType, m.flags, m.options); err != nil {
			return fmt.Errorf("mount %s: %w", m.target, err)
		}
	}
	return nil
}
