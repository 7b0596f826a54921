package hostedcluster

import (
	"fmt"
	"net/netip"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

const (
	// DefaultPodCIDR and DefaultServiceCIDR are those of Pipeline provision-hcp.
	DefaultPodCIDR     = "10.132.0.0/14"
	DefaultServiceCIDR = "172.31.0.0/16"
	// NodeLocalAPI is the address at which HyperShift serves the API on each node.
	NodeLocalAPI = "172.20.0.1"
)

// The params of Pipeline provision-hcp that template.hcp fills.
const (
	PodCIDRParam       = "cluster-network"
	ServiceCIDRParam   = "service-network"
	APIPublishingParam = "api-publishing"
)

// NetworkConfigs is the resource of NetworkConfig, whose only object is named cluster.
var NetworkConfigs = schema.GroupVersionResource{Group: "config.openshift.io", Version: "v1", Resource: "networks"}

// NetworkConfig holds the networks of a management cluster.
type NetworkConfig struct {
	Spec struct {
		Pods []struct {
			CIDR string `json:"cidr"`
		} `json:"clusterNetwork"`
		Services []string `json:"serviceNetwork"`
	} `json:"spec"`
}

// Pods returns the CIDRs of the pod networks.
func (c *NetworkConfig) Pods() (cidrs []string) {
	for _, entry := range c.Spec.Pods {
		cidrs = append(cidrs, entry.CIDR)
	}
	return cidrs
}

// Networks are the CIDRs of a hosted cluster. One that is empty or invalid overlaps nothing.
type Networks struct{ Pods, Services string }

// ManagementProblem rejects networks that would hide the nodes' own addresses,
// which are pod addresses of the management cluster, or its DNS Service.
func (n Networks) ManagementProblem(pods, services []string) string {
	if problem := n.Overlap("the pod network of the management cluster", pods...); problem != "" {
		return problem
	}
	return n.Overlap("the Service network of the management cluster", services...)
}

// NodePortProblem rejects networks that contain the address of the API's node port, which may also be a name.
func (n Networks) NodePortProblem(address string) string {
	return n.Overlap("the address of the API's node port", address+"/32")
}

// Overlap names the first network that overlaps one of the CIDRs, which what describes, or returns "".
func (n Networks) Overlap(what string, cidrs ...string) string {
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
