package plan

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestServesDespiteInputs(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*v1alpha1.ClusterInstance)
		want   bool
	}{
		"created while the lease waited": {func(*v1alpha1.ClusterInstance) {}, true},
		"created before the lease":       {func(i *v1alpha1.ClusterInstance) { i.CreationTimestamp.Time = i.CreationTimestamp.Add(-time.Second) }, false},
		"other labels":                   {func(i *v1alpha1.ClusterInstance) { i.Spec.Template.Labels = map[string]v1alpha1.LabelValue{"a": "b"} }, true},
		"another template":               {func(i *v1alpha1.ClusterInstance) { i.Spec.Template.Cores = 8 }, false},
		"claimed":                        {func(i *v1alpha1.ClusterInstance) { i.Spec.ClaimRef = &v1alpha1.ClaimReference{} }, false},
		"not Ready":                      {func(i *v1alpha1.ClusterInstance) { i.Status.Conditions = nil }, false},
	} {
		pool, l := hashedPool(v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCustom, UpdateStrategy: v1alpha1.UpdateRecreate}), newLease()
		i := &v1alpha1.ClusterInstance{
			ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.InstanceName(pool.Name, 0), CreationTimestamp: l.CreationTimestamp},
			Spec:       v1alpha1.ClusterInstanceSpec{Type: pool.Spec.Type, PoolRef: &v1alpha1.OwnerPool{UID: pool.UID}, Slot: new(int32)},
		}
		i.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}}
		i.Status.ReadyTime = &l.CreationTimestamp
		row.change(i)
		if got := ServesDespiteInputs(pool, i, "new", l); got != row.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
