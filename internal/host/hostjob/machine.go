package hostjob

import (
	"fmt"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// BootstrapWorkspace is the workspace of bootstrap-machine that the bootstrap Secret is bound to.
	BootstrapWorkspace = "bootstrap-data"
	// BootstrapDataKey holds the cloud-config in a bootstrap Secret.
	BootstrapDataKey = "value"
)

// Machine is the job of the step bootstrap-machine.
type Machine struct {
	Host Target `json:"host"`
	// DuplicateHostname is true if another host has the same hostname. The Node is then named after the Host.
	DuplicateHostname bool                    `json:"duplicateHostname,omitempty"`
	ControlPlane      bool                    `json:"controlPlane,omitempty"`
	KubernetesVersion v1alpha1.ReleaseVersion `json:"kubernetesVersion"`
	Software          v1alpha1.HostSoftware   `json:"software"`
	// EndpointHost is the name or address of the Cluster's API.
	EndpointHost string `json:"endpointHost,omitempty"`
	// PodCIDRs and ServiceCIDRs are the Cluster's, if it has any. They bypass the proxy, and firewalld trusts the pods.
	PodCIDRs     []string `json:"podCIDRs,omitempty"`
	ServiceCIDRs []string `json:"serviceCIDRs,omitempty"`
}

// ProviderID returns the default provider ID of a host's Node: its machine-id as a UUID.
func ProviderID(machineID string) string {
	id := fmt.Sprintf("%032s", machineID)
	return "guestcluster://" + strings.Join([]string{id[:8], id[8:12], id[12:16], id[16:20], id[20:]}, "-")
}
