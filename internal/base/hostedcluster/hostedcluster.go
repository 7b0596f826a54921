// Package hostedcluster holds the names that the hcp provider and its steps share.
package hostedcluster

// Keys of the identity Secret with the management cluster's networks, as CIDRs
// separated by spaces. They are absent where that cluster does not publish them.
const (
	PodNetworksKey     = "management-pod-networks"
	ServiceNetworksKey = "management-service-networks"
)

// TrustedCAName returns the name of the ConfigMap with a HostedCluster's trusted certificates.
func TrustedCAName(cluster string) string { return cluster + "-trusted-ca" }
