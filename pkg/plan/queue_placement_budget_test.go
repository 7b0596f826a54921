package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// selects adds a lease that waits in the last pool, and matches all that are not called "other".
func (w *budgetWorld) selects(priority int32, age time.Duration) *budgetWorld {
	return w.lease(priority, age).with(func(p *worldPool) {
		l := p.Leases[len(p.Leases)-1]
		l.Spec.PoolSelector = selectorLease("", "name!=other", 0).Spec.PoolSelector
		l.Spec.PoolSelector.Namespace = l.Namespace
		l.MarkPool(p.Pool.Name)
	})
}

// settle shares the budget and places the leases until none moves.
func (w *budgetWorld) settle(t *testing.T, name string) (placements []Placement, lookAgain time.Duration) {
	t.Helper()
	for range 10 {
		full := w.shares().Full
		for _, p := range w.Pools {
			p.Pool.Labels, p.Pool.Status.SizeInBudget = map[string]string{"name": p.Pool.Name}, full[p.Pool.UID]
		}
		placements, lookAgain = placeSelectors(w.queue())
		for n, p := range w.Pools {
			w.Pools[n].Leases = slices.DeleteFunc(p.Leases, func(l *v1alpha1.ClusterLease) bool { return l.Spec.PoolSelector != nil })
		}
		for _, p := range placements {
			n := slices.IndexFunc(w.Pools, func(d worldPool) bool { return d.Pool == p.Pool })
			w.Pools[n].Leases = append(w.Pools[n].Leases, p.Lease)
		}
		if !moveLeases(placements) {
			return placements, lookAgain
		}
	}
	t.Fatalf("%s: leases still move: %s", name, placed(placements))
	return nil, 0
}

func TestALeaseMovesToAPoolThatFitsTheBudget(t *testing.T) {
	const old, older = 10 * time.Minute, 20 * time.Minute
	// One of four cores is leased, so a does not fit.
	world := func() *budgetWorld { return coreBudget(4).pool("other", 1, asLeased).pool("a", 4, asWaiting) }
	oneSlot := func(p *worldPool) { p.Pool.Spec.MaxSize = 1 }
	memory := func(size string) func(*worldPool) {
		return func(p *worldPool) { p.Pool.Spec.Template.Memory = new(resource.MustParse(size)) }
	}
	twoLimits := world().with(memory("1Gi")).selects(0, old).pool("b", 1).with(memory("9Gi")).pool("c", 1).with(memory("8Gi"))
	twoLimits.Budget = BudgetOf([]*corev1.ResourceQuota{budgetQuota("q", "cpu", "4", "memory", "8Gi")})
	for name, tt := range map[string]struct {
		world     *budgetWorld
		want      string
		lookAgain time.Duration
	}{
		"a young lease":                 {world().selects(0, 0).pool("b", 2), "b", 0},
		"one that reserves the room":    {world().selects(0, old).pool("b", 2), "b", 0},
		"each resource must fit":        {twoLimits, "c", 0},
		"as many as fit":                {world().selects(0, older).selects(0, old).pool("b", 2), "b a", budgetPause},
		"a later one reserves room too": {world().selects(0, older).lease(0, old).pool("b", 2), "b", budgetPause},
		"a later one waits there":       {world().selects(0, older).pool("b", 2, asWaiting).with(oneSlot).lease(0, old), "b", 0},
		"not past an earlier lease":     {world().selects(0, old).lease(0, older).pool("b", 2), "a", budgetPause},
		"nor by losing its priority":    {world().selects(2, old).lease(1, old).pool("b", 2).with(func(p *worldPool) { p.Pool.Spec.Lease = nil }), "a", budgetPause},
		"not to a pool without a slot":  {world().selects(0, old).pool("b", 1, asLeased).with(oneSlot), "a", budgetPause},
		"not to a paused pool":          {world().selects(0, old).pool("b", 1).with(func(p *worldPool) { p.Pool.Spec.Paused = true }), "a", budgetPause},
	} {
		if got, lookAgain := tt.world.settle(t, name); placed(got) != tt.want || lookAgain != tt.lookAgain {
			t.Errorf("%s: got %q and %s, want %q and %s", name, placed(got), lookAgain, tt.want, tt.lookAgain)
		}
	}
}

// The leases come to rest, and if any pool fits, one then starts an instance. The oldest lease gets the first of any pool.
func TestPlacementUnderABudgetProperties(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		left := 1 + random.Int32N(5)
		w := coreBudget(int(left)+2).pool("other", 2, asLeased)
		smallest := left + 1
		for n := range 1 + random.IntN(4) {
			cores := 1 + random.Int32N(7)
			smallest = min(smallest, cores)
			w.pool(fmt.Sprint("p", n), cores).with(func(p *worldPool) { p.Pool.Spec.MaxSize = 1 + random.Int32N(3) })
			if n == 0 {
				w.selects(0, time.Hour)
			}
			for range random.IntN(3) {
				[]func(int32, time.Duration) *budgetWorld{w.lease, w.selects}[random.IntN(2)](0, time.Duration(random.IntN(10))*time.Minute)
			}
		}
		got, _ := w.settle(t, fmt.Sprint("seed ", seed))
		full := w.shares().Full
		starts := slices.ContainsFunc(w.Pools, func(p worldPool) bool {
			return len(p.Leases) > 0 && (full[p.Pool.UID] == nil || *full[p.Pool.UID] > 0)
		})
		if starts != (smallest <= left) {
			t.Fatalf("seed %d: %s: an instance starts: %t, with %d cores left and %d needed", seed, placed(got), starts, left, smallest)
		}
	}
}
