package broker_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func (w *world) patchPoolSpec(spec string) {
	w.t.Helper()
	if _, err := w.pools.Patch(w.t.Context(), poolName, types.MergePatchType, []byte(`{"spec": `+spec+`}`), metav1.PatchOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

func TestAnOpenCRCPoolWarnsAndWorks(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.Type, s.Provisioning, s.MaxSize = v1alpha1.TypeCRC, nil, 1
			s.Template = v1alpha1.ClusterTemplate{ReleaseImage: "https://disks.test/crc.qcow2", BundleSSHKeyRef: &v1alpha1.LocalReference{Name: bootKeySecret}}
			s.Template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureRoute}
		})
		pool := w.poolCondition(v1alpha1.ConditionAPIRestricted, v1alpha1.ReasonPublicCredentialsExposed, "template.allowedSourceRanges")
		if !meta.IsStatusConditionFalse(pool.Status.Conditions, v1alpha1.ConditionAPIRestricted) || !meta.IsStatusConditionTrue(pool.Status.Conditions, v1alpha1.ConditionReady) {
			t.Errorf("the conditions are %+v", pool.Status.Conditions)
		}
		w.lease(job, nil)
		w.phase(job, v1alpha1.LeaseBound)

		w.patchPoolSpec(`{"template": {"allowedSourceRanges": ["192.0.2.0/24"]}}`)
		w.poolCondition(v1alpha1.ConditionAPIRestricted, v1alpha1.ReasonPublicCredentialsExposed, "instance pool-0")
		w.release(job)
		w.poolCondition(v1alpha1.ConditionAPIRestricted, v1alpha1.ReasonAccessLimited)
	})
}

func TestACRCPoolIsNotPublishedByDefault(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(1)(s)
			s.Template.Exposure = nil
		})
		w.available(1)
		w.poolCondition(v1alpha1.ConditionAPIRestricted, v1alpha1.ReasonAccessLimited, "the pods of the management cluster")
		if got := w.slot(0).Status.Exposure; got != v1alpha1.ExposureClusterIP {
			t.Errorf("the exposure is %s", got)
		}
	})
}

func TestAPoolWithoutPublicCredentialsHasNoSuchCondition(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(nil)
		if c := meta.FindStatusCondition(w.available(1).Status.Conditions, v1alpha1.ConditionAPIRestricted); c != nil {
			t.Errorf("got %+v", c)
		}
	})
}
