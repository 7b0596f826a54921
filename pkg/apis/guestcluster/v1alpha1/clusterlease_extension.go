package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ConditionExtendable is present, and False, on a bound lease while its pool does not allow its namespace.
const ConditionExtendable = "Extendable"

// ExtensionRefusal says why the lease gets no extension and no hold. It is empty if it can get them.
func (s *ClusterLeaseStatus) ExtensionRefusal() string {
	if c := meta.FindStatusCondition(s.Conditions, ConditionExtendable); c != nil {
		return c.Message
	}
	return ""
}

// MarkExtensionRefusal sets that text. Call it before MarkTTL or MarkHeld, which quote it.
func (l *ClusterLease) MarkExtensionRefusal(cause string) {
	if cause == "" {
		meta.RemoveStatusCondition(&l.Status.Conditions, ConditionExtendable)
		return
	}
	setCondition(&l.Status.Conditions, l.statusGeneration(), ConditionExtendable, metav1.ConditionFalse, ReasonNamespaceNotAllowed, cause)
}
