package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func selectorLease(name, selector string, age time.Duration) *v1alpha1.ClusterLease {
	l := waits("ci/"+name, 0, age).Lease
	l.Spec.PoolSelector, _ = poolselector.Parse(selector)
	l.Spec.PoolSelector.Namespace = "clusters"
	return l
}

type offerChange = func(*PoolOffer)

// offering is a pool with tier=small that allows everyone. Each letter of slots is a slot:
// . free, s spare, c coming, l leased, t terminating, f failed, h waiting for hosts.
func offering(name, slots string, changes ...offerChange) PoolOffer {
	o := PoolOffer{Hash: currentHash, Pool: &v1alpha1.ClusterPool{
		ObjectMeta: metav1.ObjectMeta{Namespace: "clusters", Name: name, UID: types.UID(name), Labels: map[string]string{"tier": "small"}},
		Spec:       v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCustom, MaxSize: int32(len(slots)), AllowedNamespaces: &v1alpha1.NamespaceSelector{}, Lease: &v1alpha1.LeasePolicy{}},
	}}
	for _, slot := range strings.ReplaceAll(slots, ".", "") {
		i := spare(name, currentHash, -1)
		i.Spec.PoolRef = &v1alpha1.OwnerPool{Name: name, UID: o.Pool.UID}
		switch slot {
		case 's':
			i.Status.ReadyTime, o.Spares = ptrTime(noon), append(o.Spares, i)
		case 'l':
			i.Spec.ClaimRef = &v1alpha1.ClaimReference{}
		case 't':
			i.DeletionTimestamp = ptrTime(noon)
		case 'f':
			i.Status.Failure = &v1alpha1.FailureStatus{}
		case 'h':
			i.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: string(v1alpha1.ReasonWaitingForHosts)}}
			poolSays(v1alpha1.ConditionCapacityAvailable, v1alpha1.ReasonWaitingForHosts, 0)(&o)
		}
		o.Instances = append(o.Instances, i)
	}
	for _, change := range changes {
		change(&o)
	}
	return o
}

func poolSays(kind string, reason v1alpha1.Reason, age time.Duration) offerChange {
	return func(o *PoolOffer) {
		o.Pool.Status.Conditions = append(o.Pool.Status.Conditions,
			metav1.Condition{Type: kind, Status: metav1.ConditionFalse, Reason: string(reason), LastTransitionTime: *ptrTime(ago(age))})
	}
}

func offerPaused(o *PoolOffer)  { o.Pool.Spec.Paused = true }
func offerPrivate(o *PoolOffer) { o.Pool.Spec.AllowedNamespaces = nil }
func offerLarge(o *PoolOffer)   { o.Pool.Labels["tier"] = "large" }
func offerAtLimit(o *PoolOffer) {
	o.Pool.Spec.Lease.MaxPerNamespace, o.Leased = 1, map[string]int{"ci": 1}
}

func offerBreaker(left time.Duration) offerChange {
	return func(o *PoolOffer) {
		poolSays(v1alpha1.ConditionProvisioningHealthy, v1alpha1.ReasonBreakerOpen, 0)(o)
		o.Pool.Status.NextAttemptTime, o.Pool.Status.ConsecutiveFailures = ptrTime(noon.Add(left)), 3
	}
}

func offerNamed(age time.Duration) offerChange {
	return func(o *PoolOffer) {
		o.Named = append(o.Named, waits(fmt.Sprint("qe/", o.Pool.Name, len(o.Named)), 0, age).Lease)
	}
}

// placeSelectors returns the placements of the leases that have a selector, the oldest first.
func placeSelectors(f QueueFacts) ([]Placement, time.Duration) {
	decided := Queue(f, noon)
	placements := slices.DeleteFunc(decided.Placements, func(p Placement) bool { return p.Lease.Spec.PoolSelector == nil })
	slices.SortFunc(placements, func(a, b Placement) int { return compareLeaseAges(a.Lease, b.Lease) })
	return placements, decided.LookAgain
}

// placed has a word for each lease: its pool, with ! for a spare and + if it is told; or else the reason.
func placed(placements []Placement) string {
	var words []string
	for _, p := range placements {
		switch {
		case p.Pool == nil:
			words = append(words, string(p.Wait.Reason))
		case p.Spare:
			words = append(words, p.Pool.Name+"!")
		case p.Wait.Reason != "":
			words = append(words, p.Pool.Name+"+")
		default:
			words = append(words, p.Pool.Name)
		}
	}
	return strings.Join(words, " ")
}

func TestPlacement(t *testing.T) {
	type offers = []PoolOffer
	refused := func(age time.Duration) offerChange {
		return poolSays(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonRequestRefused, age)
	}
	impatient := func(o *PoolOffer) {
		o.Pool.Spec.Lease.MaxPending = &v1alpha1.Duration{Duration: metav1.Duration{Duration: time.Second}}
	}
	failedOnce := func(o *PoolOffer) { o.Pool.Status.ConsecutiveFailures = 1 }
	for name, tt := range map[string]struct {
		offers offers
		// at has the present pool of each lease, or -. The first is 10 minutes old, the next 9.
		at, want  string
		lookAgain time.Duration
	}{
		"a spare anywhere is taken":           {offers{offering("a", "."), offering("b", "s")}, "-", "b!", 0},
		"also from a paused pool":             {offers{offering("a", "c"), offering("b", "s", offerPaused)}, "a", "b!", 0},
		"a spare serves one lease":            {offers{offering("a", "."), offering("b", "s")}, "--", "b! a+", 0},
		"a named lease needs the spare":       {offers{offering("a", "."), offering("b", "s", offerNamed(time.Hour))}, "-", "a+", 0},
		"one pool fills before the next":      {offers{offering("b", ".."), offering("a", "l..")}, "---", "a+ a+ b+", 0},
		"an instance underway is used":        {offers{offering("a", "."), offering("b", "c")}, "-", "b+", 0},
		"a pool with room keeps its lease":    {offers{offering("a", "c"), offering("b", ".")}, "b", "b", 0},
		"the next inherits what was caused":   {offers{offering("a", "c"), offering("b", "s"), offering("c", ".")}, "aa", "b! a", 0},
		"full":                                {offers{offering("a", "lt"), offering("b", ".")}, "a", "b+", 0},
		"displaced by an older lease":         {offers{offering("a", "c", offerNamed(time.Hour)), offering("b", ".")}, "a", "b+", 0},
		"not by a younger one":                {offers{offering("a", "c", offerNamed(0)), offering("b", ".")}, "a", "a", 0},
		"paused":                              {offers{offering("a", ".", offerPaused), offering("b", "l")}, "a", "b+", 0},
		"failing":                             {offers{offering("a", "f", offerBreaker(time.Minute)), offering("b", "l")}, "a", "b+", time.Minute},
		"a half-open breaker gets one":        {offers{offering("a", "f.", offerBreaker(0)), offering("b", "l")}, "bb", "a+ b", 0},
		"unless another pool has room":        {offers{offering("a", "c", offerBreaker(0)), offering("b", ".")}, "a", "b+", 0},
		"a recent failure is avoided":         {offers{offering("a", "f", failedOnce), offering("b", ".")}, "-", "b+", 0},
		"deleted":                             {offers{offering("b", "l")}, "a", "b+", 0},
		"relabelled":                          {offers{offering("a", "s", offerLarge), offering("b", "l")}, "a", "b+", 0},
		"no longer allowed":                   {offers{offering("a", "s", offerPrivate)}, "a", "NoMatchingPool", 0},
		"out of hosts":                        {offers{offering("a", "ch."), offering("b", ".")}, "aa", "a b+", 0},
		"at the namespace's limit":            {offers{offering("a", "ls", offerAtLimit), offering("b", ".")}, "-", "b+", 0},
		"the shortest queue among full pools": {offers{offering("a", "l"), offering("b", "l")}, "---", "a+ b+ a+", 0},
		"a refusal is given time":             {offers{offering("a", ".", refused(5*time.Second)), offering("b", ".")}, "a-", "a b+", 10 * time.Second},
		"and no more":                         {offers{offering("a", ".", refused(time.Minute)), offering("b", ".")}, "a", "b+", 0},
		"maxPending has passed":               {offers{offering("a", "s", impatient), offering("b", ".", offerPaused)}, "-", "b+", 0},
		"in the lease's own pool":             {offers{offering("a", "l", impatient), offering("b", ".")}, "a", "", 0},
	} {
		f := QueueFacts{Offers: tt.offers}
		for n, pool := range tt.at {
			l := selectorLease(fmt.Sprint(n), "tier=small", time.Duration(10-n)*time.Minute)
			l.MarkPool(strings.Trim(string(pool), "-"))
			f.Selecting = append(f.Selecting, l)
		}
		if got, lookAgain := placeSelectors(f); placed(got) != tt.want || lookAgain != tt.lookAgain {
			t.Errorf("%s: got %q and %s, want %q and %s", name, placed(got), lookAgain, tt.want, tt.lookAgain)
		}
	}
}

func TestALeaseWithoutAccessTakesNoSpare(t *testing.T) {
	first, second := selectorLease("first", "tier", time.Hour), selectorLease("second", "tier", 0)
	second.Namespace = "qe"
	got, _ := placeSelectors(QueueFacts{
		Offers: []PoolOffer{offering("a", "s")}, Selecting: []*v1alpha1.ClusterLease{first, second}, AccessMissing: map[string]string{"ci": "no RoleBinding"},
	})
	if placed(got) != "AccessMissing a!" {
		t.Errorf("got %q", placed(got))
	}
}

func TestNoMatchListsWhatFits(t *testing.T) {
	message := func(selector string, offers ...PoolOffer) string {
		got, _ := placeSelectors(QueueFacts{Offers: offers, Selecting: []*v1alpha1.ClusterLease{selectorLease("l", selector, 0)}})
		return got[0].Wait.Message
	}
	want := "selector tier=tiny matches no ClusterPool in namespace clusters that namespace ci may use; it may use a (tier=small), b (tier=large)"
	if got := message("tier=tiny", offering("b", ".", offerLarge), offering("a", "."), offering("c", ".", offerPrivate)); got != want {
		t.Errorf("got %q", got)
	}
	if got := message("guestcluster.opdev.io/type=crc", offering("a", ".")); !strings.HasSuffix(got, "a (guestcluster.opdev.io/type=custom,tier=small)") {
		t.Errorf("got %q", got)
	}
	var many []PoolOffer
	for n := range 100 {
		many = append(many, offering(fmt.Sprint("pool-", n), "."))
	}
	if got := message("gpu", many...); len(got) > maxWaitMessage || !strings.HasSuffix(got, " more") {
		t.Errorf("got %d bytes: %s", len(got), got)
	}
}

func randomPlacementFacts(random *rand.Rand) QueueFacts {
	var f QueueFacts
	changes := []offerChange{
		offerPaused, offerPrivate, offerLarge, offerAtLimit, offerBreaker(0), offerBreaker(time.Minute),
		offerNamed(0), offerNamed(time.Hour), func(o *PoolOffer) { o.Pool.Spec.Lease.MaxPriority = 1 }, func(o *PoolOffer) { o.Pool.Spec.Lease.MaxPerNamespace = 2 },
	}
	for _, name := range "abcd"[:random.IntN(5)] {
		slots := make([]byte, 1+random.IntN(3))
		for n := range slots {
			slots[n] = "...sclltfh"[random.IntN(10)]
		}
		o := offering(string(name), string(slots))
		for _, change := range changes {
			if random.IntN(7) == 0 {
				change(&o)
			}
		}
		f.Offers = append(f.Offers, o)
	}
	for n := range random.IntN(7) {
		l := selectorLease(fmt.Sprint(n), []string{"tier=small", "tier", "tier!=small"}[random.IntN(3)], time.Duration(1+random.IntN(9))*time.Minute)
		l.Namespace, l.Spec.Priority = []string{"ci", "qe"}[random.IntN(2)], random.Int32N(2)
		l.MarkPool([]string{"", "", "a", "b", "c", "d"}[random.IntN(6)])
		f.Selecting = append(f.Selecting, l)
	}
	return f
}

func TestPlacementProperties(t *testing.T) {
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		f := randomPlacementFacts(random)
		got, _ := placeSelectors(f)
		if len(got) != len(f.Selecting) {
			t.Fatalf("seed %d: %d placements for %d leases", seed, len(got), len(f.Selecting))
		}

		// Neither the order of the facts nor a pool that the leases may not use changes anything, not even a message.
		other := f
		other.Offers = slices.DeleteFunc(slices.Clone(f.Offers), func(o PoolOffer) bool { return o.Pool.Spec.AllowedNamespaces == nil })
		other.Selecting = slices.Clone(f.Selecting)
		slices.Reverse(other.Offers)
		slices.Reverse(other.Selecting)
		if again, _ := placeSelectors(other); !slices.Equal(again, got) {
			t.Fatalf("seed %d: %+v, then %+v", seed, got, again)
		}

		// The leases come to rest while the pools stay as they are.
		for round := 0; moveLeases(got); round++ {
			if round > len(f.Selecting) {
				t.Fatalf("seed %d: leases still move: %s", seed, placed(got))
			}
			got, _ = placeSelectors(f)
		}
		if problem := misplaced(f, got); problem != "" {
			t.Fatalf("seed %d: %s: %s", seed, placed(got), problem)
		}
	}
}

func moveLeases(placements []Placement) (moved bool) {
	for _, p := range placements {
		name := ""
		if p.Pool != nil {
			name = p.Pool.Name
		}
		moved = moved || p.Lease.PoolName() != name
		p.Lease.MarkPool(name)
	}
	return moved
}

// misplaced judges leases at rest.
func misplaced(f QueueFacts, placements []Placement) string {
	load, spares := map[string]int{}, map[string]int{}
	for _, p := range placements {
		if load[p.Lease.PoolName()]++; p.Spare {
			spares[p.Lease.PoolName()]++
		}
	}
	for _, o := range f.Offers {
		pool := o.Pool
		if spares[pool.Name] > len(o.Spares) {
			return "pool " + pool.Name + " has too few spares"
		}
		waiting, unlimited := load[pool.Name]+len(o.Named), pool.Spec.Lease.MaxPerNamespace == 0
		idle := unlimited && !pool.Spec.Paused && len(pool.Status.Conditions) == 0 && waiting < int(pool.Spec.MaxSize)-len(o.Instances)
		for _, p := range placements {
			usable := NamespaceAllowed(pool, p.Lease.Namespace, nil).OK && Selects(p.Lease, PoolLabels(pool))
			switch {
			case !usable && p.Pool == pool:
				return "lease " + p.Lease.Name + " may not use its pool"
			case !usable || p.Spare:
			case p.Pool == nil:
				return "lease " + p.Lease.Name + " has no pool"
			case unlimited && waiting < len(o.Spares):
				return "lease " + p.Lease.Name + " waits beside a spare of pool " + pool.Name
			case idle && (p.Pool.Spec.Paused || p.Pool.Status.NextAttemptTime != nil):
				return "lease " + p.Lease.Name + " waits in vain although pool " + pool.Name + " has room"
			}
		}
	}
	return ""
}
