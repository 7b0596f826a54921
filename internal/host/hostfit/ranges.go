package hostfit

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Ranges are a cluster's networks. The zero value overlaps nothing.
type Ranges struct {
	Pods, Services netip.Prefix
	// LastSubnet is the part of Pods that the last node gets. It is set only for the built-in pod network.
	LastSubnet netip.Prefix
	// DropsServices is true if kube-proxy drops a node's packets to addresses of Services that no Service has.
	DropsServices bool
}

// Overlap returns the clause that says with which range a network overlaps, and what to do; empty for none.
func (r Ranges) Overlap(network netip.Prefix) string {
	switch {
	case r.Pods.Overlaps(network):
		return fmt.Sprintf("overlaps podCIDR %s: set another podCIDR", r.Pods)
	case r.Services.Overlaps(network):
		return fmt.Sprintf("overlaps serviceCIDR %s: set another serviceCIDR", r.Services)
	}
	return ""
}

// HidesFromNodes says whether the nodes lose their way to an address outside the cluster.
func (r Ranges) HidesFromNodes(address netip.Addr) bool {
	return r.inNodeSubnet(address) || (r.DropsServices && r.Services.Contains(address))
}

// HidesFromPods says the same of pods. The built-in pod network neither masquerades
// packets to its own range, nor forwards those to the Service range.
func (r Ranges) HidesFromPods(address netip.Addr) bool {
	return r.HidesFromNodes(address) || (r.LastSubnet.IsValid() && (r.Pods.Contains(address) || r.Services.Contains(address)))
}

func (r Ranges) inNodeSubnet(address netip.Addr) bool {
	return r.LastSubnet.IsValid() && r.Pods.Contains(address) && (address.Less(r.LastSubnet.Addr()) || r.LastSubnet.Contains(address))
}

// conflict describes a network of the host that the cluster cannot work beside. Besides the Node's own subnet,
// only the subnets of the nodes matter: their routes win over wider ones, and Services are translated before routing.
func (r Ranges) conflict(network *v1alpha1.HostNetwork) string {
	for n, text := range network.Addresses {
		if own, err := netip.ParsePrefix(text); err == nil && (n == 0 || r.inNodeSubnet(own.Addr())) && r.Overlap(own) != "" {
			return fmt.Sprintf("its network %s %s", own, r.Overlap(own))
		}
	}
	for _, text := range network.Routes {
		if route, err := netip.ParsePrefix(text); err == nil && route.Bits() >= r.LastSubnet.Bits() && r.inNodeSubnet(route.Addr()) {
			return fmt.Sprintf("its route to %s %s", route, r.Overlap(route))
		}
	}
	return ""
}

// resolverProblem says why cluster DNS can use none of the host's name servers. One is enough, because CoreDNS avoids those that fail.
func (r Ranges) resolverProblem(network *v1alpha1.HostNetwork) (problem string) {
	for _, text := range network.Resolvers {
		server, err := netip.ParseAddr(text)
		if err != nil {
			continue
		}
		onHost := slices.ContainsFunc(network.Addresses, func(text string) bool {
			own, err := netip.ParsePrefix(text)
			return err == nil && own.Addr() == server
		})
		switch {
		case server.Is6() && r.LastSubnet.IsValid(): // these pods have no IPv6
		case r.HidesFromPods(server) && !onHost:
			problem = cmp.Or(problem, fmt.Sprintf("its resolver %s (/etc/resolv.conf) %s", server, r.Overlap(netip.PrefixFrom(server, server.BitLen()))))
		default:
			return ""
		}
	}
	return cmp.Or(problem, "/etc/resolv.conf has no resolver that pods can reach: add a nameserver with an IPv4 address that is not on loopback")
}
