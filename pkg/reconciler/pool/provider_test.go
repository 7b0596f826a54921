package pool

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	clientfake "opdev.io/guestcluster/pkg/client/clientset/versioned/fake"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

func TestUnsupportedTypeIsReported(t *testing.T) {
	pool := &v1alpha1.ClusterPool{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "p"},
		Spec:       v1alpha1.ClusterPoolSpec{Type: "future", MinSize: 1, MaxSize: 1},
	}
	namespaces := cache.NewIndexer(cache.MetaNamespaceKeyFunc, nil)
	instances := cache.NewSharedIndexInformer(nil, &v1alpha1.ClusterInstance{}, 0, cache.Indexers{})
	leases := cache.NewSharedIndexInformer(nil, &v1alpha1.ClusterLease{}, 0, cache.Indexers{})
	enabled := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "ci", Labels: map[string]string{guestcluster.EnabledLabel: "true"}}}
	if err := errors.Join(namespaces.Add(enabled), index.Instances(instances), index.Leases(leases)); err != nil {
		t.Fatal(err)
	}
	client := clientfake.NewSimpleClientset(pool)
	r := &Reconciler{
		Client: client, Instances: instances.GetIndexer(), Leases: leases.GetIndexer(),
		Namespaces: corelisters.NewNamespaceLister(namespaces), Clock: clock.RealClock{},
	}
	if err := r.ReconcileKind(t.Context(), pool); err != nil {
		t.Fatal(err)
	}
	if actions := client.Actions(); len(actions) != 1 {
		t.Errorf("want only the status write, got %v", actions)
	}
	pool, err := client.GuestclusterV1alpha1().ClusterPools("ci").Get(t.Context(), "p", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	c := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningAllowed)
	if c == nil || c.Status != metav1.ConditionFalse || c.Reason != string(v1alpha1.ReasonUnsupportedType) {
		t.Errorf("ProvisioningAllowed is %+v", c)
	}
}
