package index

import (
	"k8s.io/apimachinery/pkg/api/equality"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// onlyRenewed reports whether an update changed a lease's renewTime and nothing else.
func onlyRenewed(before, after any) bool {
	was, wasLease := before.(*v1alpha1.ClusterLease)
	is, isLease := after.(*v1alpha1.ClusterLease)
	if !wasLease || !isLease || is.Spec.HeartbeatTimeout == nil || was.Spec.RenewTime.Equal(is.Spec.RenewTime) {
		return false
	}
	renewed := *was
	renewed.Spec.RenewTime, renewed.TypeMeta = is.Spec.RenewTime, is.TypeMeta
	renewed.Generation, renewed.ResourceVersion, renewed.ManagedFields = is.Generation, is.ResourceVersion, is.ManagedFields
	return equality.Semantic.DeepEqual(&renewed, is)
}
