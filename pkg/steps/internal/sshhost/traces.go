package sshhost

import (
	"net/netip"
	"slices"
	"strings"
)

// traces is what a stopped cluster says about itself. It identifies the routes
// and addresses that look like any other.
type traces struct {
	podCIDRs []netip.Prefix
	// flannelSubnets are this node's, if Flannel ran.
	flannelSubnets []netip.Prefix
	// calico and kubeVIP are true if that program ran on the host.
	calico, kubeVIP bool
	// named are the host's addresses that kube-vip's log or static pod names.
	named []string
}

func parseTraces(out sections) traces {
	containers := out.lines("containers")
	return traces{
		podCIDRs: parsePrefixes(out.lines("pod-cidrs")), flannelSubnets: parsePrefixes(out.lines("flannel-subnets")),
		calico:  slices.Contains(containers, "calico-node"),
		kubeVIP: slices.Contains(containers, "kube-vip") || out.has("kube-vip"),
		named:   out.lines("kube-vip"),
	}
}

func parsePrefixes(lines []string) (prefixes []netip.Prefix) {
	for _, line := range lines {
		if prefix, err := netip.ParsePrefix(line); err == nil {
			prefixes = append(prefixes, prefix.Masked())
		}
	}
	return prefixes
}

// isPodSubnet is true for a part of a pod CIDR, and not for the whole.
func (t traces) isPodSubnet(text string) bool {
	subnet, err := netip.ParsePrefix(text)
	return err == nil && slices.ContainsFunc(t.podCIDRs, func(cidr netip.Prefix) bool {
		return cidr.Contains(subnet.Addr()) && subnet.Bits() > cidr.Bits()
	})
}

// isNodeRoute is true for a route that Flannel would add: to another node's subnet, or a blackhole for this node's.
// Without Flannel's file, as for pod networks that add the same routes, a subnet has Kubernetes' default size.
func (t traces) isNodeRoute(route string) bool {
	match := plainRoute.FindStringSubmatch(route)
	if match == nil || !t.isPodSubnet(match[1]+match[2]) {
		return false
	}
	subnet, blackhole := netip.MustParsePrefix(match[1]+match[2]), match[2] != ""
	for _, own := range t.flannelSubnets {
		if own.Addr().Is4() == subnet.Addr().Is4() {
			return subnet.Bits() == own.Bits() && blackhole == (subnet == own)
		}
	}
	return subnet.Addr().Is4() && subnet.Bits() == 24 || subnet.Bits() == 64
}

// isClusterAddress judges a line of ip address. kube-vip marks its addresses as
// deprecated since version 1.0. Calico's is on a link that cannot be deleted.
func (t traces) isClusterAddress(line string) bool {
	address, err := netip.ParsePrefix(word(line, 3))
	flags := strings.Fields(line)
	switch {
	case err != nil || !address.IsSingleIP() && !slices.Contains(flags, "secondary"):
		return false
	case word(line, 1) == "tunl0" && (t.calico || t.isPodSubnet(address.String())):
		return true
	}
	return t.kubeVIP && (slices.Contains(flags, "deprecated") || slices.Contains(t.named, address.Addr().String()))
}
