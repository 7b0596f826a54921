package topology

import (
	"fmt"
	"net/netip"
)

const (
	// DefaultHCPPodCIDR and DefaultHCPServiceCIDR are those of Pipeline provision-hcp.
	DefaultHCPPodCIDR     = "10.132.0.0/14"
	DefaultHCPServiceCIDR = "172.31.0.0/16"
	// HCPNodeLocalAPI is the address at which HyperShift serves the API on each node.
	HCPNodeLocalAPI = "172.20.0.1"
)

// HCPNetworks are the CIDRs of a hosted cluster. One that is empty or invalid overlaps nothing.
type HCPNetworks struct{ Pods, Services string }

// ManagementProblem rejects networks that would hide the nodes' own addresses,
// which are pod addresses of the management cluster, or its DNS Service.
func (n HCPNetworks) ManagementProblem(pods, services []string) string {
	if problem := n.Overlap("the pod network of the management cluster", pods...); problem != "" {
		return problem
	}
	return n.Overlap("the Service network of the management cluster", services...)
}

// NodePortProblem rejects networks that contain the address of the API's node port, which may also be a name.
func (n HCPNetworks) NodePortProblem(address string) string {
	return n.Overlap("the address of the API's node port", address+"/32")
}

// Overlap names the first network that overlaps one of the CIDRs, which what describes, or returns "".
func (n HCPNetworks) Overlap(what string, cidrs ...string) string {
	for _, own := range []struct{ field, cidr string }{{"podCIDR", n.Pods}, {"serviceCIDR", n.Services}} {
		ours, _ := netip.ParsePrefix(own.cidr)
		for _, cidr := range cidrs {
			if theirs, _ := netip.ParsePrefix(cidr); ours.Overlaps(theirs) {
				return fmt.Sprintf("template.hcp.%s %s overlaps %s, %s: set that field to an unused network", own.field, own.cidr, cidr, what)
			}
		}
	}
	return ""
}
