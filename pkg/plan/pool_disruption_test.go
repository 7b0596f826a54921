package plan

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestDisruptedInstancesCountOnlyIfThatRecurs(t *testing.T) {
	for name, row := range map[string]struct {
		reason  v1alpha1.Reason
		seconds []int
		want    int32
	}{
		"one eviction":                {v1alpha1.ReasonNodeLost, []int{0}, 0},
		"a drain that takes several":  {v1alpha1.ReasonNodeLost, []int{0, 0, 1, 5, 20}, 0},
		"each successor is lost too":  {v1alpha1.ReasonNodeLost, []int{0, 300, 600, 900}, 3},
		"successors are lost quickly": {v1alpha1.ReasonNodeLost, []int{0, 40, 80, 120, 160}, 2},
		"one cordon after another":    {v1alpha1.ReasonMachineCordoned, []int{0, 300, 600, 900}, 0},
	} {
		facts := PoolFacts{Spec: v1alpha1.ClusterPoolSpec{MaxSize: 1}}
		for n, second := range row.seconds {
			now, uid := time.Date(2030, 1, 1, 0, 0, second, 0, time.UTC), types.UID(fmt.Sprint(n))
			failure := &v1alpha1.FailureStatus{InstanceUID: uid, Reason: string(row.reason), Time: *ptrTime(now), Disrupted: true}
			facts.Instances = []PoolInstance{{UID: uid, Failed: true, Failure: failure}}
			facts.Status = Pool(facts, now).Status
		}
		if facts.Status.ConsecutiveFailures != row.want {
			t.Errorf("%s: %d failures count, want %d", name, facts.Status.ConsecutiveFailures, row.want)
		}
	}
}
