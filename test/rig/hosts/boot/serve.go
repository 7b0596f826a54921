//go:build linux

package boot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
)

// Serve runs the host until it shuts down or the context ends, which cuts its
// power. The rig restarts the service, so a host that shuts down boots again.
func Serve(ctx context.Context, h hosts.Host) error {
	unlock, err := h.Lock()
	if err != nil {
		return err
	}
	defer unlock()
	if !h.Lab.State.Has(h.Service()) {
		return nil // cut before this process had the lock
	}
	cgroups, err := hierarchies(h.Lab.State)
	if err != nil {
		return err
	}
	return errors.Join(runInit(ctx, h, cgroups), os.RemoveAll(h.PIDFile()), removeCgroups(h, cgroups))
}

// removeCgroups also thaws them. With cgroup v1, a frozen process outlasts SIGKILL and keeps init from exiting.
func removeCgroups(h hosts.Host, cgroups []hierarchy) (err error) {
	for _, c := range cgroups {
		err = errors.Join(err, confine.RemoveCgroup(filepath.Join(c.parent, cgroupName(h))))
	}
	return err
}

func runInit(ctx context.Context, h hosts.Host, cgroups []hierarchy) error {
	cmd := exec.CommandContext(ctx, "/proc/self/exe", "init-host", string(h.Lab.State), strconv.Itoa(h.Number))
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setsid:     true,
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC,
	}
	// The link is deleted first, so that peers do not see connections close.
	cmd.Cancel = func() error {
		unplug(ctx, h)
		return errors.Join(cmd.Process.Kill(), removeCgroups(h, cgroups))
	}
	proceed, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("create the namespaces of %s: %w", h.Name(), err)
	}
	defer unplug(ctx, h)
	pid := cmd.Process.Pid
	err = errors.Join(plugIn(ctx, h, pid), writeFile(h.PIDFile(), strconv.Itoa(pid)))
	for _, c := range cgroups {
		err = errors.Join(err, c.add(cgroupName(h), pid))
	}
	if err == nil {
		_, err = fmt.Fprintln(proceed)
	}
	return errors.Join(err, proceed.Close(), cmd.Wait())
}

func cgroupName(h hosts.Host) string { return h.Lab.State.CgroupRoot() + "-" + h.Name() }
