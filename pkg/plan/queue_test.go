package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func ofLength(d time.Duration) *v1alpha1.Duration {
	return &v1alpha1.Duration{Duration: metav1.Duration{Duration: d}}
}

func withTTL(d time.Duration) leaseChange {
	return func(l *v1alpha1.ClusterLease) { l.Spec.TTL = ofLength(d) }
}

func withHold(d time.Duration) leaseChange {
	return func(l *v1alpha1.ClusterLease) { l.Spec.HoldOnFailure = ofLength(d) }
}

func withTimeout(d time.Duration) leaseChange {
	return func(l *v1alpha1.ClusterLease) { l.Spec.AcquireTimeout = ofLength(d) }
}

func inRun(name string) leaseChange {
	return func(l *v1alpha1.ClusterLease) {
		l.Spec.HolderRef = &v1alpha1.HolderReference{Name: name, UID: types.UID(name)}
	}
}

func inNamespace(name string) leaseChange {
	return func(l *v1alpha1.ClusterLease) { l.Namespace, l.Spec.PoolRef.Namespace = name, "ns" }
}

// asks adds a waiting lease to the last pool.
func (w *budgetWorld) asks(name string, age time.Duration, changes ...leaseChange) *budgetWorld {
	return w.lease(0, age).with(func(p *worldPool) {
		l := p.Leases[len(p.Leases)-1]
		l.Name, l.Spec.PoolRef.Name, p.Pool.Spec.AllowedNamespaces = name, p.Pool.Name, &v1alpha1.NamespaceSelector{}
		for _, change := range changes {
			change(l)
		}
	})
}

// keeps adds a bound lease with its instance to the last pool. It expires after some time, or never for zero.
func (w *budgetWorld) keeps(name string, left time.Duration, changes ...leaseChange) *budgetWorld {
	return w.asks(name, time.Hour, changes...).with(func(p *worldPool) {
		w.standalone("of-"+name, p.Pool.Spec.Template.Cores, asSpare)
		l, i := p.Leases[len(p.Leases)-1], w.Instances[len(w.Instances)-1]
		i.Spec.PoolRef, i.Spec.ClaimRef = &v1alpha1.OwnerPool{Name: p.Pool.Name, UID: p.Pool.UID}, new(l.Claim())
		l.Status.InstanceRef = new(i.Reference())
		if left > 0 {
			l.Status.ExpiresAt = ptrTime(noon.Add(left))
		}
	})
}

// served names the leases that get an instance or may start one.
func served(p QueuePlan) (names []string) {
	for _, placement := range p.Placements {
		if p.outcomes[placement.Lease.UID].standing != unserved {
			names = append(names, placement.Lease.Name)
		}
	}
	slices.Sort(names)
	return names
}

// served decides at noon, when a turn begins, or else at the world's own time.
func (w *budgetWorld) served() []string { return served(Queue(w.queue(), noon.Add(w.later))) }

// betweenTurns decides when the first turn after noon has ended.
func (w *budgetWorld) betweenTurns() *budgetWorld {
	w.later = firstTurn
	return w
}

func TestQueueBackfills(t *testing.T) {
	const hour, old = time.Hour, 10 * time.Minute
	// A lease of this age is ahead of the runs, whose first leases are an hour old.
	const older = hour + time.Minute
	// blocked has a lease that needs all 12 cores, of which 2 are leased for some time. Further leases are for the small pool.
	blocked := func(left, waited time.Duration, changes ...leaseChange) *budgetWorld {
		return coreBudget(12).pool("large", 12).asks("big", waited, changes...).pool("small", 2).keeps("blocker", left)
	}
	// In unbudgeted, lease big waits for run s. Run r has the only cluster of the last pool, which needs no budget.
	unbudgeted := func() *budgetWorld {
		return coreBudget(12).pool("large", 12).asks("big", older).pool("small", 2).keeps("blocker", hour, inRun("s")).asks("spoke", 0, inRun("r"), withTTL(5*hour)).
			pool("hosts", 0).with(func(p *worldPool) { p.Pool.Spec.MaxSize = 1 }).keeps("hub", hour, inRun("r"))
	}
	oneAtATime := func(p *worldPool) { p.Pool.Spec.MaxConcurrent = 1 }
	runBlocked := func(i *budgeted) { asStarted(i); i.MarkProvisioning(v1alpha1.ReasonRunBlocked, "") }
	for name, tt := range map[string]struct {
		world *budgetWorld
		want  string
	}{
		"a lease that ends in time": {blocked(4*hour, old).asks("l", 0, withTTL(hour)), "l"},
		"provisioning counts":       {blocked(hour, old).asks("l", 0, withTTL(55*time.Minute)), ""},
		"a hold counts":             {blocked(4*hour, old).asks("l", 0, withTTL(hour), withHold(3*hour)), ""},
		"so does the blocker's": {coreBudget(12).pool("large", 12).asks("big", old).pool("small", 2).keeps("blocker", hour, withTTL(hour), withHold(hour)).
			asks("l", 0, withTTL(90*time.Minute)), "l"},
		"a known delay is never allowed":      {blocked(4*hour, 0).asks("l", 0, withTTL(5*hour)).betweenTurns(), ""},
		"unless the first would time out":     {blocked(4*hour, 0, withTimeout(hour)).asks("l", 0, withTTL(5*hour)).betweenTurns(), "l"},
		"which still has its turn":            {blocked(4*hour, old, withTimeout(hour)).asks("l", 0, withTTL(5*hour)), ""},
		"no TTL, long before the start":       {blocked(4*hour, old).asks("l", 0), "l"},
		"no TTL, shortly before it":           {blocked(20*time.Minute, old).asks("l", 0), ""},
		"no TTL, between two turns":           {blocked(50*time.Minute, 0).asks("l", 0).betweenTurns(), "l"},
		"an unknown start, during a turn":     {blocked(0, old).asks("l", 0, withTTL(time.Minute)), ""},
		"an unknown start, between turns":     {blocked(0, 0).asks("l", 0, withTTL(9*hour)).betweenTurns(), "l"},
		"urgent leases give no turn for ever": {blocked(0, 0, func(l *v1alpha1.ClusterLease) { l.Spec.Priority = 1 }).asks("l", old).betweenTurns(), "l"},
		"room that the first does not need":   {coreBudget(12).pool("large", 10).keeps("blocker", hour).asks("big", old).pool("small", 2).asks("l", 0, withTTL(9*hour)), "l"},
		"it keeps the instance that it caused": {coreBudget(12).pool("large", 12).asks("big", old).pool("small", 2, asStarted).keeps("blocker", 4*hour).
			asks("long", time.Minute, withTTL(5*hour)).asks("short", 0, withTTL(hour)), "short"},
		"no instance stays idle": {coreBudget(12).pool("large", 12).asks("big", old).pool("small", 2, asSpare).keeps("blocker", 4*hour).
			asks("long", 0, withTTL(5*hour)), "long"},
		"a run passes one that waits for it": {coreBudget(12).pool("large", 12).asks("big", older).pool("small", 2).keeps("hub", hour, inRun("r")).
			asks("spoke", 0, inRun("r"), withTTL(5*hour)), "spoke"},
		"but not one that waits for another": {coreBudget(12).pool("large", 10).asks("big", older).pool("other", 6).keeps("blocker", old).
			pool("small", 2).keeps("hub", hour, inRun("r")).asks("spoke", 0, inRun("r"), withTTL(5*hour)), ""},
		"nor with another namespace's holder": {coreBudget(12).pool("large", 12).asks("big", older).pool("small", 2).keeps("hub", hour, inRun("r")).
			asks("spoke", 0, inRun("r"), inNamespace("other"), withTTL(5*hour)), ""},
		"a run whose cluster uses no budget passes too": {unbudgeted().asks("awaits-r", 0, inRun("s")), "spoke"},
		"unless nobody waits for that cluster":          {unbudgeted(), ""},
		"a blocked pool keeps no room": {coreBudget(2).pool("a", 2, asBlocked).with(oneAtATime).asks("first", old).asks("second", old).
			pool("b", 2).asks("l", 0), "first l"},
		"nor does one whose runs are blocked": {coreBudget(4).pool("a", 2, runBlocked).with(oneAtATime).asks("first", old).asks("second", old).
			pool("b", 2).asks("l", 0), "first l"},
	} {
		if got := strings.Join(tt.world.served(), " "); got != tt.want {
			t.Errorf("%s: %q are served, want %q", name, got, tt.want)
		}
	}
}

func TestLeasesSeeOnlyTheNamesOfTheirNamespace(t *testing.T) {
	for namespace, want := range map[string][]string{
		"ns":    {"the end of lease ns/blocker, which expires at ", "reserved for lease ns/big"},
		"other": {"the end of lease ns/blocker, which expires at ", "reserved for a lease of another namespace"},
	} {
		w := coreBudget(12).pool("large", 12).asks("big", time.Minute).pool("small", 2).keeps("blocker", time.Hour).
			asks("later", 0, withTTL(2*time.Hour), inNamespace(namespace))
		decided := Queue(w.queue(), noon)
		for n, p := range decided.Placements {
			if got := decided.WaitFor(p.Pool, p.Lease, 1, 1); got.Reason != v1alpha1.ReasonWaitingForBudget || !strings.Contains(got.Message, want[n]) {
				t.Errorf("lease %s/%s is told %+v, want %q", p.Lease.Namespace, p.Lease.Name, got, want[n])
			}
		}
	}
}

func TestARunIsNotToldToWaitForItsOwnCluster(t *testing.T) {
	decided := Queue(coreBudget(4).pool("a", 2).keeps("own", time.Hour, inRun("r")).keeps("other", 2*time.Hour).asks("l", 0, inRun("r")).queue(), noon)
	if p := decided.Placements[0]; strings.Contains(decided.WaitFor(p.Pool, p.Lease, 1, 1).Message, "ns/own") {
		t.Errorf("the lease is told %+v", decided.WaitFor(p.Pool, p.Lease, 1, 1))
	}
}

// longestTurnFor returns the longest time for which room is reserved, while leases of some ages wait for two days.
func longestTurnFor(cycle func(since time.Duration) time.Duration) (longest time.Duration) {
	var turn time.Duration
	for since := time.Duration(0); since < 48*time.Hour; since += time.Minute {
		turn += time.Minute
		if turnAt(noon.Add(since), cycle(since)) == 0 {
			turn = 0
		}
		longest = max(longest, turn)
	}
	return longest
}

func TestTurnsAreBoundedAndGrow(t *testing.T) {
	const timeout = 50 * time.Minute
	for _, interval := range []time.Duration{time.Minute, 7 * time.Minute, 20 * time.Minute, 45 * time.Minute} {
		got := longestTurnFor(func(since time.Duration) time.Duration {
			oldest := timeout - interval + since%interval
			return cycleFor(oldest, timeout-oldest)
		})
		if got != 30*time.Minute {
			t.Errorf("with a lease of the default timeout every %s, a turn lasts %s", interval, got)
		}
	}
	got := longestTurnFor(func(waited time.Duration) time.Duration { return cycleFor(waited, 0) })
	if got < 8*time.Hour || got > 2*longestCycle {
		t.Errorf("for a lease without a timeout, the longest turn lasts %s", got)
	}
}

// This is the example in the package's documentation.
func TestTheWorkedExample(t *testing.T) {
	world := func(left time.Duration) *budgetWorld {
		return coreBudget(12).pool("large", 12).asks("first", 7*time.Minute).pool("small", 4).keeps("bound", left).
			asks("second", time.Minute, withTTL(3*time.Hour)).asks("third", 0, withTTL(time.Hour))
	}
	got := fmt.Sprint(world(2*time.Hour).served(), world(0).served(), world(0).betweenTurns().served())
	if got != "[third] [] [second third]" {
		t.Errorf("got %s", got)
	}
}

// The reference books each lease, in order, at the first minute from which it fits for its whole length.
func TestALeaseStartsUnlessItWouldDelayAnEarlierOne(t *testing.T) {
	for seed := range uint64(1000) {
		random := rand.New(rand.NewPCG(seed, 0))
		limit := 4 + random.IntN(12)
		w, taken := coreBudget(limit), make([]int, 2000)
		book := func(cores, from, minutes int) {
			for minute := from; minute < from+minutes; minute++ {
				taken[minute] += cores
			}
		}
		for n := range random.IntN(5) {
			if cores, left := 1+random.IntN(4), 1+random.IntN(120); taken[0]+cores <= limit {
				w.pool(fmt.Sprint("bound", n), int32(cores)).keeps(fmt.Sprint("bound", n), time.Duration(left)*time.Minute)
				book(cores, 0, left)
			}
		}
		var want []string
		for n := range 1 + random.IntN(7) {
			name, cores, ttl := fmt.Sprint("l", n), 1+random.IntN(limit), 1+random.IntN(120)
			w.pool(name, int32(cores)).asks(name, time.Duration(60-n)*time.Minute, withTTL(time.Duration(ttl)*time.Minute))
			start, length := 0, ttl+int(usualProvisioning.Minutes())
			for slices.Max(taken[start:start+length])+cores > limit {
				start++
			}
			if book(cores, start, length); start == 0 {
				want = append(want, name)
			}
		}
		if got := w.served(); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %v start, want %v", seed, got, want)
		}
	}
}

func TestPriorityAppliesAtAnyConcurrency(t *testing.T) {
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := randomBudgetWorld(random, asLeased, asSpare, asStarted)
		for n := range w.Pools {
			w.Pools[n].Pool.Spec.MaxConcurrent = 5
		}
		want := w.served()
		for n := range w.Pools {
			w.Pools[n].Pool.Spec.MaxConcurrent = 1 + random.Int32N(3)
		}
		if got := w.served(); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %v are served, but %v without a limit", seed, got, want)
		}
	}
}

func TestNoDeletedSpareCouldHaveStayed(t *testing.T) {
	evicted := 0
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := coreBudget(0)
		for n := range 1 + random.IntN(4) {
			w.pool(fmt.Sprint("p", n), 1+random.Int32N(6), slices.Repeat([]func(*budgeted){asSpare}, random.IntN(4))...)
		}
		spares := len(w.Instances)
		for n := range 1 + random.IntN(2) {
			w.standalone(fmt.Sprint("s", n), 1+random.Int32N(6), asWaiting)
		}
		for _, i := range w.Instances {
			i.Spec.Template.Memory = resource.NewQuantity(1+random.Int64N(6), resource.BinarySI)
		}
		used := usedAmount(w.Instances).atLeast(amount{12000, 12})
		w.Budget = BudgetOf([]*corev1.ResourceQuota{budgetQuota("q", "cpu", fmt.Sprint(used[0]/1000), "memory", fmt.Sprint(used[1]))})

		got := w.shares()
		var after amount
		for _, i := range w.Instances {
			if got.Evictions[i.UID] == "" {
				after = after.plus(instanceAmount(i))
			}
		}
		if !w.Budget.fits(amount{}, after) {
			t.Fatalf("seed %d: deleting %s is too little", seed, uidList(got.Evictions))
		}
		for _, i := range w.Instances[:spares] {
			if got.Evictions[i.UID] != "" && w.Budget.fits(after, instanceAmount(i)) {
				t.Fatalf("seed %d: of %s, %s could have stayed", seed, uidList(got.Evictions), i.Name)
			}
		}
		evicted += len(got.Evictions)
	}
	if evicted == 0 {
		t.Error("no spare was deleted")
	}
}

func TestASelectorPrefersAPoolThatCostsNothing(t *testing.T) {
	const ttl = time.Hour
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		free := random.Int32N(6)
		w := coreBudget(int(free)+6).pool("other", 2, asSpare, asSpare, asSpare)
		var good []string
		for n := range 1 + random.IntN(4) {
			name, cores, maxTTL, busy := fmt.Sprint("p", n), 1+random.Int32N(8), time.Duration(1+random.IntN(3))*ttl/2, random.IntN(3) == 0
			w.pool(name, cores).with(func(p *worldPool) { p.Pool.Spec.MaxConcurrent, p.Pool.Spec.Lease.MaxTTL = 1, ofLength(maxTTL) })
			if busy { // its one run at a time is taken, by an instance that needs no budget
				w.standalone(name+"-0", 0, asStarted).asks("named", time.Hour)
				w.Instances[len(w.Instances)-1].Spec.PoolRef = &v1alpha1.OwnerPool{Name: name, UID: types.UID(name)}
			}
			if startsFreely := cores <= free && !busy; startsFreely && maxTTL >= ttl {
				good = append(good, name)
			}
		}
		facts := w.queue()
		for _, offer := range facts.Offers {
			offer.Pool.Labels = map[string]string{"name": offer.Pool.Name}
		}
		l := selectorLease("l", "name!=other", 0)
		l.Namespace, l.Spec.PoolSelector.Namespace, l.Spec.TTL = "ns", "ns", ofLength(ttl)
		l.MarkPool([]string{"", "p0"}[random.IntN(2)])
		facts.Selecting = append(facts.Selecting, l)
		placements := Queue(facts, noon).Placements
		if got := placements[len(placements)-1].Pool.Name; len(good) > 0 && !slices.Contains(good, got) {
			t.Fatalf("seed %d: the lease goes to %s, want one of %v", seed, got, good)
		}
	}
}

// selecting adds a lease whose selector matches every pool.
func selecting(facts *QueueFacts, name string, age time.Duration, changes ...leaseChange) {
	l := selectorLease(name, "!absent", age)
	l.Namespace, l.UID, l.Spec.PoolSelector.Namespace = "ns", types.UID(name), "ns"
	for _, change := range changes {
		change(l)
	}
	facts.Selecting = append(facts.Selecting, l)
}

func TestASelectorAvoidsAPoolThatCanNeverFit(t *testing.T) {
	facts := coreBudget(4).pool("huge", 5).with(func(p *worldPool) { p.Pool.Spec.MaxSize = 1 }).asks("named", time.Hour).
		pool("brief", 2).with(func(p *worldPool) { p.Pool.Spec.Lease.MaxTTL = ofLength(time.Hour) }).queue()
	selecting(&facts, "l", 0, withTTL(2*time.Hour))
	if got := Queue(facts, noon).Placements[1].Pool.Name; got != "brief" {
		t.Errorf("the lease waits for pool %s", got)
	}
}

// A move is a write and causes another decision, so moves must end while nothing else changes.
func TestSelectorsComeToRest(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := randomBudgetWorld(random, asWaiting, asStarted, asStarted, asSpare, asLeased, asLeaving, asBlocked)
		for _, p := range w.Pools {
			p.Pool.Spec.MaxConcurrent, p.Pool.Spec.Paused = 1+random.Int32N(3), random.IntN(8) == 0
			p.Pool.Spec.Lease = &v1alpha1.LeasePolicy{MaxPriority: random.Int32N(3), MaxPerNamespace: random.Int32N(2) * 3, MaxTTL: ofLength(time.Duration(1+random.IntN(4)) * time.Hour)}
		}
		facts := w.queue()
		for n := range 1 + random.IntN(6) {
			selecting(&facts, fmt.Sprint("l", n), time.Duration(random.IntN(60))*time.Minute, withTTL(time.Duration(1+random.IntN(6))*time.Hour/2),
				func(l *v1alpha1.ClusterLease) { l.Spec.Priority = random.Int32N(3) })
		}
		for round, moved := 0, true; moved; round++ {
			moved = false
			for _, p := range Queue(facts, noon).Placements {
				if p.Lease.Spec.PoolSelector == nil || p.Lease.PoolName() == p.Pool.Name {
					continue
				}
				if round == 10 {
					t.Fatalf("seed %d: lease %s still moves from %s to %s", seed, p.Lease.Name, p.Lease.PoolName(), p.Pool.Name)
				}
				p.Lease.MarkPool(p.Pool.Name)
				moved = true
			}
		}
	}
}

// randomRuns has up to four runs with a cluster each, most of which wait for another, and some other waiting leases.
func randomRuns(random *rand.Rand) *budgetWorld {
	limit, runs := 4+random.Int32N(8), 1+random.IntN(4)
	w, used, next := coreBudget(int(limit)), int32(0), 0
	anyTTL := func() time.Duration { return time.Duration(random.IntN(4)) * time.Hour }
	anyAge := func() time.Duration { return time.Duration(random.IntN(90)) * time.Minute }
	for n := range 3 {
		cores, slots := 1+random.Int32N(4), 1+random.IntN(3)
		w.pool(fmt.Sprint("p", n), cores).with(func(p *worldPool) { p.Pool.Spec.MaxSize = int32(slots) })
		for kept := random.IntN(slots + 1); kept > 0 && next < runs && used+cores <= limit; kept-- {
			w.keeps(fmt.Sprint("first-", next), anyTTL(), inRun(fmt.Sprint(next)))
			used, next = used+cores, next+1
		}
	}
	for n := range next + random.IntN(4) {
		changes := []leaseChange{func(l *v1alpha1.ClusterLease) { l.Spec.Priority = random.Int32N(2) }}
		if ttl := anyTTL(); ttl > 0 {
			changes = append(changes, withTTL(ttl))
		}
		name := fmt.Sprint("other-", n)
		if n < next {
			name, changes = fmt.Sprint("second-", n), append(changes, inRun(fmt.Sprint(n)))
		}
		random.Shuffle(len(w.Pools), func(a, b int) { w.Pools[a], w.Pools[b] = w.Pools[b], w.Pools[a] })
		w.asks(name, anyAge(), changes...)
	}
	return w
}

func TestTheOrderOfTheFactsDoesNotMatterToTheQueue(t *testing.T) {
	for seed := range uint64(500) {
		w := randomRuns(rand.New(rand.NewPCG(seed, 0)))
		first := Queue(w.queue(), noon)
		slices.Reverse(w.Instances)
		slices.Reverse(w.Pools)
		for _, p := range w.Pools {
			slices.Reverse(p.Leases)
		}
		if diff := cmp.Diff(first, Queue(w.queue(), noon), cmp.AllowUnexported(QueuePlan{}, leaseOutcome{})); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
	}
}

// BenchmarkQueue has 50 pools of which the budget covers a tenth, so that most leases wait behind reservations.
func BenchmarkQueue(b *testing.B) {
	for _, leases := range []int{1000, 10000} {
		b.Run(fmt.Sprint("leases=", leases), func(b *testing.B) {
			w := coreBudget(leases / 5)
			for pool := range 50 {
				w.pool(fmt.Sprint("p", pool), int32(1+pool%3)).with(func(p *worldPool) { p.Pool.Spec.MaxSize = 500 })
				for n := range leases / 50 {
					if n%10 == 0 {
						w.keeps(fmt.Sprint("bound-", pool, "-", n), time.Duration(1+n+pool)*time.Minute)
					}
					w.asks(fmt.Sprint(pool, "-", n), time.Duration(n)*time.Second, withTTL(time.Duration(1+n%7)*time.Hour))
				}
			}
			facts := w.queue()
			for b.Loop() {
				Queue(facts, noon)
			}
		})
	}
}
