package check

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// quotaHolds warns of a quota that is smaller than one cluster. KubeVirt may overcommit memory, so that is not certain to fail.
func (c *checker) quotaHolds(quota *corev1.ResourceQuota, pool v1alpha1.ClusterPool) {
	inNamespace := topology.Of(pool.Spec.Type).Fits != nil
	if !inNamespace || len(quota.Spec.Scopes) > 0 || quota.Spec.ScopeSelector != nil {
		return
	}
	size := topology.SizeOf(pool.Spec.Type, &pool.Spec.Template)
	memory := resource.NewQuantity(size.Memory, resource.BinarySI)
	type amount struct {
		key   corev1.ResourceName
		value *resource.Quantity
	}
	needs := []amount{
		{corev1.ResourceLimitsCPU, resource.NewMilliQuantity(size.MilliCPU, resource.DecimalSI)},
		{corev1.ResourceMemory, memory}, {corev1.ResourceRequestsMemory, memory}, {corev1.ResourceLimitsMemory, memory},
	}
	storage := resource.NewQuantity(size.Storage, resource.BinarySI)
	if t := &pool.Spec.Template; t.Pod == nil {
		needs = append(needs, amount{corev1.ResourceRequestsStorage, storage})
	} else {
		cores, each := topology.PodNodeSize(t)
		cpu := topology.NodeResources(cores, each, t.Pod).Requests[corev1.ResourceCPU]
		cpu.Mul(int64(t.Pod.Workers) + 1)
		needs = append(needs, amount{corev1.ResourceCPU, &cpu}, amount{corev1.ResourceRequestsCPU, &cpu}, amount{corev1.ResourceEphemeralStorage, storage},
			amount{corev1.ResourceRequestsEphemeralStorage, storage}, amount{corev1.ResourceLimitsEphemeralStorage, storage})
	}
	for _, need := range needs {
		if hard, set := quota.Spec.Hard[need.key]; set && hard.Cmp(*need.value) < 0 {
			c.add(Warn, "Quota for "+pool.Name, fmt.Sprintf("one cluster needs %s of %s, and ResourceQuota %s allows %s", need.value, need.key, quota.Name, &hard),
				"kubectl edit resourcequota "+quota.Name+" -n "+c.Namespace)
		}
	}
}
