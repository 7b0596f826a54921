package index

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHandleAllSkipsOnlyRenewals(t *testing.T) {
	now := metav1.Now()
	for name, change := range map[string]func(*v1alpha1.ClusterLease){
		"renewal":  func(*v1alpha1.ClusterLease) {},
		"resync":   func(l *v1alpha1.ClusterLease) { l.Spec.RenewTime = nil },
		"release":  func(l *v1alpha1.ClusterLease) { l.Spec.Release = true },
		"status":   func(l *v1alpha1.ClusterLease) { l.Status.Phase = v1alpha1.LeaseBound },
		"deletion": func(l *v1alpha1.ClusterLease) { l.DeletionTimestamp = &now },
	} {
		before := &v1alpha1.ClusterLease{Spec: v1alpha1.ClusterLeaseSpec{HeartbeatTimeout: &v1alpha1.Duration{}}}
		after, handled := before.DeepCopy(), false
		after.Spec.RenewTime, after.Generation, after.ResourceVersion = &now, 2, "2"
		change(after)
		HandleAll(func(any) { handled = true }).OnUpdate(before, after)
		if handled == (name == "renewal") {
			t.Errorf("%s: handled is %t", name, handled)
		}
	}
}
