//go:build linux

package machine

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"opdev.io/guestcluster/test/rig/guest/disk"
)

const (
	// Modules is where the initrd has kernel modules, named in the order of loading.
	Modules = "/modules"

	diskTimeout = 30 * time.Second
)

// BootKernel is process 1 of the initrd in a real virtual machine: it does with
// a kernel of its own what Stage does in namespaces. It returns only an error.
func BootKernel() error {
	const root = "/sysroot"
	for _, step := range []func(string) error{
		func(root string) error { return os.MkdirAll(root, 0o755) },
		loadModules, mountDisk, mountRealKernel, tellNothing, nameNIC, switchRoot,
	} {
		if err := step(root); err != nil {
			return err
		}
	}
	return becomeInit()
}

func loadModules(string) error {
	files, err := filepath.Glob(Modules + "/*.ko")
	if err != nil {
		return err
	}
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			return fmt.Errorf("load a module: %w", err)
		}
		err = unix.FinitModule(int(f.Fd()), "", 0)
		if errors.Is(err, unix.ENODEV) { // it drives hardware that this machine lacks
			err = nil
		}
		if err = errors.Join(err, f.Close()); err != nil {
			return fmt.Errorf("load module %s: %w", file, err)
		}
	}
	return nil
}

// mountDisk waits for the driver to read the partitions.
func mountDisk(root string) error {
	if err := unix.Mount("devtmpfs", "/dev", "devtmpfs", 0, ""); err != nil && !errors.Is(err, unix.EBUSY) {
		return fmt.Errorf("mount /dev: %w", err)
	}
	for deadline := time.Now().Add(diskTimeout); ; time.Sleep(20 * time.Millisecond) {
		err := disk.MountRoot("/dev/vda4", root)
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

func mountRealKernel(root string) error {
	return errors.Join(mountAll(root, mount{"devtmpfs", "dev", "devtmpfs", unix.MS_NOSUID, "mode=755"}), mountTerminals(root))
}

// tellNothing leaves the guest to its own faults and to DHCP.
func tellNothing(root string) error { return os.Mkdir(filepath.Join(root, "run/rig"), 0o755) }

// nameNIC gives the network card the name that udev would.
func nameNIC(root string) error {
	cmd := exec.Command("/sbin/ip", "link", "set", "eth0", "name", guestNIC)
	cmd.Dir, cmd.Err = "/", nil
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: root}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("name the network card: %w: %s", err, out)
	}
	return nil
}

// switchRoot moves the disk over the initrd, which cannot be unmounted.
func switchRoot(root string) error {
	if err := unix.Chdir(root); err != nil {
		return fmt.Errorf("enter the disk's root: %w", err)
	}
	if err := unix.Mount(".", "/", "", unix.MS_MOVE, ""); err != nil {
		return fmt.Errorf("move the disk's root: %w", err)
	}
	if err := unix.Chroot("."); err != nil {
		return fmt.Errorf("change to the disk's root: %w", err)
	}
	return unix.Chdir("/")
}
