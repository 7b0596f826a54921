package broker

import (
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// seeSelector: selector, a lease's pool has matched at some time, and owns its instance.
// A controller cannot know of a label that was changed just now.
func (a *Audit) seeSelector(l *v1alpha1.ClusterLease) {
	if l.Spec.PoolSelector == nil {
		if l.Status.PoolRef != nil {
			a.breach("selector: lease %s has status.poolRef and no selector", l.Name)
		}
		return
	}
	if l.PoolName() != "" && !slices.ContainsFunc(a.labels[l.PoolKey()], func(set labels.Set) bool { return plan.Selects(l, set) }) {
		a.breach("selector: lease %s has pool %s, which it never matched", l.Name, l.PoolKey())
	}
	if ref := l.Status.InstanceRef; ref != nil {
		if i := a.instances[ref.UID]; i != nil && (i.Standalone() || i.Namespace+"/"+i.Spec.PoolRef.Name != l.PoolKey()) {
			a.breach("selector: lease %s has pool %s and instance %s", l.Name, l.PoolKey(), i.Name)
		}
	}
}
