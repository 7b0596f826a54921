package hosted

import (
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"

	"opdev.io/guestcluster/pkg/steps/virt"
)

// NoStatus is the state of a HostedCluster or NodePool without conditions. The subject is its kind and name.
func NoStatus(subject string) State {
	return State{Said: "not reconciled by HyperShift yet", Trouble: virt.NoStatus(subject, "HyperShift's operator")}
}

// NodePortAddress is the address at which nodes reach the node port of their API server; empty with a load balancer.
func NodePortAddress(cluster *hyperv1.HostedCluster) string {
	for _, s := range cluster.Spec.Services {
		if s.Service == hyperv1.APIServer && s.NodePort != nil {
			return s.NodePort.Address
		}
	}
	return ""
}
