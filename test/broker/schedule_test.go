package broker_test

import (
	"path/filepath"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

func (w *world) scheduledSize(want string) *v1alpha1.ClusterPool {
	w.t.Helper()
	return broker.Await(w.t, w.pools, poolName, func(p *v1alpha1.ClusterPool, _ bool) string {
		if got := plan.ScheduleText(p.Status.Schedule); got != want {
			return "the size is " + got
		}
		return ""
	})
}

func (w *world) patchPool(name, patch string) {
	w.t.Helper()
	if _, err := w.pools.Patch(w.t.Context(), name, types.JSONPatchType, []byte(patch), metav1.PatchOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

// TestScheduleExample applies the example's sizes and schedules to a type that needs no bundle.
// It begins on the first Monday of summer time.
func TestScheduleExample(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		var example v1alpha1.ClusterPool
		objects, err := server.ReadFile(filepath.Join(server.Root(), "examples/capacity/scheduled-pool.yaml"))
		if err == nil {
			err = runtime.DefaultUnstructuredConverter.FromUnstructured(objects[0].Object, &example)
		}
		if err != nil {
			t.Fatal(err)
		}
		w := newWorld(t, nil)
		w.clock = &skewed{off: time.Until(time.Date(2026, 3, 30, 4, 59, 0, 0, time.UTC))}
		first := w.start()
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.WarmSpares, s.MaxSize, s.Schedules = example.Spec.WarmSpares, example.Spec.MaxSize, example.Spec.Schedules
		})
		const base, working = "minSize 0, warmSpares 1 (base values)", "minSize 0, warmSpares 3 (schedule working-hours)"
		w.scheduledSize(base + "; from 2026-03-30T05:00:00Z " + working)
		w.available(1)
		time.Sleep(time.Minute) // no event follows: the pool's own timer must notice
		w.scheduledSize(working + "; from 2026-03-30T16:00:00Z " + base)
		w.available(3)

		first.Stop()
		w.lease(job, nil)
		w.start()
		t.Cleanup(w.giveBack)
		w.bound(job)
		w.slot(3)
		if pool := w.available(3); pool.Generation != 1 || pool.Spec.WarmSpares != 1 || pool.Status.SurplusSince != nil {
			t.Errorf("after a restart: generation %d, warmSpares %d, surplus since %v", pool.Generation, pool.Spec.WarmSpares, pool.Status.SurplusSince)
		}

		w.patchPool(poolName, `[{"op": "replace", "path": "/spec/schedules/0/timeZone", "value": "Europe/Berlim"}]`)
		w.poolCondition(v1alpha1.ConditionSchedulesValid, v1alpha1.ReasonInvalidSchedule, `schedule holidays: timeZone "Europe/Berlim"`)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidSchedule)
		w.scheduledSize(base)
		time.Sleep(plan.SurplusDelay)
		w.patchPool(poolName, `[{"op": "remove", "path": "/spec/schedules"}]`)
		w.available(1)
		if lacks := conditionLacks(w.scheduledSize("").Status.Conditions, v1alpha1.ConditionSchedulesValid, "", nil); lacks != "no condition SchedulesValid" {
			t.Errorf("without schedules: %s", lacks)
		}
	})
}
