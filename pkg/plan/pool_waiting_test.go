package plan

import (
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestPoolWithInstancesThatWaitForHosts(t *testing.T) {
	at := time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)
	current := PoolInstance{Name: "spare", Ready: true, ReadyTime: at.Add(-2 * time.Hour)}
	outdated, unreachable := current, current
	outdated.Stale = true
	unreachable.Ready, unreachable.UnreachableSince = false, at.Add(-time.Hour)
	for name, row := range map[string]struct {
		spare            PoolInstance
		waited, requeue  time.Duration
		spares           int32
		pending, created int
		deleted          string
		hidden           bool
	}{
		"an allocation under way is not reported":    {spare: current, spares: 2, waited: time.Second, requeue: 4 * time.Second, hidden: true},
		"a long wait is no failure":                  {spare: current, spares: 2, waited: 48 * time.Hour},
		"a wait for a reset paces replacement":       {spare: outdated, spares: 2, waited: time.Minute, requeue: 4 * time.Minute},
		"a long wait does not block replacement":     {spare: outdated, spares: 2, waited: time.Hour, deleted: "spare"},
		"a short wait counts toward maxConcurrent":   {spare: current, spares: 3, waited: time.Minute, requeue: 4 * time.Minute},
		"a long wait does not keep the pool short":   {spare: outdated, spares: 3, waited: time.Hour, created: 1},
		"an unwanted instance stops waiting":         {spare: current, spares: 1, waited: time.Hour, deleted: "waiter"},
		"an unreachable spare yields to a lease":     {spare: unreachable, pending: 1, waited: time.Hour, deleted: "spare"},
		"an unreachable spare stays without a lease": {spare: unreachable, spares: 2, waited: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			got := Pool(PoolFacts{
				Spec:      v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeHost, MaxSize: 3, MaxConcurrent: 1, WarmSpares: row.spares},
				Instances: []PoolInstance{row.spare, {Name: "waiter", Slot: 1, WaitingSince: at.Add(-row.waited), WaitingFor: "a worker"}},
				Pending:   row.pending, Allowed: v1alpha1.Verdict{OK: true},
			}, at)
			deleted := ""
			for _, d := range got.Delete {
				deleted += d.Name
			}
			if deleted != row.deleted || len(got.Create) != row.created || got.LookAgain != row.requeue || !got.Healthy.OK {
				t.Errorf("deleted %q, created %v, requeue after %s, healthy %t", deleted, got.Create, got.LookAgain, got.Healthy.OK)
			}
			if reported := (v1alpha1.Verdict{Reason: v1alpha1.ReasonWaitingForHosts, Message: "instance waiter: a worker"}); (got.Capacity == reported) == row.hidden {
				t.Errorf("capacity is %+v", got.Capacity)
			}
		})
	}
}
