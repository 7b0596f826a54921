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
	// calico and kubeVIP are true if that program ran on the host.
	calico, kubeVIP bool
	// named are the host's addresses that kube-vip's log or static pod names.
	named []string
}

func parseTraces(out sections) traces {
	containers := out.lines("containers")
	t := traces{
		calico:  slices.Contains(containers, "calico-node"),
		kubeVIP: slices.Contains(containers, "kube-vip") || out.has("kube-vip"),
		named:   out.lines("kube-vip"),
	}
	for _, line := range out.lines("pod-cidrs") {
		if cidr, err := netip.ParsePrefix(line); err == nil {
			t.podCIDRs = append(t.podCIDRs, cidr)
		}
	}
	return t
}

// isPodSubnet is true for a part of a pod CIDR, and not for the whole.
func (t traces) isPodSubnet(text string) bool {
	subnet, err := netip.ParsePrefix(text)
	return err == nil && slices.ContainsFunc(t.podCIDRs, func(cidr netip.Prefix) bool {
		return cidr.Contains(subnet.Addr()) && subnet.Bits() > cidr.Bits()
	})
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
