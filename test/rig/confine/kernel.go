package confine

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// delegateControllers creates a cgroup v2 whose children have all controllers. A kubelet needs cpuset and hugetlb,
// which systemd leaves off. systemd cannot turn them off again while the new cgroup passes them on.
func delegateControllers(root, name string) error {
	available, err := os.ReadFile(filepath.Join(root, "cgroup.controllers"))
	if err := errors.Join(err, os.MkdirAll(filepath.Join(root, name), 0o755)); err != nil {
		return fmt.Errorf("make a cgroup: %w", err)
	}
	for controller := range strings.FieldsSeq(string(available)) {
		for _, dir := range []string{root, filepath.Join(root, name)} {
			if err := os.WriteFile(filepath.Join(dir, "cgroup.subtree_control"), []byte("+"+controller), 0o644); err != nil {
				return fmt.Errorf("enable the cgroup controller %s: %w (in a container, first move all processes out of %s, into a cgroup below it)", controller, err, root)
			}
		}
	}
	return nil
}

// loadBridgeNetfilter lets the pods on one bridge reach each other through Services. It is the one module that
// the kernel does not load on demand, and test hosts cannot load it. The caller is in the machine's network.
func loadBridgeNetfilter(ctx context.Context) error {
	const sysctls = "/proc/sys/net/bridge"
	if _, err := os.Stat(sysctls); err == nil {
		return nil
	}
	if out, err := exec.CommandContext(ctx, "/usr/sbin/modprobe", "br_netfilter").CombinedOutput(); err != nil {
		return fmt.Errorf("load the kernel module br_netfilter: %w: %s(in a container, load it outside)", err, out)
	}
	// The machine's own bridges stay unfiltered. Each network namespace has its own values.
	switches, err := filepath.Glob(sysctls + "/bridge-nf-call-*")
	for _, file := range switches {
		err = errors.Join(err, os.WriteFile(file, []byte("0"), 0o644))
	}
	return err
}
