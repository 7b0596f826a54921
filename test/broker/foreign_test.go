package broker_test

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const otherOperator = "belongs to the operator github.com/opdev/guestcluster"

// otherInstance creates an instance of the other operator, which is deleted with the test.
func (w *world) otherInstance(name string) *v1alpha1.ClusterInstance {
	w.t.Helper()
	i, err := w.instances.Create(w.t.Context(), &v1alpha1.ClusterInstance{
		ObjectMeta: metav1.ObjectMeta{Name: name, Finalizers: []string{"guestcluster.opdev.io/cleanup"}},
		Spec:       v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeCRC, PoolRef: &v1alpha1.OwnerPool{Name: poolName}, Template: byHand()},
	}, metav1.CreateOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		_, _ = w.instances.Patch(context.Background(), name, types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`), metav1.PatchOptions{})
		_ = w.instances.Delete(context.Background(), name, metav1.DeleteOptions{})
	})
	return i
}

func (w *world) awaitForeignEvent(object metav1.Object) {
	w.t.Helper()
	w.eventually("the Event ForeignObject", func(ctx context.Context) string {
		events, err := w.server.Kube.CoreV1().Events("").List(ctx, metav1.ListOptions{FieldSelector: "reason=ForeignObject,involvedObject.uid=" + string(object.GetUID())})
		if err != nil || len(events.Items) == 0 {
			return object.GetName() + " has none"
		}
		return ""
	})
}

func TestOtherOperatorsInstanceTakesASlot(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		theirs := w.otherInstance(poolName + "-0")
		w.pool(size(1, 1))
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonRequestRefused, theirs.Name, otherOperator)
		w.awaitForeignEvent(theirs)
		if live := w.slot(0); live.ResourceVersion != theirs.ResourceVersion {
			t.Errorf("the instance was changed: %+v", live)
		}
	})
}

// The other operator can mark an object that is already cached. A lessee gains nothing by doing so.
func TestLeaseGetsTheOtherOperatorsFinalizer(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(size(1, 0))
		w.lease("bound", nil)
		_, instance := w.bound("bound")
		w.lease("pending", nil)
		w.phase("pending", v1alpha1.LeasePending)
		setFinalizers := func(name, list string) *v1alpha1.ClusterLease {
			t.Helper()
			lease, err := w.leases.Patch(t.Context(), name, types.MergePatchType, []byte(`{"metadata":{"finalizers":[`+list+`]}}`), metav1.PatchOptions{})
			if err != nil {
				t.Fatal(err)
			}
			return lease
		}
		const ours, both = `"guestcluster.opdev.io/lease"`, `"guestcluster.opdev.io/lease","guestcluster.opdev.io/release"`
		setFinalizers("bound", both)
		w.awaitForeignEvent(setFinalizers("pending", both))
		w.release("bound")
		w.destroyed(instance)
		broker.Await(t, w.pools, poolName, func(p *v1alpha1.ClusterPool, _ bool) string {
			if p.Status.PendingLeases+p.Status.LeasedInstances > 0 {
				return "it counts a lease"
			}
			return ""
		})
		if w.phase("pending", v1alpha1.LeasePending).Status.InstanceRef != nil {
			t.Error("the other operator's lease has reserved an instance")
		}
		setFinalizers("bound", ours)
		setFinalizers("pending", ours)
		w.bound("pending")
	})
}
