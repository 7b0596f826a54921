package pool

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// markRestricted reports who can reach clusters that accept public credentials.
func (r *Reconciler) markRestricted(pool *v1alpha1.ClusterPool) {
	if !topology.Of(pool.Spec.Type).PublicCredentials {
		return
	}
	// Assume that the Route API is served: without it, a template that would use a Route gets no cluster at all.
	exposure := plan.Exposure(pool.Spec.Type, &pool.Spec.Template, true)
	instances, _ := index.InstancesInSlots(r.Instances, pool.Namespace+"/"+pool.Name) // NewController has added the index
	v := plan.APIRestricted(pool, exposure, instances, r.exposure.Current().AlwaysAllowed)
	condition := metav1.Condition{Type: v1alpha1.ConditionAPIRestricted, Status: metav1.ConditionFalse, Reason: string(v.Reason), Message: v.Message, ObservedGeneration: pool.Generation}
	if v.OK {
		condition.Status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(&pool.Status.Conditions, condition)
}
