package hosts

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"opdev.io/guestcluster/test/rig/confine"
)

const vmBootTimeout = 10 * time.Minute

var (
	//go:embed vm/disk.sh
	createDisks string
	//go:embed vm/run.sh
	runQEMU string
)

// isVM also knows a host that was named by its number alone.
func (h Host) isVM() bool {
	created, _ := h.AsCreated()
	return (h.Variant | created.Variant).Has(VM)
}

// CreateVM creates the disks of a VM that has none. files maps paths in the VM to files and directories of the
// machine, which get there much faster this way than through an emulated processor.
func (h Host) CreateVM(ctx context.Context, files map[string]string) error {
	if _, err := os.Stat(filepath.Join(h.Dir(), "root.img")); err == nil {
		return nil
	}
	if h.Variant != VM {
		return fmt.Errorf("%s cannot have variant %s: vm has firewalld, and combines with no other", h.Name(), h.Variant)
	}
	if _, err := exec.LookPath("qemu-system-x86_64"); err != nil {
		return errors.New("a VM needs QEMU: install the package qemu-system-x86")
	}
	if err := h.ensureLayers(ctx); err != nil {
		return err
	}
	if err := h.create(); err != nil {
		return err
	}
	build := exec.CommandContext(ctx, "unshare", "--mount", "--pid", "--kill-child", "--mount-proc", "bash", "-c", createDisks, "disk.sh")
	for target, source := range files {
		build.Args = append(build.Args, source, target)
	}
	build.Dir, build.Env = h.Dir(), h.vmVariables()
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("create the disks of %s: %w:\n%s", h.Name(), err, out)
	}
	return nil
}

func (h Host) vmVariables() []string {
	return []string{
		"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "NAME=" + h.Name(), "LAYERS=" + strings.Join(h.LowerDirs(), ":"),
		"BRIDGE=" + Bridge, "MAC=" + h.Subnet().MAC(h.Number), "IPV4=" + h.IPv4(), "GATEWAY=" + h.Gateway(), "DNS=" + confine.NodeIP,
		"LOGIN=" + User, "KEY=" + h.Lab.KeyFile(),
	}
}

func (h Host) upVM(ctx context.Context) error {
	if err := h.CreateVM(ctx, nil); err != nil {
		return err
	}
	h.Variant = VM
	qemu := confine.Service{Name: h.Service(), Path: "/bin/bash", Args: []string{"bash", "-c", runQEMU, "run.sh", h.Dir()}, Env: h.vmVariables()}
	if err := h.Lab.State.Run(qemu); err != nil {
		return err
	}
	return h.awaitBoot(ctx, vmBootTimeout, "systemctl is-system-running --wait")
}

// vmCommand logs in as root from the rig's network.
func (h Host) vmCommand(ctx context.Context, argv []string) *exec.Cmd {
	rig, running := h.Lab.State.Pid()
	cmd := exec.CommandContext(ctx, "nsenter", fmt.Sprintf("--net=/proc/%d/ns/net", rig), "ssh", "-F", "none", "-i", h.Lab.KeyFile())
	for _, option := range []string{
		"UserKnownHostsFile=" + filepath.Join(h.Dir(), "known_hosts"), "BatchMode=yes", "IdentitiesOnly=yes", "ConnectTimeout=60",
		"KexAlgorithms=curve25519-sha256", // the default takes seconds to emulate
	} {
		cmd.Args = append(cmd.Args, "-o", option)
	}
	cmd.Args = append(cmd.Args, "root@"+h.IPv4(), "--")
	for _, word := range argv {
		cmd.Args = append(cmd.Args, "'"+strings.ReplaceAll(word, "'", `'\''`)+"'")
	}
	if !running {
		cmd.Err = confine.ErrDown
	}
	return cmd
}
