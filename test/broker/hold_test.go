package broker_test

import (
	"testing"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	"github.com/tektoncd/pipeline/pkg/apis/pipeline/v1beta1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestCustomRunMatrixOverPools(t *testing.T) {
	inMemory(t, func(t *testing.T) {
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
	})
}
