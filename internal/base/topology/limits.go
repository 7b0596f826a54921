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
func NodeResources(cores int32, memory resource.Quantity, t *v1alpha1.PodTemplate) corev1.ResourceRequirements {
	r := corev1.ResourceRequirements{
		Requests: corev1.ResourceList{corev1.ResourceMemory: memory, corev1.ResourceCPU: resource.MustParse("100m")},
		Limits:   corev1.ResourceList{corev1.ResourceMemory: memory, corev1.ResourceCPU: *resource.NewQuantity(int64(cores), resource.DecimalSI)},
	}
	if t != nil && t.CPURequest != nil {
		r.Requests[corev1.ResourceCPU] = t.CPURequest.DeepCopy()
	}
	if t != nil && t.DiskLimit != nil {
		r.Requests[corev1.ResourceEphemeralStorage], r.Limits[corev1.ResourceEphemeralStorage] = t.DiskLimit.DeepCopy(), t.DiskLimit.DeepCopy()
	}
	return r
}

func podFits(t *v1alpha1.ClusterTemplate, limits limitrange.Set) error {
	cores, memory := PodNodeSize(t)
	fields := "template.cores or template.memory"
	if t.Pod != nil && t.Pod.DiskLimit != nil {
		fields = "template.cores, template.memory or template.pod.diskLimit"
	}
	return explainLimit(limits.FitNode(new(NodeResources(cores, memory, t.Pod))), fields)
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
