package broker_test

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestNewPoolShowsAnInvalidSchedule(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.WarmSpares, s.Schedules = 0, []v1alpha1.PoolSchedule{{Name: "weekend", Cron: "0 0 * * sat-sun", Duration: *duration(time.Hour)}}
		})
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidSchedule, "schedule weekend")
		w.awaitTold("ClusterPool", poolName, string(v1alpha1.ReasonInvalidSchedule))
	})
}

func TestEmptyPoolShowsABudgetThatIsTooSmall(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.budget(2)
		w.start()
		t.Cleanup(w.giveBack)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.WarmSpares, s.Template.Cores = 0, 4 })
		pool := w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonBudgetTooSmall, "allows 2 of", "one instance needs 4")
		if !meta.IsStatusConditionFalse(pool.Status.Conditions, v1alpha1.ConditionReady) {
			t.Errorf("the conditions are %v", pool.Status.Conditions)
		}
		w.awaitTold("ClusterPool", poolName, string(v1alpha1.ReasonBudgetTooSmall))
		w.changeBudget(3)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonBudgetTooSmall, "allows 3 of")

		w.lease(job, nil)
		w.reason(job, v1alpha1.ReasonWaitingForBudget, "one instance needs 4")
		w.changeBudget(4)
		w.bound(job)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
	})
}
