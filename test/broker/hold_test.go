package broker_test

import (
	"testing"
	"time"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	"github.com/tektoncd/pipeline/pkg/apis/pipeline/v1beta1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestCustomRunHoldsOnFailure(t *testing.T) {
	if _, err := exporter(); err != nil {
		t.Fatal(err)
	}
	w := running(t, nil)
	w.pool(size(1, 0))
	owner := w.holder("build")
	w.acquire("acquire", owner, map[string]string{"hold-on-failure": "2h"}, nil)
	w.ran("acquire", corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded)
	w.customRun("release", releaseKind, owner, nil, nil)
	w.ran("release", corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded, "held for 2h", "kubectl get secret")

	w.endHolder("build", corev1.ConditionFalse, "Failed")
	if err := shared.Tekton.TektonV1().PipelineRuns(w.namespace).Delete(t.Context(), "build", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	lease := w.reason(leaseOf(owner), v1alpha1.ReasonHeldOnFailure)
	if len(lease.OwnerReferences) > 0 {
		t.Errorf("the lease would be collected with %v", lease.OwnerReferences)
	}
	w.wantValues("guestcluster_held_leases", map[string]float64{"pool": 1})

	if _, err := w.leases.Patch(t.Context(), lease.Name, types.MergePatchType, []byte(`{"spec":{"holdOnFailure":"9h"}}`), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	extended := w.reason(lease.Name, v1alpha1.ReasonHeldOnFailure, "capped by the pool's maxHold")
	if term := extended.Status.ExpiresAt.Sub(lease.Status.HeldTime.Time); term != 4*time.Hour {
		t.Errorf("the extended hold lasts %s, want the default maxHold", term)
	}
	w.release(lease.Name)
	w.reason(lease.Name, v1alpha1.ReasonReleased)
	w.wantValues("guestcluster_held_leases", map[string]float64{"pool": 0})
}

func TestCustomRunMatrixOverPools(t *testing.T) {
	t.Parallel()
	w := running(t, nil)
	other := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: w.pool(size(1, 0)).Spec}
	if _, err := w.pools.Create(t.Context(), other, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	owner, pools := w.holder("build"), []string{poolName, other.Name}
	for _, pool := range pools {
		w.acquire(pool, owner, map[string]string{"pool": pool}, func(r *v1beta1.CustomRun) {
			r.Labels = map[string]string{pipeline.PipelineTaskLabelKey: "acquire"}
		})
	}
	var leases []string
	for _, pool := range pools {
		lease, instance := w.bound(resultsOf(w.ran(pool, corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded))["lease"])
		if instance.Spec.PoolRef.Name != pool {
			t.Errorf("the run for pool %s got instance %s", pool, instance.Name)
		}
		leases = append(leases, lease.Name)
	}
	w.customRun("release", releaseKind, owner, map[string]string{"all": "true"}, nil)
	w.ran("release", corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded, leases...)
	for _, name := range leases {
		w.reason(name, v1alpha1.ReasonReleased)
	}
}
