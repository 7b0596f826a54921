package hostedcluster

import "k8s.io/apimachinery/pkg/runtime/schema"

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
	Status struct {
		// PodMTU is zero if the network plugin does not report it.
		PodMTU int `json:"clusterNetworkMTU"`
	} `json:"status"`
}

// Pods returns the CIDRs of the pod networks.
func (c *NetworkConfig) Pods() (cidrs []string) {
	for _, entry := range c.Spec.Pods {
		cidrs = append(cidrs, entry.CIDR)
	}
	return cidrs
}
