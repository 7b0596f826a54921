package broker_test

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// Invariants 4, 7 and 13: the instance occupies a slot's name, and is not the pool's.
func TestPoolRefWithoutUIDIsStandalone(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		created, err := w.instances.Create(t.Context(), &v1alpha1.ClusterInstance{
			ObjectMeta: metav1.ObjectMeta{Name: "pool-0"},
			Spec: v1alpha1.ClusterInstanceSpec{
				Type: v1alpha1.TypeCustom, PoolRef: &v1alpha1.OwnerPool{Name: poolName}, Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline},
			},
		}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		w.instanceCondition(created.Name, v1alpha1.ConditionReady, v1alpha1.ReasonInstanceReady)
		w.pool(size(2, 2))
		pool := w.available(1)
		w.lease("job", nil)
		if _, i := w.bound("job"); i.Name != "pool-1" || pool.Status.TotalInstances != 1 {
			t.Errorf("bound %s; the pool counts %d instances", i.Name, pool.Status.TotalInstances)
		}
		w.release("job")
		if err := w.pools.Delete(t.Context(), poolName, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		broker.Gone[*v1alpha1.ClusterPool](t, w.pools, pool)
		if i := w.slot(0); i.UID != created.UID || i.DeletionTimestamp != nil {
			t.Error("the instance was deleted with the pool")
		}
		if err := w.instances.Delete(t.Context(), created.Name, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	})
}

func TestRecreateServesLeasesWhileThePullSecretChurns(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		var w crcWorld
		w = newCRCWorld(t, func(string, string) broker.Act { // during every run
			rotated := strings.Replace(goodPullSecret, "quay.io", w.server.Name("registry")+".test", 1)
			secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: guestcluster.DefaultPullSecret}, StringData: map[string]string{guestcluster.DockerConfigKey: rotated}}
			time.Sleep(pause) // until the instance has recorded the run
			_, err := w.server.Kube.CoreV1().Secrets(w.namespace).Update(t.Context(), secret, metav1.UpdateOptions{})
			if err == nil { // Secrets are not watched: enqueue the pool
				_, err = w.pools.Patch(t.Context(), poolName, types.MergePatchType, []byte(`{"metadata":{"labels":{"n":"`+w.server.Name("n")+`"}}}`), metav1.PatchOptions{})
			}
			if err != nil && t.Context().Err() == nil {
				t.Error(err)
			}
			return broker.Act{Delay: time.Second}
		})
		w.start()
		t.Cleanup(w.giveBack)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(0)(s)
			s.UpdateStrategy = v1alpha1.UpdateRecreate
		})
		w.lease("job", nil)
		w.phase("job", v1alpha1.LeaseBound)
	})
}
