package plan

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func (w *budgetWorld) circle() *Circle { return FindCircle(w.circleFacts()) }

func (w *budgetWorld) circleFacts() CircleFacts {
	f := CircleFacts{Budget: w.Budget, Instances: w.Instances, Now: noon}
	for _, p := range w.Pools {
		f.Pools, f.Leases = append(f.Pools, p.Pool), append(f.Leases, p.Leases...)
	}
	return f
}

// end removes a lease, the others of its run, and their clusters.
func (w *budgetWorld) end(name string) {
	var run runID
	for _, p := range w.Pools {
		if n := slices.IndexFunc(p.Leases, func(l *v1alpha1.ClusterLease) bool { return l.Name == name }); n >= 0 {
			run = runOf(p.Leases[n])
		}
	}
	for n := range w.Pools {
		w.Pools[n].Leases = slices.DeleteFunc(w.Pools[n].Leases, func(l *v1alpha1.ClusterLease) bool {
			ends := l.Name == name || (l.Spec.HolderRef != nil && runOf(l) == run)
			if ends {
				w.Instances = slices.DeleteFunc(w.Instances, func(i *budgeted) bool { return i.ClaimedBy(l) })
			}
			return ends
		})
	}
}

func TestFindCircle(t *testing.T) {
	const old = time.Minute
	one, two, three := inRun("one"), inRun("two"), inRun("three")
	slots := func(n int32) func(*worldPool) { return func(p *worldPool) { p.Pool.Spec.MaxSize = n } }
	hubs := func() *budgetWorld {
		return coreBudget(8).pool("hub", 4).keeps("hub-1", time.Minute, one).keeps("hub-2", time.Minute, two)
	}
	lost := func(l *v1alpha1.ClusterLease) { l.MarkHoldRefusal("deadlock") }
	released := func(l *v1alpha1.ClusterLease) { l.Spec.Release = true }
	anyPool := func(l *v1alpha1.ClusterLease) {
		l.Spec.PoolRef, l.Spec.PoolSelector = v1alpha1.PoolReference{}, &v1alpha1.PoolSelector{}
	}
	for name, tt := range map[string]struct {
		world         *budgetWorld
		failing, text string
	}{
		"the youngest run fails, whatever the TTLs": {hubs().pool("spoke", 4).asks("a", 0, one).asks("b", old, two), "b", "PipelineRun ns/two and PipelineRun ns/one"},
		"one run does not wait":                     {hubs().pool("spoke", 4).asks("a", 0, one), "", ""},
		"a lease is being released":                 {hubs().pool("spoke", 4).asks("a", 0, one).asks("b", old, two, released), "", ""},
		"one run's cluster fits":                    {coreBudget(3).pool("a", 1).keeps("1", 0, one).keeps("2", 0, two).asks("a", 0, one).pool("b", 2).asks("b", 0, two), "", ""},
		"a run needs more than there is":            {coreBudget(6).pool("a", 4).keeps("1", 0, one).asks("a", 0, one), "a", "needs more clusters at once than it can get: ResourceQuota ns/q"},
		"a standalone instance stays":               {coreBudget(8).standalone("s", 1, asSpare).pool("a", 4).keeps("1", 0, one).asks("a", 0, one), "a", "ResourceQuota"},
		"a selector has a paused pool": {coreBudget(9).pool("b", 1).with(func(p *worldPool) { p.Pool.Spec.Paused = true }).
			pool("a", 1).with(slots(1)).keeps("1", 0, one).asks("a", 0, one, anyPool), "", ""},
		"a paused pool's spare does not": {coreBudget(12).pool("b", 4, asSpare).with(func(p *worldPool) { p.Pool.Spec.Paused = true }).
			pool("hub", 4).keeps("1", 0, one).pool("large", 8).asks("a", 0, one), "", ""},
		"no release would help":       {coreBudget(6).pool("a", 4).keeps("1", 0, one).pool("huge", 7).asks("a", 0, one), "", ""},
		"a selector has another pool": {coreBudget(5).pool("b", 1).pool("a", 4).keeps("1", 0, one).asks("a", 0, one, anyPool), "", ""},
		"pools in opposite orders": {coreBudget(9).pool("a", 1).with(slots(1)).keeps("1", 0, one).asks("b", old, two).
			pool("b", 1).with(slots(1)).keeps("2", 0, two).asks("a", 0, one), "b", "pool ns/a has a maxSize of 1; " + groupAdvice},
		"a run that only waits for the circle": {coreBudget(9).pool("a", 1).with(slots(1)).keeps("1", 0, one).asks("a", old, one).asks("c", 0, three).
			pool("b", 1).keeps("3", 0, three), "a", "PipelineRun one needs"},
		"a namespace's limit": {coreBudget(9).pool("a", 1).with(func(p *worldPool) { p.Pool.Spec.Lease.MaxPerNamespace = 1 }).keeps("1", 0, one).asks("a", 0, one),
			"a", "maxPerNamespace"},
		"a run that has lost goes first": {coreBudget(8).pool("hub", 4).keeps("1", 0, one, lost).keeps("2", 0, two).asks("a", old, one).asks("b", 0, two), "a", ""},
		"other namespaces are not named": {coreBudget(8).pool("hub", 4).keeps("1", 0, one).keeps("2", 0, two, inNamespace("other")).
			asks("a", 0, one).asks("b", old, two, inNamespace("other")), "b", "PipelineRun other/two and runs of other namespaces"},
	} {
		failing, text := "", ""
		if got := tt.world.circle(); got != nil {
			failing, text = got.Failing.Name, got.Message
		}
		if failing != tt.failing || !strings.Contains(text, tt.text) {
			t.Errorf("%s: lease %q fails with %q, want %q with %q", name, failing, text, tt.failing, tt.text)
		}
	}
}

// Without any expiry or turn, every run ends: the queue serves some lease, or else a circle is found. None is found while all runs can end.
func TestRunsNeverWaitInACircle(t *testing.T) {
	circles := 0
	for seed := range uint64(3000) {
		w := randomRuns(rand.New(rand.NewPCG(seed, 0)))
		suspected, failed := w.circle() != nil, false
		for len(w.Instances) > 0 {
			if next := w.served(); len(next) > 0 {
				w.end(next[0])
			} else if circle := w.circle(); circle != nil {
				w.end(circle.Failing.Name)
				failed = true
				circles++
			} else {
				t.Fatalf("seed %d: %d runs keep their clusters, no lease is served, and no circle is found", seed, len(w.Instances))
			}
		}
		if suspected != failed {
			t.Fatalf("seed %d: a circle was found at once: %t; a run had to fail: %t", seed, suspected, failed)
		}
	}
	if circles == 0 {
		t.Error("no world had a circle")
	}
}
