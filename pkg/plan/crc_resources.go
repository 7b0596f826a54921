package plan

import (
	"cmp"
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// expandedPercent is the least share of the requested size that the root file system of an expanded disk has.
// The rest goes to the volume's own file system and to the guest's other partitions.
const expandedPercent = 85

// RootDiskShortfall says that a guest's root file system is smaller than requested, or returns "".
// measured is its size in bytes; earlier releases' steps report none.
func RootDiskShortfall(t *v1alpha1.ClusterTemplate, measured string) string {
	requested := cmp.Or(t.RootVolumeSize, new(resource.MustParse(topology.DefaultCRCDisk))).Value()
	size, err := strconv.ParseInt(measured, 10, 64)
	if err != nil || size <= 0 || size >= requested/100*expandedPercent {
		return ""
	}
	return fmt.Sprintf("the guest's root file system has %.1f GiB, but template.rootVolumeSize is %.1f GiB, so tests may meet DiskPressure: "+
		"KubeVirt before 1.9 enlarges a cloned disk only with the feature gate ExpandDisks; enable it and replace the instance", float64(size)/(1<<30), float64(requested)/(1<<30))
}

func cpuRequestProblem(request *resource.Quantity, cores int32) string {
	if request == nil {
		return ""
	}
	given := request.DeepCopy() // Cmp and String write to a Quantity, and this one is in a cache
	if given.CmpInt64(int64(cores)) <= 0 {
		return ""
	}
	return fmt.Sprintf("template.vmCPURequest %s exceeds the VM's %d cores: lower it, or raise template.cores; write thousandths of a core as in 1500m", given.String(), cores)
}
