package plan

import (
	"fmt"
	"maps"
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

type budgeted = v1alpha1.ClusterInstance

func budgetQuota(name string, pairs ...string) *corev1.ResourceQuota {
	q := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name}, Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{}}}
	for pair := range slices.Chunk(pairs, 2) {
		q.Spec.Hard[corev1.ResourceName(budgetPrefix+pair[0])] = resource.MustParse(pair[1])
	}
	return q
}

// budgetWorld builds facts. An object's UID is its name, and each is younger than the one before.
type budgetWorld struct {
	Budget    Budget
	Instances []*v1alpha1.ClusterInstance
	Pools     []worldPool
	Asking    types.UID
	objects   int
	later     time.Duration
}

// worldPool has the leases that wait for a pool or have an instance of it.
type worldPool struct {
	Pool   *v1alpha1.ClusterPool
	Leases []*v1alpha1.ClusterLease
}

// queue returns the facts as the controllers gather them.
func (w *budgetWorld) queue() QueueFacts {
	facts := QueueFacts{Budget: w.Budget, Instances: w.Instances, Asking: w.Asking}
	for _, p := range w.Pools {
		offer := PoolOffer{Pool: p.Pool, Leased: map[string]int{}}
		offer.Hash, _ = TemplateHash(p.Pool)
		offer.Instances = slices.DeleteFunc(slices.Clone(w.Instances), func(i *budgeted) bool { return !belongsTo(i, p.Pool) })
		offer.Spares = slices.DeleteFunc(slices.Clone(offer.Instances), func(i *budgeted) bool {
			return !i.IsReady() || i.Spec.ClaimRef != nil
		})
		for _, l := range p.Leases {
			switch {
			case HasInstance(l):
				facts.WithInstance = append(facts.WithInstance, l)
				offer.Leased[l.Namespace]++
			case l.Spec.PoolSelector != nil:
				facts.Selecting = append(facts.Selecting, l)
			default:
				offer.Named = append(offer.Named, l)
			}
		}
		facts.Offers = append(facts.Offers, offer)
	}
	return facts
}

func (w *budgetWorld) shares() BudgetPlan { return Queue(w.queue(), noon).Budget }

func coreBudget(cores int) *budgetWorld {
	return &budgetWorld{Budget: BudgetOf([]*corev1.ResourceQuota{budgetQuota("q", "cpu", fmt.Sprint(cores))})}
}

func (w *budgetWorld) meta(name string) metav1.ObjectMeta {
	w.objects++
	return metav1.ObjectMeta{Namespace: "ns", Name: name, UID: types.UID(name), CreationTimestamp: metav1.NewTime(ago(time.Minute).Add(time.Duration(w.objects) * time.Millisecond))}
}

// pool adds a pool with one instance for each state.
func (w *budgetWorld) pool(name string, cores int32, states ...func(*budgeted)) *budgetWorld {
	pool := &v1alpha1.ClusterPool{ObjectMeta: w.meta(name), Spec: v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCustom, MaxSize: 5, MaxConcurrent: 3,
		Lease: &v1alpha1.LeasePolicy{MaxPriority: 10}, Template: v1alpha1.ClusterTemplate{Cores: cores}}}
	w.Pools = append(w.Pools, worldPool{Pool: pool})
	for slot, state := range states {
		w.standalone(v1alpha1.InstanceName(name, int32(slot)), cores, state)
		w.Instances[len(w.Instances)-1].Spec.PoolRef = &v1alpha1.OwnerPool{Name: name, UID: pool.UID}
	}
	return w
}

func (w *budgetWorld) standalone(name string, cores int32, state func(*budgeted)) *budgetWorld {
	i := &budgeted{ObjectMeta: w.meta(name), Spec: v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeCustom, Template: v1alpha1.ClusterTemplate{Cores: cores}}}
	state(i)
	w.Instances = append(w.Instances, i)
	return w
}

// lease adds a lease to the last pool.
func (w *budgetWorld) lease(priority int32, age time.Duration) *budgetWorld {
	l := &v1alpha1.ClusterLease{ObjectMeta: w.meta(fmt.Sprint("lease-", w.objects)), Spec: v1alpha1.ClusterLeaseSpec{Priority: priority}}
	l.CreationTimestamp.Time = l.CreationTimestamp.Add(-age)
	p := &w.Pools[len(w.Pools)-1]
	p.Leases = append(p.Leases, l)
	return w
}

func (w *budgetWorld) with(change func(*worldPool)) *budgetWorld {
	change(&w.Pools[len(w.Pools)-1])
	return w
}

func asWaiting(i *budgeted)  { i.MarkProvisioning(v1alpha1.ReasonWaitingForBudget, "") }
func asReserved(i *budgeted) { i.MarkProvisioning(v1alpha1.ReasonBudgetReserved, "") }
func asBlocked(i *budgeted)  { i.MarkNotAllowed(v1alpha1.ReasonNamespaceDisabled, "") }
func asStarted(i *budgeted) {
	i.MarkExposure(v1alpha1.ExposureClusterIP, "")
	i.MarkProvisioning(v1alpha1.ReasonPreparing, "")
}
func asSpare(i *budgeted) {
	asStarted(i)
	i.MarkProvisioned("")
	i.MarkReachable(metav1.NewTime(noon))
}
func asLeased(i *budgeted)  { asSpare(i); i.Spec.ClaimRef = &v1alpha1.ClaimReference{} }
func asLeaving(i *budgeted) { asSpare(i); i.DeletionTimestamp = ptrTime(noon) }
func asStuck(i *budgeted)   { asSpare(i); i.DeletionTimestamp = ptrTime(ago(stuckAfter)) }
func asFailed(i *budgeted) {
	asStarted(i)
	i.MarkFailed(v1alpha1.FailureStatus{Reason: "RunFailed", Time: metav1.NewTime(noon)})
}
func asCleaned(i *budgeted) { asFailed(i); i.MarkDeleting("") }

// asAbandoned has failed after its Pipeline ran, so its cluster remains.
func asAbandoned(i *budgeted) { asCleaned(i); i.Status.Run = &v1alpha1.RunStatus{} }

func uidList(m map[types.UID]string) string {
	return strings.Trim(fmt.Sprint(slices.Sorted(maps.Keys(m))), "[]")
}

func TestBudgetIsTheLowestLimit(t *testing.T) {
	b := BudgetOf([]*corev1.ResourceQuota{budgetQuota("b", "cpu", "2500m", "memory", "64Gi"), budgetQuota("a", "cpu", "1e30", "memory", "64Gi"), budgetQuota("c", "storage", "500G", "gpu", "0")})
	w := coreBudget(0).pool("p", 1, asLeased, asSpare, asReserved, asLeaving, asFailed, asCleaned, asWaiting, asBlocked)
	w.Instances[0].Spec.Template.Memory = new(resource.MustParse("1.5Gi"))
	want := []BudgetUse{{"ns/b", "cpu", "5", "2500m"}, {"ns/a", "memory", "1536Mi", "64Gi"}, {"ns/c", "storage", "0", "500G"}}
	if diff := cmp.Diff(want, b.Use(w.Instances)); diff != "" {
		t.Error(diff)
	}
	const tooLarge = "ResourceQuota ns/b allows 2500m of requests.guestcluster.opdev.io/cpu, but one instance needs 4: raise the quota or reduce the template"
	if got := b.TooLarge(v1alpha1.TypeHCP, &v1alpha1.ClusterTemplate{}); got != tooLarge {
		t.Errorf("hcp: %q", got)
	}
	if zero := coreBudget(0).Budget; !zero.Applies(w.Instances[0]) || zero.Applies(&budgeted{Spec: v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeHost}}) {
		t.Error("a limit of 0 must apply to just the instances that need the resource")
	}
	misspelt := budgetQuota("d", "cpu", "1", "gpu", "1")
	misspelt.Spec.Hard["limits.guestcluster.opdev.io/cpu"], misspelt.Spec.Hard["count/clusterpools.guestcluster.opdev.io"] = resource.Quantity{}, resource.Quantity{}
	if got := fmt.Sprint(UnknownBudgetKeys(misspelt)); got != "[limits.guestcluster.opdev.io/cpu requests.guestcluster.opdev.io/gpu]" {
		t.Errorf("unknown keys %s", got)
	}
}

func TestAWaitForTheBudgetNamesHeldClusters(t *testing.T) {
	w := coreBudget(1).pool("p", 1, asLeased, asReserved)
	const want = "wait for a release or raise the quota (held clusters count too)"
	got := w.Budget.Confirm(w.Instances[1], w.Instances)
	if !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the advice %q", got, want)
	}
}

func TestTheQueueSharesABudget(t *testing.T) {
	paused := func(p *worldPool) { p.Pool.Spec.Paused = true }
	oneSlot := func(p *worldPool) { p.Pool.Spec.MaxSize = 1 }
	for name, tt := range map[string]struct {
		world                *budgetWorld
		waits, evicted, full string
	}{
		"the last room goes to one":           {coreBudget(3).pool("a", 2, asWaiting).pool("b", 2, asWaiting), "b-0", "", ""},
		"a reservation counts":                {coreBudget(2).pool("a", 2, asWaiting).pool("b", 2, asReserved), "a-0", "", ""},
		"two reservations delete nothing":     {coreBudget(3).pool("a", 1, asSpare).pool("b", 2, asReserved, asReserved), "", "", ""},
		"the pool with the fewest spares":     {coreBudget(2).pool("a", 1, asSpare, asWaiting).pool("b", 1, asWaiting), "a-1", "", ""},
		"a lease before an older spare":       {coreBudget(2).pool("a", 2, asWaiting).pool("b", 2, asWaiting).lease(0, 0), "a-0", "", "a=0 b=1"},
		"leases by priority":                  {coreBudget(2).pool("a", 2, asWaiting).lease(0, 0).pool("b", 2, asWaiting).lease(1, 0), "a-0", "", "a=0 b=1"},
		"leases by age":                       {coreBudget(2).pool("a", 2, asWaiting).lease(0, 0).pool("b", 2, asWaiting).lease(0, time.Minute), "a-0", "", "a=0 b=1"},
		"spares make room":                    {coreBudget(4).pool("a", 1, asSpare, asSpare, asSpare, asStarted).pool("b", 2, asWaiting).lease(0, 0), "b-0", "a-2 a-3", ""},
		"also for a standalone instance":      {coreBudget(2).pool("a", 2, asSpare).standalone("s", 2, asWaiting), "s", "a-0", "a=0"},
		"not for a spare":                     {coreBudget(2).pool("a", 2, asSpare).pool("b", 2, asWaiting), "b-0", "", ""},
		"not for a blocked instance":          {coreBudget(2).pool("a", 2, asSpare).pool("b", 2, asBlocked).lease(0, 0), "", "", ""},
		"not if that is too little":           {coreBudget(2).pool("a", 1, asLeased, asSpare).pool("b", 2, asWaiting).lease(0, 0), "b-0", "", "b=0"},
		"not those that a lease awaits":       {coreBudget(2).pool("a", 2, asStarted).lease(0, 0).pool("b", 2, asWaiting).lease(9, 0), "b-0", "", "a=1 b=0"},
		"not those of a paused pool":          {coreBudget(2).pool("a", 2, asSpare).with(paused).pool("b", 2, asWaiting).lease(0, 0), "b-0", "", "a=1 b=0"},
		"not while a deletion suffices":       {coreBudget(4).pool("a", 2, asSpare, asLeaving).pool("b", 2, asWaiting).lease(0, 0), "b-0", "", ""},
		"but for a stuck deletion":            {coreBudget(4).pool("a", 2, asSpare, asStuck).pool("b", 2, asWaiting).lease(0, 0), "b-0", "a-0", "a=0 b=1"},
		"a failed cluster counts":             {coreBudget(2).pool("a", 2, asFailed, asWaiting), "a-1", "", ""},
		"until it is deleted":                 {coreBudget(2).pool("a", 2, asCleaned, asWaiting), "", "", ""},
		"which takes its instance's end":      {coreBudget(2).pool("a", 2, asAbandoned, asWaiting), "a-1", "", ""},
		"it makes room before a spare":        {coreBudget(4).pool("a", 2, asAbandoned, asSpare).pool("b", 2, asWaiting).lease(0, 0), "b-0", "a-0", ""},
		"a kept guest yields to no spare":     {coreBudget(2).pool("a", 2, asKept, asWaiting), "a-1", "", ""},
		"but to a lease":                      {coreBudget(2).pool("a", 2, asKept).pool("b", 2, asWaiting).lease(0, 0), "b-0", "a-0", "a=0 b=1"},
		"after the spares":                    {coreBudget(4).pool("a", 2, asKept, asSpare).pool("b", 2, asWaiting).lease(0, 0), "b-0", "a-1", ""},
		"one large spare is enough":           {coreBudget(12).pool("a", 8, asSpare).pool("b", 1, asSpare, asSpare, asSpare, asSpare).pool("c", 8, asWaiting).lease(0, 0), "c-0", "a-0", "a=0 c=1"},
		"a lowered budget deletes spares":     {coreBudget(1).pool("a", 1, asLeased, asLeased, asSpare), "", "a-2", "a=2"},
		"a small lease overtakes":             {coreBudget(3).pool("a", 3, asWaiting).lease(0, 0).pool("b", 1, asLeased, asWaiting, asWaiting).lease(0, 0), "a-0 b-2", "", "a=0"},
		"but not for ever":                    {coreBudget(3).pool("a", 3, asWaiting).lease(0, overtakenFor).pool("b", 1, asLeased, asWaiting).lease(0, 0), "a-0 b-1", "", "a=0 b=1"},
		"what no release helps reserves none": {coreBudget(3).standalone("s", 1, asSpare).pool("a", 3, asWaiting).lease(0, time.Hour).pool("b", 1, asWaiting), "a-0", "", "a=0"},
		"room is kept for a slot's reuse":     {coreBudget(2).pool("a", 2).with(oneSlot).lease(0, 0).pool("b", 2, asWaiting), "b-0", "", "a=1 b=0"},
		"not for a pool without a slot":       {coreBudget(4).pool("a", 2, asLeased).with(oneSlot).lease(0, 0).pool("b", 2, asWaiting), "", "", ""},
		"not for a paused pool":               {coreBudget(2).pool("a", 2).with(paused).lease(0, 0).pool("b", 2, asWaiting), "", "", ""},
		"a lease that is claiming a spare": {coreBudget(4).pool("a", 2, asSpare).pool("b", 2, asSpare, asWaiting).lease(0, 0).
			with(func(p *worldPool) { p.Leases[0].Status.InstanceRef = &v1alpha1.ObjectReference{UID: "b-0"} }), "b-1", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := tt.world.shares()
			var full []string
			for _, pool := range slices.Sorted(maps.Keys(got.Full)) {
				full = append(full, fmt.Sprint(pool, "=", *got.Full[pool]))
			}
			if diff := cmp.Diff([]string{tt.waits, tt.evicted, tt.full}, []string{uidList(got.Waits), uidList(got.Evictions), strings.Join(full, " ")}); diff != "" {
				t.Errorf("waiting, evicted, full: %s", diff)
			}
		})
	}
}

func TestSparesOfAnotherResourceStay(t *testing.T) {
	w := coreBudget(0).pool("disks", 0, asLeased, asSpare).pool("large", 0, asWaiting).lease(0, time.Hour).pool("cores", 2, asSpare).pool("b", 2, asWaiting).lease(0, 0)
	w.Budget = BudgetOf([]*corev1.ResourceQuota{budgetQuota("q", "cpu", "2", "storage", "2Gi")})
	for n, disk := range []string{"1Gi", "1Gi", "2Gi"} { // deleting disks-1 would not let large-0 start
		w.Instances[n].Spec.Template.RootVolumeSize = new(resource.MustParse(disk))
	}
	if got := uidList(w.shares().Evictions); got != "cores-0" {
		t.Errorf("evicted %q", got)
	}
}

func TestSpareIsKeptIfItsReplacementDoesNotFit(t *testing.T) {
	for cores, want := range map[int32]string{2: "", 3: "a-0 a-1"} {
		w := coreBudget(4).pool("a", 2, asSpare, asSpare).with(func(p *worldPool) { p.Pool.Spec.Template.Cores = cores })
		if got := uidList(w.shares().Irreplaceable); got != want {
			t.Errorf("a template of %d cores keeps %q, want %q", cores, got, want)
		}
	}
}

func TestPoolFollowsTheBudget(t *testing.T) {
	second := map[types.UID]string{"uid-001": "no room"}
	const replaced = "[pool-0]"
	for name, tt := range map[string]struct {
		facts    PoolFacts
		budget   BudgetPlan
		deleted  string
		capacity v1alpha1.Reason
	}{
		"an instance waits":          {supply(nil, inSlot(0, ready), inSlot(1)), BudgetPlan{Waits: second}, "[]", v1alpha1.ReasonWaitingForBudget},
		"it is no longer wanted":     {supply(nil, inSlot(0, ready), inSlot(1), inSlot(2)), BudgetPlan{Waits: second}, "[pool-1]", v1alpha1.ReasonCapacitySufficient},
		"the pool is paused":         {supply(func(s *v1alpha1.ClusterPoolSpec) { s.Paused = true }, inSlot(1)), BudgetPlan{Waits: second}, "[pool-1]", v1alpha1.ReasonCapacitySufficient},
		"a spare makes room":         {supply(nil, inSlot(0, ready), inSlot(1, ready)), BudgetPlan{Evictions: second}, "[pool-1]", v1alpha1.ReasonCapacitySufficient},
		"unless a lease has it now":  {supply(nil, inSlot(0, ready), inSlot(1, named)), BudgetPlan{Evictions: second}, "[]", v1alpha1.ReasonCapacitySufficient},
		"outdated ones are replaced": {supply(nil, inSlot(0, ready, stale), inSlot(1)), BudgetPlan{Waits: second}, replaced, v1alpha1.ReasonWaitingForBudget},
		"one at a time": {supply(nil, inSlot(0, ready, stale), inSlot(1), inSlot(2, ready, func(i *PoolInstance) { i.DeletionTime = ago(10 * time.Minute) })),
			BudgetPlan{Waits: second}, "[]", v1alpha1.ReasonWaitingForBudget},
		"if the replacement fits": {supply(nil, inSlot(0, ready), inSlot(1, ready, stale)), BudgetPlan{Irreplaceable: second}, "[]", v1alpha1.ReasonCapacitySufficient},
	} {
		t.Run(name, func(t *testing.T) {
			tt.facts.Budget = tt.budget
			got := Pool(tt.facts, noon)
			var names []string
			for _, d := range got.Delete {
				names = append(names, d.Name)
			}
			if fmt.Sprint(names) != tt.deleted || got.Capacity.Reason != tt.capacity {
				t.Errorf("deletes %v, want %s; capacity %+v", got.Delete, tt.deleted, got.Capacity)
			}
		})
	}
}

func TestOnlyLeasesBeyondTheBudgetNameIt(t *testing.T) {
	pool := &v1alpha1.ClusterPool{Status: v1alpha1.ClusterPoolStatus{LeasedInstances: 1, ProvisioningInstances: 2, SizeInBudget: new(int32(2))}}
	pool.MarkCapacity(v1alpha1.Verdict{Reason: v1alpha1.ReasonWaitingForBudget, Message: "ResourceQuota ns/q"})
	first, second := WaitFor(pool, 1, 2), WaitFor(pool, 2, 2)
	if first.Reason != v1alpha1.ReasonWaitingForCapacity || second.Reason != v1alpha1.ReasonWaitingForBudget || !strings.Contains(second.Message, "ns/q") {
		t.Errorf("%+v, %+v", first, second)
	}
}

func randomBudgetWorld(random *rand.Rand, states ...func(*budgeted)) *budgetWorld {
	w := coreBudget(random.IntN(16))
	for n := range 1 + random.IntN(4) {
		var own []func(*budgeted)
		for range random.IntN(5) {
			own = append(own, states[random.IntN(len(states))])
		}
		w.pool(fmt.Sprint("p", n), 1+random.Int32N(4), own...)
		for range random.IntN(3) {
			w.lease(random.Int32N(3), time.Duration(random.IntN(8))*time.Minute)
		}
	}
	return w.standalone("s", 1+random.Int32N(3), states[random.IntN(len(states))])
}

func TestBudgetPlansAreSoundAndSettle(t *testing.T) {
	for seed := range uint64(1000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := randomBudgetWorld(random, asWaiting, asWaiting, asWaiting, asSpare, asSpare, asStarted, asLeased, asLeaving, asStuck, asCleaned, asBlocked)
		first := w.shares()
		random.Shuffle(len(w.Instances), func(a, b int) { w.Instances[a], w.Instances[b] = w.Instances[b], w.Instances[a] })
		slices.Reverse(w.Pools)
		if diff := cmp.Diff(first, w.shares()); diff != "" {
			t.Fatalf("seed %d: the order of the facts matters: %s", seed, diff)
		}
		// Carry the plans out. A pool creates an evicted spare again, which must not start a cycle.
		for round, changed := 0, true; changed; round++ {
			got := w.shares()
			changed = false
			for _, i := range w.Instances {
				if i.Status.ReadyReason() == v1alpha1.ReasonWaitingForBudget && got.Waits[i.UID] == "" {
					if refused := w.Budget.Confirm(i, w.Instances); refused != "" {
						t.Fatalf("seed %d: %s may start, but: %s", seed, i.Name, refused)
					}
					asStarted(i)
					changed = true
				}
			}
			for _, i := range w.Instances {
				if got.Evictions[i.UID] == "" {
					continue
				}
				if i.Spec.ClaimRef != nil || i.Standalone() || i.DeletionTimestamp != nil {
					t.Fatalf("seed %d: evicts %s, which is no spare", seed, i.Name)
				}
				i.Status, changed = v1alpha1.ClusterInstanceStatus{}, true
				asWaiting(i)
			}
			if round > 6 {
				t.Fatalf("seed %d: does not settle: %+v", seed, got)
			}
		}
	}
}

// Reconciles interleave at each request, plan from any older state, and may be lost to a crash.
func TestBudgetIsKeptWithStaleCachesAndCrashes(t *testing.T) {
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 1))
		w := randomBudgetWorld(random, asWaiting)
		history, writes := [][]*budgeted{nil}, map[int]func(*budgeted){}
		for range 150 {
			n := random.IntN(len(w.Instances))
			i := w.Instances[n]
			switch write := writes[n]; {
			case hasStarted(i):
			case write != nil:
				if delete(writes, n); random.IntN(8) > 0 {
					w.Instances = slices.Clone(w.Instances)
					w.Instances[n] = i.DeepCopy()
					write(w.Instances[n])
					history = append(history, w.Instances)
				}
			case i.Status.ReadyReason() != v1alpha1.ReasonBudgetReserved:
				stale := budgetWorld{Budget: w.Budget, Pools: w.Pools, Instances: history[random.IntN(len(history))]}
				if stale.shares().Waits[i.UID] == "" {
					writes[n] = asReserved
				}
			case w.Budget.Confirm(i, w.Instances) == "":
				writes[n] = asStarted
			default:
				writes[n] = asWaiting
			}
		}
		var cores int64
		for _, i := range w.Instances {
			if hasStarted(i) {
				cores += int64(i.Spec.Template.Cores)
			}
		}
		if limit := w.Budget.limits[cpuIndex] / 1000; cores > limit {
			t.Fatalf("seed %d: %d cores have started, of %d", seed, cores, limit)
		}
	}
}
