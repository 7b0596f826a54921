package hosts

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
)

const bootTimeout = 2 * time.Minute

// Host is one test host.
type Host struct {
	Lab    *Lab
	Number int
	// Variant is what Up creates. It lasts until Wipe.
	Variant Variant
}

// Name is the hostname.
func (h Host) Name() string { return "h" + strconv.Itoa(h.Number) }

// DNSName resolves to IPv4 in the rig.
func (h Host) DNSName() string {
	if h.Variant.Has(SecondSubnet) {
		return h.Name() + ".second." + Domain
	}
	return h.Name() + "." + Domain
}

// IPv4 is the host's address in a /24.
func (h Host) IPv4() string { return h.Subnet().IPv4(h.Number) }

// IPv6 is the host's address in a /64.
func (h Host) IPv6() string { return h.Subnet().IPv6(h.Number) }

// Service is the name of the rig's service that runs the host, and of its log.
func (h Host) Service() string { return "host-" + h.Name() }

// Dir holds the host's disk.
func (h Host) Dir() string { return h.Lab.State.Path("hosts", h.Name()) }

// PIDFile holds the ID of the host's init in the rig's PID namespace.
func (h Host) PIDFile() string { return h.Dir() + ".pid" }

// Lock waits until the host is off. Its service holds the lock while it runs.
func (h Host) Lock() (unlock func(), err error) { return builds.Lock(h.Dir() + ".lock") }

// Up creates the host if it is new, boots it if it is off, and waits until systemd has started all units.
func (h Host) Up(ctx context.Context) error {
	if h.Number < First || h.Number > Last {
		return fmt.Errorf("host number %d is out of range: use %d to %d", h.Number, First, Last)
	}
	if h.isVM() {
		return h.upVM(ctx)
	}
	if err := h.ensureLayers(ctx); err != nil {
		return err
	}
	if err := h.create(); err != nil {
		return err
	}
	state := h.Lab.State
	args := []string{"rig", "serve-host", string(state), strconv.Itoa(h.Number)}
	if err := state.Run(confine.Service{Name: h.Service(), Path: h.Lab.Program(), Args: args}); err != nil {
		return err
	}
	return h.awaitBoot(ctx, bootTimeout, "systemctl is-system-running")
}

func (h Host) awaitBoot(ctx context.Context, timeout time.Duration, probe string) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		out, err := h.Run(ctx, probe)
		if err == nil || out == "degraded\n" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s did not boot: %w (see %s)", h.Name(), err, h.Lab.State.Path("log", h.Service()+".log"))
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// Cut cuts the power: the host stops answering and closes no connection. Its disk stays.
func (h Host) Cut(context.Context) error {
	if err := h.Lab.State.Remove(h.Service()); err != nil {
		return err
	}
	unlock, err := h.Lock()
	if err != nil {
		return err
	}
	unlock()
	return nil
}

// Wipe cuts the power and deletes the disk. The next Up has a new machine-id and host key.
func (h Host) Wipe(ctx context.Context) error {
	if err := h.Cut(ctx); err != nil {
		return err
	}
	return os.RemoveAll(h.Dir())
}

// HostKey returns the public SSH host key: its type, a space, and the key.
func (h Host) HostKey(ctx context.Context) (string, error) {
	out, err := h.Run(ctx, "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub")
	return strings.TrimSpace(out), err
}

// Run runs a bash script as Command does, and returns its standard output.
func (h Host) Run(ctx context.Context, script string) (string, error) {
	cmd := h.Command(ctx, "bash", "-c", script)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return string(out), fmt.Errorf("run %q on %s: %w\n%s%s", script, h.Name(), err, out, &stderr)
	}
	return string(out), nil
}

// Command returns a command that runs on the host as root, without SSH unless
// the host is a VM. It fails if the host is off.
func (h Host) Command(ctx context.Context, argv ...string) *exec.Cmd {
	if h.isVM() {
		return h.vmCommand(ctx, argv)
	}
	proc, err := h.InitProcess()
	enter := []string{"--mount=" + proc + "/ns/mnt"}
	for _, namespace := range []string{"uts", "ipc", "net", "pid", "cgroup"} {
		enter = append(enter, "--"+namespace+"="+proc+"/ns/"+namespace)
	}
	cmd := exec.CommandContext(ctx, "nsenter", slices.Concat(enter, Restricted(argv...))...)
	cmd.Env = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root"}
	cmd.WaitDelay = 10 * time.Second
	if err != nil {
		cmd.Err = err
	}
	return cmd
}

// InitProcess returns the /proc directory of the host's init. Until that
// process has become systemd, its root may still be the machine's.
func (h Host) InitProcess() (string, error) {
	rig, running := h.Lab.State.Pid()
	if !running {
		return "", confine.ErrDown
	}
	pid, _ := os.ReadFile(h.PIDFile())
	proc := fmt.Sprintf("/proc/%d/root/proc/%s", rig, pid)
	if name, _ := os.ReadFile(proc + "/comm"); string(name) != "systemd\n" {
		return "", fmt.Errorf("%s is off: run rig hosts up %d", h.Name(), h.Number)
	}
	return proc, nil
}

// Restricted wraps a command so that it lacks the capabilities that act on the
// whole machine, such as setting the clock and loading modules.
func Restricted(argv ...string) []string {
	const dropped = "-sys_time,-sys_module,-sys_boot,-sys_rawio,-syslog,-wake_alarm,-audit_control"
	return append([]string{"/usr/bin/setpriv", "--bounding-set", dropped, "--"}, argv...)
}
