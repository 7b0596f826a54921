//go:build linux

package boot

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"opdev.io/guestcluster/test/rig/confine"
)

const cgroupRoot = "/sys/fs/cgroup"

// hierarchy is a line of /proc/self/cgroup.
type hierarchy struct {
	// controllers is empty for cgroup v2.
	controllers string
	mountPoint  string
	// parent is the cgroup that contains those of the hosts.
	parent string
}

func hierarchies(state confine.State) ([]hierarchy, error) {
	// With v2, the rig's cgroup has all controllers. The root has only those that systemd uses.
	if exists(cgroupRoot + "/cgroup.controllers") {
		return []hierarchy{{mountPoint: cgroupRoot, parent: cgroupRoot + state.CgroupRoot()}}, nil
	}
	text, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	var all []hierarchy
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		mountPoint := filepath.Join(cgroupRoot, cmp.Or(strings.TrimPrefix(fields[1], "name="), "unified"))
		if exists(mountPoint) {
			all = append(all, hierarchy{fields[1], mountPoint, filepath.Join(mountPoint, fields[2])})
		}
	}
	return all, nil
}

// add creates a cgroup and moves a process into it.
func (h hierarchy) add(name string, pid int) error {
	dir := filepath.Join(h.parent, name)
	err := os.MkdirAll(dir, 0o755)
	if h.controllers == "cpuset" {
		for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
			value, readErr := os.ReadFile(filepath.Join(h.parent, file))
			err = errors.Join(err, readErr, writeFile(filepath.Join(dir, file), string(value)))
		}
	}
	if err := errors.Join(err, writeFile(filepath.Join(dir, "cgroup.procs"), strconv.Itoa(pid))); err != nil {
		return fmt.Errorf("create cgroup %s: %w", dir, err)
	}
	return nil
}

// cgroupMounts repeats the machine's layout below the working directory.
func cgroupMounts(all []hierarchy) []mount {
	if len(all) == 1 && all[0].mountPoint == cgroupRoot {
		return []mount{{target: "." + cgroupRoot, fsType: "cgroup2"}}
	}
	mounts := []mount{{target: "." + cgroupRoot, fsType: "tmpfs", options: "mode=755"}}
	for _, h := range all {
		m := mount{target: "." + h.mountPoint, fsType: "cgroup", options: h.controllers}
		if h.controllers == "" {
			m.fsType = "cgroup2"
		}
		mounts = append(mounts, m)
	}
	// Otherwise systemd would create hierarchies that the machine does not have.
	return append(mounts, mount{target: "." + cgroupRoot, flags: syscall.MS_REMOUNT | syscall.MS_BIND | syscall.MS_RDONLY})
}
