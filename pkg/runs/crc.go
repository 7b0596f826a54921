package runs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// What a crc template leaves out.
const (
	defaultMemory         = topology.DefaultVMMemory
	defaultCores          = topology.DefaultVMCores
	defaultRootVolumeSize = topology.DefaultCRCDisk
)

// These are filled only for some pools, so a Pipeline gives them a default.
const (
	paramCPURequest        = "cpu-request"
	paramSchedulingTimeout = "scheduling-timeout"
	paramSourceCA          = "source-ca"
	paramSourceLogin       = "source-login"
)

// ValidateProvisioning refuses a Pipeline that would ignore a setting of provisioning, which may be nil.
func ValidateProvisioning(pipeline *pipelinev1.Pipeline, p *v1alpha1.Provisioning) error {
	if p == nil || p.SchedulingTimeout == nil || declares(pipeline.Spec.Params, paramSchedulingTimeout) {
		return nil
	}
	return &InvalidError{Pipeline: pipeline.Name, Problem: fmt.Sprintf(
		"declare the param %q and pass it to Task boot-vm as schedule-grace, or remove provisioning.schedulingTimeout", paramSchedulingTimeout)}
}

// cpuRequestProblem refuses a Pipeline that would ignore template.vmCPURequest.
func cpuRequestProblem(declared pipelinev1.ParamSpecs, t *v1alpha1.ClusterTemplate) string {
	if t.VMCPURequest == nil || declares(declared, paramCPURequest) {
		return ""
	}
	return fmt.Sprintf("declare the param %q and pass it to Task boot-vm, or remove template.vmCPURequest", paramCPURequest)
}

// crcValues are the params of crc. The volume to clone is the one that was
// recorded, never one that the template names.
func crcValues(i *v1alpha1.ClusterInstance) map[string]string {
	t := &i.Spec.Template
	values := map[string]string{
		ParamSourceNamespace: "", ParamSourceVolume: "", ParamSourceURL: "",
		ParamRootVolumeSize: quantity(t.RootVolumeSize, defaultRootVolumeSize),
		ParamStorageClass:   t.StorageClassName,
		ParamMemory:         quantity(t.Memory, defaultMemory),
		ParamCores:          fmt.Sprint(cmp.Or(t.Cores, defaultCores)),
		ParamNodeSelector:   pairs(t.VMNodeSelector),
		ParamArch:           cmp.Or(t.CRCArch, v1alpha1.DefaultArch),
	}
	if t.VMCPURequest != nil {
		values[paramCPURequest] = t.VMCPURequest.String()
	}
	if p := i.Spec.Provisioning; p != nil && p.SchedulingTimeout != nil {
		values[paramSchedulingTimeout] = p.SchedulingTimeout.Duration.Duration.String()
	}
	switch bundle := i.ChosenBundle(); {
	case i.Bundle() == "":
		values[ParamSourceURL] = t.ReleaseImage
		values[paramSourceCA], values[paramSourceLogin] = crcbundle.ImportCAName(i), crcbundle.ImportLoginName(i)
	case bundle != nil:
		values[ParamSourceNamespace], values[ParamSourceVolume] = guestcluster.BundleNamespace, bundle.Name
	}
	return values
}

func quantity(q *resource.Quantity, otherwise string) string {
	if q == nil {
		return otherwise
	}
	return q.String()
}

// pairs is key=value,key=value in order of keys.
func pairs(selector map[string]v1alpha1.LabelValue) string {
	var list []string
	for _, key := range slices.Sorted(maps.Keys(selector)) {
		list = append(list, key+"="+string(selector[key]))
	}
	return strings.Join(list, ",")
}
