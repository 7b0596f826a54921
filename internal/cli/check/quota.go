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
	for _, need := range []struct {
		key   corev1.ResourceName
		value *resource.Quantity
	}{
		{corev1.ResourceLimitsCPU, resource.NewMilliQuantity(size.MilliCPU, resource.DecimalSI)},
		{corev1.ResourceMemory, memory}, {corev1.ResourceRequestsMemory, memory}, {corev1.ResourceLimitsMemory, memory},
		{corev1.ResourceRequestsStorage, resource.NewQuantity(size.Storage, resource.BinarySI)},
	} {
		if hard, set := quota.Spec.Hard[need.key]; set && hard.Cmp(*need.value) < 0 {
			c.add(Warn, "Quota for "+pool.Name, fmt.Sprintf("one cluster needs %s of %s, and ResourceQuota %s allows %s", need.value, need.key, quota.Name, &hard),
				"kubectl edit resourcequota "+quota.Name+" -n "+c.Namespace)
		}
	}
}
