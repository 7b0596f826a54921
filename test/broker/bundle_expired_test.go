package broker_test

import (
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func (w *world) allowExpiredBundle() {
	w.t.Helper()
	patch := []byte(`{"spec":{"template":{"allowExpiredBundle":true}}}`)
	if _, err := w.pools.Patch(w.t.Context(), poolName, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

func (g *golden) builtMonthsAgo(months int) {
	g.mark(func(b *v1alpha1.CRCBundle) {
		b.Status.BuildTime = &metav1.Time{Time: time.Now().AddDate(0, -months, 0)}
	})
}

func TestExpiredBundleIsPreparedOnceAPoolAllowsIt(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		b := newBundleWorld(t, func(attempt string) prepareAct {
			return prepareAct{Fail: attempt == "0", ExitCode: 10, Message: "too old: set allowExpiredBundle"}
		})
		b.start()
		w := running(t, nil)
		w.pool(b.pool)
		refused := b.phase(v1alpha1.BundlePending, v1alpha1.ReasonBundleExpired, "too old")
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonBundleExpired, "too old")
		w.allowExpiredBundle()
		if ready := b.ready(); ready.UID != refused.UID {
			t.Error("the bundle was replaced")
		}
		if runs := b.runs(); len(runs) != 2 || paramOf(&runs[1], "allow-expired-bundle") != "true" {
			t.Errorf("want a second run with the override, got %+v", runs)
		}
		w.slot(0)
	})
}

func TestExpiredBundleKeepsItsSparesAndLeases(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, g := runningCRC(t, nil), newBundle(t)
		g.ready()
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(2)(s)
			s.Template, s.MaxSize, s.UpdateStrategy = g.template(), 3, v1alpha1.UpdateRecreate
		})
		w.available(2)
		first, second := w.slot(0).UID, w.slot(1).UID
		g.builtMonthsAgo(14)
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonBundleOld, "13 months")
		g.builtMonthsAgo(25)
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonBundleExpired, "template.allowExpiredBundle")
		w.lease("job", nil)
		w.phase("job", v1alpha1.LeaseBound)
		if total := w.available(1).Status.TotalInstances; total != 2 {
			t.Errorf("the pool has %d instances, want 2", total)
		}
		w.instanceCondition(w.instance(g.template()).Name, v1alpha1.ConditionReady, v1alpha1.ReasonBundleExpired)
		w.allowExpiredBundle()
		w.available(2)
		if w.slot(0).UID != first || w.slot(1).UID != second {
			t.Error("an instance was replaced")
		}
		g.stands()
	})
}

func TestNoBundleIsCreatedForAVersionThatCannotWork(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		for version, want := range map[string]v1alpha1.Verdict{
			"4.19.3": {Reason: v1alpha1.ReasonBundleExpired, Message: "cannot renew"},
			"2.57.0": {Reason: v1alpha1.ReasonInvalidTemplate, Message: "version of crc itself"},
		} {
			w := running(t, nil)
			w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.Type, s.Template.CRCVersion = v1alpha1.TypeCRC, version })
			w.poolCondition(v1alpha1.ConditionProvisioningAllowed, want.Reason, want.Message)
			_, err := w.server.Guest.GuestclusterV1alpha1().CRCBundles().Get(t.Context(), v1alpha1.BundleName(version, ""), metav1.GetOptions{})
			if !apierrors.IsNotFound(err) {
				t.Errorf("bundle %s: error %v, want NotFound", version, err)
			}
		}
	})
}
