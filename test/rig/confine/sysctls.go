//go:build linux

package confine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// kubeletSysctls belong to no namespace. A kubelet sets them when it starts,
// and exits if it cannot.
var kubeletSysctls = []string{
	"vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops",
	"kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes",
}

// ProtectSysctls keeps writes through the procfs at proc from changing the
// machine. The kubelet's sysctls become regular files in dir, those of the
// network namespace stay writable, and all others become read-only. The caller
// must be in a mount namespace of its own.
func ProtectSysctls(proc, dir string) error {
	sys := filepath.Join(proc, "sys")
	const readOnly = syscall.MS_REMOUNT | syscall.MS_BIND | syscall.MS_RDONLY
	steps := []mount{
		{sys, sys, "", syscall.MS_BIND},
		{"none", sys, "", syscall.MS_PRIVATE},
		{sys + "/net", sys + "/net", "", syscall.MS_BIND},
		{"none", sys, "", readOnly},
	}
	// This one is global although every network namespace shows it.
	hooks := sys + "/net/netfilter/nf_hooks_lwtunnel"
	if _, err := os.Stat(hooks); err == nil {
		steps = append(steps, mount{hooks, hooks, "", syscall.MS_BIND}, mount{"none", hooks, "", readOnly})
	}
	for _, name := range kubeletSysctls {
		sysctl, file := filepath.Join(sys, name), filepath.Join(dir, filepath.Base(name))
		value, err := os.ReadFile(sysctl)
		if err := errors.Join(err, os.MkdirAll(dir, 0o755), os.WriteFile(file, value, 0o644)); err != nil {
			return fmt.Errorf("copy sysctl %s: %w", name, err)
		}
		steps = append(steps, mount{file, sysctl, "", syscall.MS_BIND})
	}
	return mountAll(steps)
}
