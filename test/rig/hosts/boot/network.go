package boot

import (
	"context"
	"fmt"
	"net"
	"os"

	"opdev.io/guestcluster/test/rig/hosts"
)

// checkedGroup is the link group of the bridge ports of hosts with SourceCheck.
const checkedGroup = "88"

const sourceCheckRules = `add table bridge hosts; flush table bridge hosts
add chain bridge hosts prerouting { type filter hook prerouting priority filter; }
add chain bridge hosts forward { type filter hook forward priority filter; }
add rule bridge hosts prerouting iifgroup ` + checkedGroup + ` ip saddr != ` + hosts.AllSubnets + ` drop
add rule bridge hosts forward iifgroup ` + checkedGroup + ` ip daddr != ` + hosts.AllSubnets + ` drop
add rule bridge hosts forward oifgroup ` + checkedGroup + ` ip saddr != ` + hosts.AllSubnets + ` drop
add rule bridge hosts forward oifgroup ` + checkedGroup + ` ip daddr != ` + hosts.AllSubnets + ` drop`

// CreateNetwork creates the hosts' bridge in the caller's network namespace,
// which must be the rig's. As in other clusters, pods reach machines outside
// with their node's address, so the hosts' pod network may overlap the rig's.
func CreateNetwork(ctx context.Context) error {
	if err := createBridge(ctx, hosts.Host{}.Subnet()); err != nil {
		return err
	}
	return runLines(ctx,
		"nft add table inet hosts",
		"nft add chain inet hosts egress { type nat hook postrouting priority srcnat ; }",
		"nft flush chain inet hosts egress",
		`nft add rule inet hosts egress iifname pods0 oifname "hosts*" masquerade`)
}

// createBridge may run for several hosts at the same time.
func createBridge(ctx context.Context, subnet hosts.Subnet) error {
	bridge := subnet.Bridge()
	if err := runLines(ctx, "ip link add "+bridge+" address "+subnet.MAC(hosts.Gateway)+" up type bridge mcast_snooping 0"); err != nil {
		if _, missing := net.InterfaceByName(bridge); missing != nil {
			return err
		}
	}
	return runLines(ctx,
		"ip address replace "+subnet.IPv4(hosts.Gateway)+"/24 dev "+bridge,
		"ip address replace "+subnet.IPv6(hosts.Gateway)+"/64 dev "+bridge+" nodad")
}

// card is a network card of a host. port is its other end, in the rig.
type card struct {
	name, port string
	subnet     hosts.Subnet
}

// cards returns the card with the default route last.
func cards(h hosts.Host) []card {
	all := []card{{"eth0", h.Name(), h.Subnet()}}
	if h.Variant.Has(hosts.TwoCards) {
		all = append(all, card{"nat0", h.Name() + "-nat", hosts.SecondCardSubnet})
	}
	return all
}

// plugIn connects the network namespace of a process to the bridges.
func plugIn(ctx context.Context, h hosts.Host, pid int) error {
	var lines []string
	for _, c := range cards(h) {
		if c.subnet.Bridge() != hosts.Bridge {
			if err := createBridge(ctx, c.subnet); err != nil {
				return err
			}
		}
		lines = append(lines,
			fmt.Sprintf("ip link add %s type veth peer %s netns %d", c.port, c.name, pid),
			"ip link set "+c.port+" master "+c.subnet.Bridge()+" up")
		if c.subnet == hosts.SecondCardSubnet {
			lines = append(lines, "ip link set "+c.port+" type bridge_slave isolated on")
		}
	}
	if h.Variant.Has(hosts.SourceCheck) {
		if err := run(ctx, "nft", sourceCheckRules); err != nil {
			return err
		}
		lines = append(lines, "ip link set "+h.Name()+" group "+checkedGroup)
	}
	return runLines(ctx, lines...)
}

// unplug ignores errors: the links disappear by themselves with a host that has shut down.
func unplug(ctx context.Context, h hosts.Host) {
	for _, c := range cards(h) {
		_ = runLines(context.WithoutCancel(ctx), "ip link delete "+c.port)
	}
}

// configureNetwork runs in the host's network namespace.
func configureNetwork(ctx context.Context, h hosts.Host) error {
	// A new namespace inherits the machine's value.
	if err := os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("0"), 0o644); err != nil {
		return err
	}
	lines, all := []string{"ip link set lo up"}, cards(h)
	for _, c := range all {
		lines = append(lines,
			"ip link set "+c.name+" address "+c.subnet.MAC(h.Number)+" up",
			"ip address add "+c.subnet.IPv4(h.Number)+"/24 dev "+c.name,
			"ip address add "+c.subnet.IPv6(h.Number)+"/64 dev "+c.name+" nodad")
	}
	if len(all) > 1 {
		lines = append(lines, "ip route add "+hosts.AllSubnets+" via "+h.Gateway())
	}
	outside := all[len(all)-1].subnet
	return runLines(ctx, append(lines,
		"ip route add default via "+outside.IPv4(hosts.Gateway),
		"ip -6 route add default via "+outside.IPv6(hosts.Gateway))...)
}
