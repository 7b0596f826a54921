package topology

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// NodeResources are those of a node pod in a namespace without LimitRanges.
func NodeResources(cores int32, memory resource.Quantity) corev1.ResourceRequirements {
	return corev1.ResourceRequirements{
		Requests: corev1.ResourceList{corev1.ResourceMemory: memory, corev1.ResourceCPU: resource.MustParse("100m")},
		Limits:   corev1.ResourceList{corev1.ResourceMemory: memory, corev1.ResourceCPU: *resource.NewQuantity(int64(cores), resource.DecimalSI)},
	}
}

func podFits(t *v1alpha1.ClusterTemplate, limits limitrange.Set) error {
	return explainLimit(limits.FitNode(new(NodeResources(PodNodeSize(t)))), "template.cores or template.memory")
}

func crcFits(t *v1alpha1.ClusterTemplate, limits limitrange.Set) error {
	memory, disk := cmp.Or(t.Memory, new(resource.MustParse(DefaultVMMemory))), cmp.Or(t.RootVolumeSize, new(resource.MustParse(DefaultCRCDisk)))
	_, err := limits.FitVM(limitrange.VM{Cores: cmp.Or(t.Cores, DefaultVMCores), Memory: *memory, CPURequest: t.VMCPURequest})
	return limitrange.Join(
		explainLimit(err, "template.cores or template.memory"),
		explainLimit(limits.AllowsClaim("a VM's disk", *disk), "template.rootVolumeSize; CDI can add 6% to that size"),
	)
}

func explainLimit(err error, fields string) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: change the LimitRange, or %s", err, fields)
}
