package runs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"k8s.io/apimachinery/pkg/api/resource"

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

// paramCPURequest is filled only if the template sets it, so a Pipeline gives it a default.
const paramCPURequest = "cpu-request"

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
	switch bundle := i.ChosenBundle(); {
	case i.Bundle() == "":
		values[ParamSourceURL] = t.ReleaseImage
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
