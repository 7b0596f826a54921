package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// groupSite plays runs that declare groups. It serves their admitted leases in any order that the limits allow,
// and with the real allocator of hosts.
type groupSite struct {
	*hostWorld
	random *rand.Rand
	cores  int32
	pools  []*v1alpha1.ClusterPool
	// future are the leases that have yet to be created.
	leases, future   []*v1alpha1.ClusterLease
	created          int
	finished, failed int
	// closed keeps future leases from being created.
	closed bool
}

// newGroupSite has three pools that run into one kind of limit.
func newGroupSite(random *rand.Rand, limit string) *groupSite {
	s := &groupSite{hostWorld: newHostWorld(4 + random.IntN(5)), random: random, cores: 1000}
	for _, h := range s.hosts {
		h.Labels[[]string{"a", "b"}[random.IntN(2)]] = "true"
	}
	for _, name := range []string{"p", "q", "r"} {
		pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Namespace: "lab", Name: name, UID: types.UID(name)}}
		pool.Spec = v1alpha1.ClusterPoolSpec{
			Type: v1alpha1.TypeCustom, MaxSize: 50, AllowedNamespaces: &v1alpha1.NamespaceSelector{},
			Lease: &v1alpha1.LeasePolicy{MaxPriority: random.Int32N(3)}, Template: v1alpha1.ClusterTemplate{Cores: 1 + random.Int32N(4)},
		}
		switch limit {
		case "budget":
			s.cores = 6 + random.Int32N(8)
		case "maxSize":
			pool.Spec.MaxSize = 1 + random.Int32N(3)
		case "maxPerNamespace":
			pool.Spec.Lease.MaxPerNamespace = 1 + random.Int32N(3)
		case "hosts":
			template := hostInstance("", random.IntN(2)).Spec.Template
			template.Host.InventoryRef.Name = s.inventory.Name
			template.Host.ControlPlane.HostSelector = []*v1alpha1.HostSelector{nil, hasLabel("a"), hasLabel("b")}[random.IntN(3)]
			pool.Spec.Type, pool.Spec.Template = v1alpha1.TypeHost, template
		}
		s.pools = append(s.pools, pool)
	}
	for run := range 2 + random.IntN(6) {
		size, namespace, priority := 2+random.Int32N(2), fmt.Sprint("team", random.IntN(2)), random.Int32N(3)
		for n := range size {
			name := fmt.Sprint("run", run, "-", n)
			l := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(name)}}
			l.Spec.PoolRef, l.Spec.Priority = v1alpha1.PoolReference{Namespace: "lab", Name: s.pools[random.IntN(3)].Name}, priority
			inGroup(fmt.Sprint("run", run), size)(l)
			s.future = append(s.future, l)
		}
	}
	return s
}

func (s *groupSite) facts() CircleFacts {
	return CircleFacts{
		Budget: coreBudget(int(s.cores)).Budget, Pools: s.pools, Instances: s.instances, Leases: s.leases, Now: hostNow,
		Inventories: map[string]*v1alpha1.HostInventory{s.inventory.Name: s.inventory},
		Hosts:       map[string][]*v1alpha1.Host{s.inventory.Name: s.hosts},
	}
}

// moves returns everything that can happen next.
func (s *groupSite) moves(placements []Placement) (moves []func()) {
	for n, l := range s.future {
		if !s.mayCreate(l) {
			continue
		}
		moves = append(moves, func() {
			l.CreationTimestamp = *hostTime(0)
			s.leases, s.future = append(s.leases, l), slices.Delete(s.future, n, n+1)
		})
	}
	for _, p := range placements {
		changes := p.Wait.Reason != v1alpha1.ReasonWaitingForGroup || !leasegroup.AwaitsAdmission(p.Lease)
		if changes {
			moves = append(moves, func() { s.place(p) })
		}
	}
	for _, pool := range s.pools {
		moves = append(moves, s.movesOf(pool)...)
	}
	s.demand = HostDemand{Leases: s.leases, Pools: s.pools, Waiting: map[string][]WaitingLease{}}
	for _, l := range s.leases {
		if Waits(l) && !leasegroup.AwaitsAdmission(l) {
			s.demand.Waiting[l.PoolName()] = append(s.demand.Waiting[l.PoolName()], WaitingLease{Lease: l}.InRun(s.leases))
		}
	}
	if s.pools[0].Spec.Template.Host != nil && s.step(s.hosts, 0) > 0 {
		moves = append(moves, func() { s.step(s.hosts, 1000) })
	}
	for _, l := range s.leases {
		ofRun := func(other *v1alpha1.ClusterLease) bool { return runOf(other) == runOf(l) }
		waits := func(other *v1alpha1.ClusterLease) bool { return ofRun(other) && Waits(other) }
		if !slices.ContainsFunc(s.future, ofRun) && !slices.ContainsFunc(s.leases, waits) {
			moves = append(moves, func() { s.end(l, ofRun) })
		}
	}
	return moves
}

func (s *groupSite) place(p Placement) {
	p.Lease.MarkGroupAdmitted(p.Wait.Reason == "", "")
	p.Lease.MarkWaiting(p.Wait.Reason, p.Wait.Message, 0, metav1.Time{})
}

// movesOf lets a pool create an instance for an admitted lease, delete one that no lease wants, or bind one.
func (s *groupSite) movesOf(pool *v1alpha1.ClusterPool) (moves []func()) {
	var cores, size int32
	var unclaimed []*v1alpha1.ClusterInstance
	leased := map[string]int32{}
	for _, i := range s.instances {
		cores += i.Spec.Template.Cores
		if !belongsTo(i, pool) {
			continue
		}
		size++
		if i.Spec.ClaimRef == nil {
			unclaimed = append(unclaimed, i)
		} else {
			leased[i.Spec.ClaimRef.LeaseNamespace]++
		}
	}
	wanting := slices.DeleteFunc(slices.Clone(s.leases), func(l *v1alpha1.ClusterLease) bool {
		atLimit := pool.Spec.Lease.MaxPerNamespace > 0 && leased[l.Namespace] >= pool.Spec.Lease.MaxPerNamespace
		admitted := Waits(l) && !leasegroup.AwaitsAdmission(l)
		return l.PoolName() != pool.Name || !admitted || atLimit
	})
	hasRoom := size < pool.Spec.MaxSize && cores+pool.Spec.Template.Cores <= s.cores
	if len(unclaimed) < len(wanting) && hasRoom {
		moves = append(moves, func() { s.create(pool) })
	}
	for _, i := range unclaimed {
		if len(unclaimed) > len(wanting) {
			moves = append(moves, func() { s.delete(i.UID) })
		}
		hasHosts := slices.ContainsFunc(s.hosts, func(h *v1alpha1.Host) bool { return h.Spec.Claim != nil && h.Spec.Claim.ConsumerUID == i.UID })
		for _, l := range wanting {
			if hasHosts || pool.Spec.Template.Host == nil {
				moves = append(moves, func() {
					i.Spec.ClaimRef, l.Status.InstanceRef, l.Status.BoundTime = new(l.Claim()), new(i.Reference()), hostTime(0)
					// No time passes here, so the allocator must not withhold hosts until this cluster's release.
					i.Status.ReadyTime = new(metav1.NewTime(hostNow.Add(-maxLeaseWait)))
				})
			}
		}
	}
	return moves
}

func (s *groupSite) create(pool *v1alpha1.ClusterPool) {
	s.created++
	i := hostInstance(fmt.Sprint(pool.Name, s.created), 0)
	i.Spec = v1alpha1.ClusterInstanceSpec{Type: pool.Spec.Type, Template: pool.Spec.Template, PoolRef: &v1alpha1.OwnerPool{Name: pool.Name, UID: pool.UID}}
	asStarted(i)
	i.Status.APIEndpoint = "https://api"
	s.instances = append(s.instances, i)
}

func (s *groupSite) delete(instance types.UID) {
	s.instances = slices.DeleteFunc(s.instances, func(i *v1alpha1.ClusterInstance) bool { return i.UID == instance })
	for _, h := range s.hosts {
		if h.Spec.ConsumerRef != nil && h.Spec.ConsumerRef.UID == instance {
			h.Spec.ConsumerRef, h.Spec.Claim = nil, nil
		}
	}
}

func (s *groupSite) end(member *v1alpha1.ClusterLease, ofRun func(*v1alpha1.ClusterLease) bool) {
	if HasInstance(member) {
		s.finished++
	} else {
		s.failed++
	}
	for _, l := range s.leases {
		if ofRun(l) && HasInstance(l) {
			s.delete(l.Status.InstanceRef.UID)
		}
	}
	s.leases = slices.DeleteFunc(s.leases, ofRun)
}

func TestDeclaredGroupsNeverDeadlock(t *testing.T) {
	for _, limit := range []string{"budget", "maxSize", "maxPerNamespace", "hosts"} {
		t.Run(limit, func(t *testing.T) {
			finished, failed := 0, 0
			for seed := range uint64(100) {
				s := newGroupSite(rand.New(rand.NewPCG(seed, 0)), limit)
				problem := s.play()
				if problem != "" {
					t.Fatalf("seed %d: %s", seed, problem)
				}
				finished, failed = finished+s.finished, failed+s.failed
			}
			if finished < 2*failed {
				t.Errorf("%d runs finished, and %d were too large", finished, failed)
			}
		})
	}
}

// play returns the first thing that is wrong.
func (s *groupSite) play() string {
	for len(s.leases)+len(s.future) > 0 {
		facts := s.facts()
		circle, placements := FindCircle(facts), AdmitGroups(facts)
		moves := s.moves(placements)
		steps, messages := describe(placements)
		switch {
		case circle != nil:
			return circle.Message
		case len(moves) == 0:
			return "no run can go on: " + steps + "\n" + messages
		case strings.Contains(steps, "!") && !strings.Contains(messages, "can never"):
			return "a group that could fit fails: " + steps + "\n" + messages
		}
		moves[s.random.IntN(len(moves))]()
	}
	return ""
}

// mix gives half of the runs a plain lease before their group, and makes some others declare no group.
func (s *groupSite) mix() {
	plain := map[runID]bool{}
	for _, l := range slices.Clone(s.future) {
		if strings.HasSuffix(l.Name, "-0") {
			plain[runOf(l)] = s.random.IntN(6) == 0
			if s.random.IntN(2) == 0 {
				first := l.DeepCopy()
				first.Name, first.UID, first.Spec.GroupSize = l.Name+"-plain", l.UID+"-plain", 0
				first.Spec.PoolRef.Name = s.pools[s.random.IntN(3)].Name
				s.future = append(s.future, first)
			}
		}
		if plain[runOf(l)] {
			l.Spec.GroupSize = 0
		}
	}
	// A plain lease that no release would help waits for an administrator.
	s.future = slices.DeleteFunc(s.future, func(l *v1alpha1.ClusterLease) bool {
		return !leasegroup.IsMember(l) && len(s.facts().poolsFor(l)) == 0
	})
}

// mayCreate lets a run create its plain leases before its group, which may or may not wait for their clusters.
func (s *groupSite) mayCreate(l *v1alpha1.ClusterLease) bool {
	comesFirst := func(other *v1alpha1.ClusterLease) bool {
		return runOf(other) == runOf(l) && !leasegroup.IsMember(other)
	}
	early := leasegroup.IsMember(l) && slices.ContainsFunc(s.future, comesFirst)
	return !s.closed && !early
}

// circle omits the runs that have yet to create a lease, as the controller omits those with a running task.
func (s *groupSite) circle() *Circle {
	facts := s.facts()
	facts.Leases = slices.DeleteFunc(slices.Clone(s.leases), func(l *v1alpha1.ClusterLease) bool {
		return slices.ContainsFunc(s.future, func(other *v1alpha1.ClusterLease) bool { return runOf(other) == runOf(l) })
	})
	return FindCircle(facts)
}

// move makes a random move, and reports whether there was one.
func (s *groupSite) move() bool {
	moves := s.moves(AdmitGroups(s.facts()))
	if len(moves) > 0 {
		moves[s.random.IntN(len(moves))]()
	}
	return len(moves) > 0
}

// settleRuns makes all moves that need no new lease.
func (s *groupSite) settleRuns() {
	s.closed = true
	for s.move() {
	}
	s.closed = false
}

// playMixed returns the number of members that failed at the gate, and the first thing that is wrong.
// Before it fails a lease, it lets all existing runs go as far as they can, which must not serve that lease.
func (s *groupSite) playMixed() (atGate int, problem string) {
	for len(s.leases)+len(s.future) > 0 {
		circle := s.circle()
		if circle == nil {
			if !s.move() {
				steps, messages := describe(AdmitGroups(s.facts()))
				return atGate, "no run can go on, and no circle is found: " + steps + "\n" + messages
			}
			continue
		}
		s.settleRuns()
		// A group that can never fit may fail meanwhile, which frees the plain lease of its run.
		isDoomed := func(l *v1alpha1.ClusterLease) bool { return l.Status.BoundReason() == v1alpha1.ReasonGroupFailed }
		failing := circle.Failing
		if HasInstance(failing) && !slices.ContainsFunc(circle.Leases, isDoomed) {
			return atGate, "lease " + failing.Name + " would have been served: " + circle.Message
		}
		if leasegroup.AwaitsAdmission(failing) && Waits(failing) {
			atGate++
		}
		s.end(failing, func(l *v1alpha1.ClusterLease) bool { return runOf(l) == runOf(failing) })
	}
	return atGate, ""
}

func TestMixedRunsFailOnlyInAClosedCircle(t *testing.T) {
	for limit, seeds := range map[string]uint64{"budget": 300, "maxSize": 300, "maxPerNamespace": 300, "hosts": 40} {
		t.Run(limit, func(t *testing.T) {
			total := 0
			for seed := range seeds {
				s := newGroupSite(rand.New(rand.NewPCG(seed, 0)), limit)
				s.mix()
				atGate, problem := s.playMixed()
				if problem != "" {
					t.Errorf("seed %d: %s", seed, problem)
				}
				total += atGate
			}
			if total == 0 {
				t.Error("no circle went through the gate")
			}
		})
	}
}

// With these seeds, free hosts would serve a member, but the allocator leaves them to another member.
func TestMixedRunsWithWithheldHosts(t *testing.T) {
	for _, seed := range []uint64{68, 278, 647, 648, 730} {
		s := newGroupSite(rand.New(rand.NewPCG(seed, 0)), "hosts")
		s.mix()
		_, problem := s.playMixed()
		if problem != "" {
			t.Errorf("seed %d: %s", seed, problem)
		}
	}
}

func TestGroupsOnFourHosts(t *testing.T) {
	inLab := func(l *v1alpha1.ClusterLease) { l.Namespace = "lab" }
	provisioning := func(s *groupSite) {
		s.create(s.pools[1])
		claimFor(s.hosts[0], s.instances[0].Name)
	}
	const oneFits = "+b1 +b2 -a1 -a2 -a3 -a4 -c1 -c2"
	const firstFits = "+a1 +a2 +a3 +a4 -b1 -b2 -c1 -c2"
	for name, tt := range map[string]struct {
		change func(*groupSite)
		want   string
	}{
		"all are free":       {func(*groupSite) {}, firstFits},
		"one is quarantined": {func(s *groupSite) { s.hosts[0].Status.Phase = v1alpha1.HostQuarantined }, oneFits},
		"one has failed its first check": {func(s *groupSite) {
			s.hosts[0].Status.Phase, s.hosts[0].Status.NodeInfo = v1alpha1.HostUnavailable, nil
		}, oneFits},
		"one provisions a spare": {provisioning, oneFits},
		"one provisions for a single lease": {func(s *groupSite) {
			provisioning(s)
			waiting := func(l *v1alpha1.ClusterLease) { l.MarkWaiting(v1alpha1.ReasonWaitingForCapacity, "", 1, metav1.Time{}) }
			s.leases = append(s.leases, coreBudget(1).pool("q", 0).asks("single", 0, inLab, waiting).Pools[0].Leases...)
		}, firstFits},
		"the inventory has only three": {func(s *groupSite) { s.hostWorld = newHostWorld(3) }, "!a1 !a2 !a3 !a4 +b1 +b2 -c1 -c2"},
	} {
		s := newGroupSite(rand.New(rand.NewPCG(0, 0)), "hosts")
		s.hostWorld = newHostWorld(4)
		s.pools[0].Spec.Template = hostInstance("", 0).Spec.Template
		s.pools[0].Spec.Template.Host.InventoryRef.Name = s.inventory.Name
		s.leases = coreBudget(1).pool("p", 0).group("a", 4, inLab).group("b", 2, inLab).group("c", 2, inLab).Pools[0].Leases
		tt.change(s)
		got, messages := describe(AdmitGroups(s.facts()))
		if got != tt.want {
			t.Errorf("%s: got %s, want %s:\n%s", name, got, tt.want, messages)
		}
	}
}
