package runs

import (
	"cmp"
	"fmt"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// What an hcp template leaves out, besides memory and cores.
const (
	defaultNodeVolumeSize     = topology.DefaultHCPDisk
	defaultReplicas           = topology.DefaultHCPNodes
	defaultAvailabilityPolicy = "SingleReplica"
)

// hcpValues are the params of hcp.
func hcpValues(i *v1alpha1.ClusterInstance) map[string]string {
	t := &i.Spec.Template
	values := map[string]string{
		ParamHostedCluster:      i.HostedClusterName(),
		ParamServingSecret:      i.ServingSecretName(),
		ParamReleaseImage:       t.ReleaseImage,
		ParamAvailabilityPolicy: cmp.Or(t.ControllerAvailabilityPolicy, defaultAvailabilityPolicy),
		ParamReplicas:           fmt.Sprint(cmp.Or(t.NodePoolReplicas, defaultReplicas)),
		ParamSSHKey:             "",
		ParamRootVolumeSize:     quantity(t.RootVolumeSize, defaultNodeVolumeSize),
		ParamStorageClass:       t.StorageClassName,
		ParamMemory:             quantity(t.Memory, defaultMemory),
		ParamCores:              fmt.Sprint(cmp.Or(t.Cores, defaultCores)),
		ParamNodeSelector:       pairs(t.VMNodeSelector),
		// HyperShift knows no other on KubeVirt.
		ParamArch: "amd64",
	}
	if t.HCPWorkerSSHKeyRef != nil {
		values[ParamSSHKey] = "true"
	}
	return values
}
