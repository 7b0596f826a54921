package wear

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/inspect"
	"opdev.io/guestcluster/test/rig/hosts"
)

//go:embed scripts
var scripts embed.FS

// lastingChanges are the beginnings of the paths that an action changes for good.
var lastingChanges = map[Action][]string{
	PackageUpdate: {"/usr/lib/systemd/system/owner-agent", "/etc/cron.d/owner-agent", "/var/lib/dpkg/"},
	OwnerFiles:    {"/var/log/containers/owner/", "/opt/cni/bin/owner-", "/srv/owner/note-"},
}

// Policy is the inventory's, for hosts that Prepare has set up.
var Policy = v1alpha1.HostResetPolicy{Reboot: v1alpha1.HostRebootOnDifference, EmptyDirectories: []v1alpha1.HostDirectory{"/srv/volumes"}}

// Variants are those of the two hosts of a Lease.
var Variants = [2]hosts.Variant{hosts.Firewalld, hosts.Uutils}

// Host is a test host that is leased again and again.
type Host struct {
	hosts.Host
	// Inspector knows how the owner has left the host.
	Inspector *inspect.Inspector

	variables string
}

// Prepare sets a new host up as its owner would. peer is the other node, and podCIDR an IPv4 /16.
func Prepare(ctx context.Context, host, peer hosts.Host, podCIDR string) (*Host, error) {
	network, err := netip.ParsePrefix(podCIDR)
	if err != nil || !network.Addr().Is4() || network.Bits() != 16 {
		return nil, fmt.Errorf("pod network %q is not an IPv4 /16", podCIDR)
	}
	// The nodes of a running cluster have the first blocks.
	first := network.Addr().As4()
	block := func(h hosts.Host) string { return fmt.Sprintf("%d.%d.%d", first[0], first[1], 100+h.Number) }
	h := &Host{Host: host, variables: fmt.Sprintf("pod_cidr=%s block=%s peer_block=%s address=%s peer=%s virtual_ip=%s image=%s\n",
		podCIDR, block(host), block(peer), host.IPv4(), peer.IPv4(), host.Subnet().IPv4(100+host.Number), hosts.WorkloadImage)}
	if err := h.script(ctx, "owner"); err != nil {
		return nil, err
	}
	h.Inspector, err = inspect.New(ctx, host)
	return h, err
}

// Do performs an action. After PowerCut, the host has booted again.
func (h *Host) Do(ctx context.Context, action Action) error {
	if action == PowerCut {
		if err := h.Cut(ctx); err != nil {
			return err
		}
		return h.Up(ctx)
	}
	if err := h.script(ctx, "actions/"+string(action)); err != nil {
		return err
	}
	return h.Inspector.Accept(lastingChanges[action]...)
}

// Repair reverts an action that has caused a quarantine. It fails if the owner's data is gone.
func (h *Host) Repair(ctx context.Context, action Action) error {
	return h.script(ctx, "repairs/"+string(action))
}

// BootID changes with each boot.
func (h *Host) BootID(ctx context.Context) (string, error) {
	return h.Run(ctx, "cat /proc/sys/kernel/random/boot_id")
}

func (h *Host) script(ctx context.Context, name string) error {
	common, commonErr := scripts.ReadFile("scripts/common.sh")
	script, err := scripts.ReadFile("scripts/" + name + ".sh")
	if err := errors.Join(commonErr, err); err != nil {
		return err
	}
	out, err := h.Command(ctx, "bash", "-c", h.variables+string(common)+string(script)).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s on %s: %w: %s", name, h.Name(), err, strings.TrimSpace(string(out)))
	}
	return nil
}
