package index

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHandleUnlessKeepsWhatNoFilterMaySkip(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*v1alpha1.ClusterLease)
		handled int
	}{
		"update":      {func(*v1alpha1.ClusterLease) {}, 0},
		"resync":      {func(l *v1alpha1.ClusterLease) { l.ResourceVersion = "1" }, 1},
		"replacement": {func(l *v1alpha1.ClusterLease) { l.UID = "other" }, 2},
		"other pool":  {func(l *v1alpha1.ClusterLease) { l.MarkPool("b") }, 2},
	} {
		before := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "1"}, Spec: v1alpha1.ClusterLeaseSpec{PoolSelector: &v1alpha1.PoolSelector{}}}
		before.MarkPool("a")
		after, handled := before.DeepCopy(), 0
		after.ResourceVersion = "2"
		c.change(after)
		HandleUnless(func(_, _ *v1alpha1.ClusterLease) bool { return true }, func(any) { handled++ }).OnUpdate(before, after)
		if handled != c.handled {
			t.Errorf("%s: handled %d times, want %d", name, handled, c.handled)
		}
	}
}
