package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// burstRun takes a cluster of each of its pools in turn, and has some of them.
type burstRun struct {
	name  string
	pools []int
	has   int
	// created has the creation time of each lease that it has asked for.
	created []time.Time
}

type burstPool struct{ cores, maxSize, maxPerNamespace int32 }

// burst is a site and the runs that have not ended.
type burst struct {
	budget int
	pools  []burstPool
	runs   []*burstRun
	now    time.Time
}

func (b *burst) world() *budgetWorld {
	w := coreBudget(b.budget)
	for n, p := range b.pools {
		w.pool(fmt.Sprint("p", n), p.cores).with(func(added *worldPool) {
			added.Pool.Spec.MaxSize, added.Pool.Spec.Lease.MaxPerNamespace = p.maxSize, p.maxPerNamespace
		})
		for _, run := range b.runs {
			for k, created := range run.created {
				at := func(l *v1alpha1.ClusterLease) { l.CreationTimestamp.Time = created }
				switch {
				case run.pools[k] != n:
				case k < run.has:
					w.keeps(fmt.Sprint(run.name, "-", k), 0, inRun(run.name), at)
				default:
					w.asks(fmt.Sprint(run.name, "-", k), 0, inRun(run.name), at)
				}
			}
		}
	}
	return w
}

// play does one thing at a time, at random: it binds a lease that Queue serves, lets a run ask for its next cluster,
// or ends a run that has them all. If none of those is possible, it fails the run that FindCircle names.
func (b *burst) play(t *testing.T, random *rand.Rand) (finished int, failures []string) {
	for len(b.runs) > 0 {
		w := b.world()
		served := w.betweenTurns().served()
		ready := slices.DeleteFunc(slices.Clone(b.runs), func(run *burstRun) bool {
			return run.has < len(run.created) && !slices.Contains(served, fmt.Sprint(run.name, "-", run.has))
		})
		if len(ready) == 0 {
			circle := w.circle()
			if circle == nil {
				t.Fatalf("no run can go on, and no circle is found: %+v", b.pools)
			}
			failures = append(failures, circle.Message)
			b.runs = slices.DeleteFunc(b.runs, func(run *burstRun) bool { return run.name == circle.Failing.Spec.HolderRef.Name })
			continue
		}
		run := ready[random.IntN(len(ready))]
		b.now = b.now.Add(time.Duration(random.IntN(2)) * time.Second)
		switch {
		case run.has < len(run.created):
			run.has++
		case run.has < len(run.pools):
			run.created = append(run.created, b.now)
		default:
			finished++
			b.runs = slices.DeleteFunc(b.runs, func(other *burstRun) bool { return other == run })
		}
	}
	return finished, failures
}

// addRuns adds up to eight runs, some of which start in the same second.
func (b *burst) addRuns(random *rand.Rand, pools func() []int) int {
	b.now = noon
	for _, n := range random.Perm(2 + random.IntN(7)) {
		b.now = b.now.Add(time.Duration(random.IntN(2)) * time.Second)
		b.runs = append(b.runs, &burstRun{name: fmt.Sprint("run", n), pools: pools(), created: []time.Time{b.now}})
	}
	return len(b.runs)
}

func forSeeds(t *testing.T, test func(t *testing.T, random *rand.Rand)) {
	for seed := range uint64(300) {
		test(t, rand.New(rand.NewPCG(seed, 0)))
		if t.Failed() {
			t.Fatalf("that was seed %d", seed)
		}
	}
}

func TestHalfOfTheRunsThatNeedTwoEqualClustersFinish(t *testing.T) {
	forSeeds(t, func(t *testing.T, random *rand.Rand) {
		room := 2 + random.Int32N(3)
		b, pools := &burst{budget: 1000}, []int{0, 0}
		switch random.IntN(3) {
		case 0:
			b.budget, b.pools, pools = int(4*room), []burstPool{{4, 9, 0}, {4, 9, 0}}, []int{0, 1}
		case 1:
			b.pools = []burstPool{{4, room, 0}}
		case 2:
			b.pools = []burstPool{{4, 9, room}}
		}
		runs := b.addRuns(random, func() []int { return pools })
		finished, failures := b.play(t, random)
		if 2*finished < runs {
			t.Errorf("%d of %d runs have finished", finished, runs)
		}
		for _, message := range failures {
			if !strings.Contains(message, "group-size") {
				t.Errorf("want group-size in: %s", message)
			}
		}
	})
}

func TestTheFirstRunFinishesWhateverItsClusters(t *testing.T) {
	forSeeds(t, func(t *testing.T, random *rand.Rand) {
		b, needed := &burst{}, 2+random.IntN(2)
		for range 3 {
			b.pools = append(b.pools, burstPool{cores: 1 + random.Int32N(4), maxSize: int32(needed) + random.Int32N(3)})
		}
		b.budget = 4 * needed
		b.addRuns(random, func() []int { return []int{random.IntN(3), random.IntN(3), random.IntN(3)}[:needed] })
		first := slices.MinFunc(b.runs, func(a, b *burstRun) int {
			return strings.Compare(a.created[0].String()+a.name, b.created[0].String()+b.name)
		})
		b.play(t, random)
		if first.has < needed {
			t.Errorf("%s has failed", first.name)
		}
	})
}

func TestRunsThatFollowTheRulesNeverFail(t *testing.T) {
	forSeeds(t, func(t *testing.T, random *rand.Rand) {
		b, full, largestGap := &burst{}, int32(0), int32(-100)
		for range 3 {
			p := burstPool{1 + random.Int32N(4), 1 + random.Int32N(3), random.Int32N(3)}
			b.pools, full = append(b.pools, p), full+p.cores*p.maxSize
			largestGap = max(largestGap, p.cores-p.cores*p.maxSize)
		}
		// This is the smallest budget in which each pool has room for one cluster while the others are full.
		b.budget = int(full + largestGap)
		b.addRuns(random, func() []int { return slices.Sorted(slices.Values(random.Perm(3)[:1+random.IntN(3)])) })
		_, failures := b.play(t, random)
		if len(failures) > 0 {
			t.Error(failures)
		}
	})
}

func TestAHostThatMayComeBackIsNoDeadlock(t *testing.T) {
	for name, tt := range map[string]struct {
		change   func(*v1alpha1.Host)
		deadlock bool
	}{
		"drained":     {change: func(h *v1alpha1.Host) { h.Spec.Drain = true }},
		"paused":      {change: func(h *v1alpha1.Host) { h.Spec.Paused = true }},
		"unreachable": {change: func(h *v1alpha1.Host) { h.Status.Phase = v1alpha1.HostUnavailable }},
		"deleted":     {change: func(h *v1alpha1.Host) { h.DeletionTimestamp = ptrTime(noon) }, deadlock: true},
	} {
		hosts := newHostWorld(2)
		w := coreBudget(1).pool("p", 0).keeps("first", 0, inRun("r")).asks("next", 0, inRun("r"))
		pool := w.Pools[0]
		pool.Pool.Spec.Template.Host = hostInstance("", 0).Spec.Template.Host
		claimFor(hosts.hosts[0], "of-first")
		tt.change(hosts.hosts[1])
		inventory := pool.Pool.Spec.Template.Host.InventoryRef.Name
		circle := FindCircle(CircleFacts{
			Pools: []*v1alpha1.ClusterPool{pool.Pool}, Instances: w.Instances, Leases: pool.Leases,
			Inventories: map[string]*v1alpha1.HostInventory{inventory: hosts.inventory},
			Hosts:       map[string][]*v1alpha1.Host{inventory: hosts.hosts},
		})
		if (circle != nil) != tt.deadlock {
			t.Errorf("%s: got %+v", name, circle)
		}
	}
}
