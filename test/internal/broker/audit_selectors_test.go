package broker

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAuditOfSelectors(t *testing.T) {
	for pool, want := range map[string]string{"small": "", "also-small": "and instance small-0", "large": "never matched", "": "and instance small-0"} {
		a := NewAudit()
		for name, tier := range map[string]string{"small": "small", "also-small": "small", "large": "large"} {
			a.seePool(&v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"tier": tier}}}, false)
		}
		a.instances["i"] = &v1alpha1.ClusterInstance{
			ObjectMeta: metav1.ObjectMeta{Name: "small-0"}, Spec: v1alpha1.ClusterInstanceSpec{PoolRef: &v1alpha1.OwnerPool{Name: "small", UID: "p"}},
		}
		l := &v1alpha1.ClusterLease{Spec: v1alpha1.ClusterLeaseSpec{PoolSelector: &v1alpha1.PoolSelector{MatchLabels: map[string]v1alpha1.LabelValue{"tier": "small"}}}}
		l.MarkPool(pool)
		l.Status.InstanceRef = &v1alpha1.ObjectReference{UID: "i"}
		a.seeSelector(l)
		if got := strings.Join(a.Breaches(), "; "); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("pool %q: got %q, want %q", pool, got, want)
		}
	}
}
