package boot

import (
	"context"
	"fmt"
	"net"
	"os"

	"opdev.io/guestcluster/test/rig/hosts"
)

// CreateNetwork creates the hosts' bridge in the caller's network namespace,
// which must be the rig's. As in other clusters, pods reach machines outside
// with their node's address, so the hosts' pod network may overlap the rig's.
func CreateNetwork(ctx context.Context) error {
	if _, err := net.InterfaceByName(hosts.Bridge); err != nil {
		if err := runLines(ctx, "ip link add "+hosts.Bridge+" address 02:00:00:00:00:01 up type bridge mcast_snooping 0"); err != nil {
			return err
		}
	}
	return runLines(ctx,
		"ip address replace "+hosts.GatewayIPv4+"/24 dev "+hosts.Bridge,
		"ip address replace "+hosts.GatewayIPv6+"/64 dev "+hosts.Bridge+" nodad",
		"nft add table inet hosts",
		"nft add chain inet hosts egress { type nat hook postrouting priority srcnat ; }",
		"nft flush chain inet hosts egress",
		"nft add rule inet hosts egress iifname pods0 oifname "+hosts.Bridge+" masquerade")
}

// plugIn connects the network namespace of a process to the bridge.
func plugIn(ctx context.Context, h hosts.Host, pid int) error {
	return runLines(ctx,
		fmt.Sprintf("ip link add %s type veth peer eth0 netns %d", h.Name(), pid),
		"ip link set "+h.Name()+" master "+hosts.Bridge+" up")
}

// unplug ignores errors: the link disappears by itself with a host that has shut down.
func unplug(ctx context.Context, h hosts.Host) {
	_ = runLines(context.WithoutCancel(ctx), "ip link delete "+h.Name())
}

// configureNetwork runs in the host's network namespace.
func configureNetwork(ctx context.Context, h hosts.Host) error {
	// A new namespace inherits the machine's value.
	if err := os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("0"), 0o644); err != nil {
		return err
	}
	return runLines(ctx,
		"ip link set lo up",
		fmt.Sprintf("ip link set eth0 address 02:00:00:00:00:%d up", h.Number),
		"ip address add "+h.IPv4()+"/24 dev eth0",
		"ip address add "+h.IPv6()+"/64 dev eth0 nodad",
		"ip route add default via "+hosts.GatewayIPv4,
		"ip -6 route add default via "+hosts.GatewayIPv6)
}
