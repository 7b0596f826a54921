package instance

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

func TestLeaseEnqueuesItsInstanceWhenTheClaimNoLongerStands(t *testing.T) {
	i, before := &v1alpha1.ClusterInstance{}, &v1alpha1.ClusterLease{}
	i.Name, i.UID, before.Name, before.UID = "pool-0", "instance", "job", "lease"
	i.Spec.ClaimRef = new(before.Claim())
	for _, phase := range []v1alpha1.LeasePhase{v1alpha1.LeasePending, v1alpha1.LeaseBound, v1alpha1.LeaseReleasing, v1alpha1.LeaseReleased, v1alpha1.LeaseFailed} {
		after, enqueued := before.DeepCopy(), false
		after.ResourceVersion, after.Status.Phase, after.Status.InstanceRef = "2", phase, new(i.Reference())
		handler := leaseHandler(func(key types.NamespacedName) { enqueued = key == keyOf(i) })
		if handler.OnUpdate(before, after); enqueued == plan.ClaimStands(i, after) {
			t.Errorf("%s: enqueued is %t", phase, enqueued)
		}
		if handler.OnDelete(after); !enqueued {
			t.Errorf("%s: the deletion enqueued nothing", phase)
		}
	}
}
