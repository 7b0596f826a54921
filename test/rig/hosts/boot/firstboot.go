package boot

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	unitDir        = "/etc/systemd/system/"
	configuredFile = "/etc/rig-host"
)

// maskedUnits would act on the machine, or fail without its devices.
var maskedUnits = []string{
	"systemd-binfmt.service", "systemd-modules-load.service", "systemd-random-seed.service", "systemd-pstore.service",
	"systemd-remount-fs.service", "console-getty.service", "getty.target", "swap.target", "timers.target",
	"systemd-journald-audit.socket", "dev-hugepages.mount", "e2scrub_reap.service",
	"proc-sys-fs-binfmt_misc.automount", "proc-sys-fs-binfmt_misc.mount",
	"sys-kernel-debug.mount", "sys-kernel-tracing.mount", "sys-kernel-config.mount", "sys-fs-fuse-connections.mount",
}

// configureOnFirstBoot gives a new host its identity and its user. It runs in the host's root.
func configureOnFirstBoot(ctx context.Context, h hosts.Host, userKey string) error {
	if exists(configuredFile) {
		return nil
	}
	shared, err := filepath.Glob("/etc/ssh/ssh_host_*")
	for _, path := range append(shared, "/etc/machine-id", "/var/lib/dbus/machine-id", "/etc/resolv.conf") {
		err = errors.Join(err, os.RemoveAll(path))
	}
	for _, unit := range maskedUnits {
		err = errors.Join(err, os.Symlink(os.DevNull, unitDir+unit))
	}
	err = errors.Join(err,
		runLines(ctx, "/usr/sbin/useradd --create-home --shell /bin/bash --password * "+hosts.User),
		run(ctx, "/usr/bin/ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", h.Name(), "-f", "/etc/ssh/ssh_host_ed25519_key"))
	sshDir := "/home/" + hosts.User + "/.ssh"
	for path, content := range map[string]string{
		"/etc/machine-id":                "",
		"/etc/hostname":                  h.Name() + "\n",
		"/etc/hosts":                     "127.0.0.1 localhost\n::1 localhost\n" + h.IPv4() + " " + h.Name() + "\n",
		"/etc/resolv.conf":               "nameserver " + confine.NodeIP + "\n",
		"/etc/sudoers.d/" + hosts.User:   hosts.User + " ALL=(ALL) NOPASSWD:ALL\n",
		"/etc/systemd/journald.conf":     "[Journal]\nReadKMsg=no\nAudit=\n",
		sshDir + "/authorized_keys":      userKey,
		unitDir + "service.d/guard.conf": "[Service]\nSystemCallFilter=~@swap\nSystemCallErrorNumber=EPERM\n",
	} {
		err = errors.Join(err, writeFile(path, content))
	}
	if err := errors.Join(err, runLines(ctx, "/usr/bin/chown -R "+hosts.User+": "+sshDir)); err != nil {
		return err
	}
	return writeFile(configuredFile, "")
}
