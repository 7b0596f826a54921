package runs

import (
	"cmp"
	"fmt"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/internal/base/hostedcluster"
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
	for _, s := range hcpSettings(t) {
		values[s.param] = s.value
	}
	return values
}

// hcpSetting is a field of template.hcp with the param that carries it.
type hcpSetting struct{ field, param, value string }

// hcpSettings are filled only if the template sets them, so a Pipeline gives their params defaults.
func hcpSettings(t *v1alpha1.ClusterTemplate) []hcpSetting {
	hcp := cmp.Or(t.HCP, &v1alpha1.HCPTemplate{})
	return slices.DeleteFunc([]hcpSetting{
		{"podCIDR", hostedcluster.PodCIDRParam, hcp.PodCIDR},
		{"serviceCIDR", hostedcluster.ServiceCIDRParam, hcp.ServiceCIDR},
		{"apiPublishing", hostedcluster.APIPublishingParam, string(hcp.APIPublishing)},
	}, func(s hcpSetting) bool { return s.value == "" })
}

// hcpSettingProblem refuses a Pipeline or template.params that would ignore a field of template.hcp.
func hcpSettingProblem(declared pipelinev1.ParamSpecs, t *v1alpha1.ClusterTemplate) string {
	for _, s := range hcpSettings(t) {
		if _, given := t.Params[s.param]; given {
			return fmt.Sprintf("template.params.%s and template.hcp.%s set the same param: remove one of them", s.param, s.field)
		}
		// Without the param, Task create-hosted-cluster uses a load balancer.
		if !declares(declared, s.param) && s.value != string(v1alpha1.PublishLoadBalancer) {
			return fmt.Sprintf("declare the param %q and pass it to Task create-hosted-cluster, or remove template.hcp.%s", s.param, s.field)
		}
	}
	return ""
}
