package plan

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

type hostWorld struct {
	inventory *v1alpha1.HostInventory
	hosts     []*v1alpha1.Host
	instances []*v1alpha1.ClusterInstance
	machines  []*infrav1.SSHMachine
	demand    HostDemand
}

func newHostWorld(hosts int, instances ...*v1alpha1.ClusterInstance) *hostWorld {
	v := testInventory(hosts)
	return &hostWorld{inventory: v, hosts: availableHosts(v), instances: instances}
}

// step plans from a snapshot and applies up to budget writes as compare-and-swap. It returns how many were planned.
func (w *hostWorld) step(snapshot []*v1alpha1.Host, budget int) (planned int) {
	write := func(read *v1alpha1.Host, change func(*v1alpha1.Host)) bool {
		planned++
		n := slices.Index(w.hosts, read)
		if n < 0 || planned > budget {
			return false
		}
		w.hosts[n] = read.DeepCopy()
		change(w.hosts[n])
		return true
	}
	next := w.demand.AllocateHosts(w.inventory, snapshot, w.instances, hostNow, w.machines...)
	for _, h := range next.RollBack {
		write(h, func(h *v1alpha1.Host) { h.Spec.ConsumerRef = nil })
	}
	for _, g := range next.Grants {
		ok := true
		for _, r := range g.Reserve {
			ok = ok && write(r.Host, func(h *v1alpha1.Host) { reserveFor(h, g.Consumer.Name, r.Role) })
		}
		for _, h := range g.Claim {
			ok = ok && write(h, func(h *v1alpha1.Host) { h.Spec.Claim = &v1alpha1.HostClaim{ConsumerUID: g.Consumer.UID} })
		}
	}
	return planned
}

// settle allocates until nothing changes, and returns each host's consumer or "-".
func (w *hostWorld) settle(t *testing.T) string {
	t.Helper()
	for round := 0; w.step(w.hosts, 1000) > 0; round++ {
		if round > 10 {
			t.Fatal("the allocation does not converge")
		}
	}
	consumers := ""
	for _, h := range w.hosts {
		consumers += cmp.Or(h.Spec.ConsumerRef, &v1alpha1.HostConsumer{Name: "-"}).Name
	}
	return consumers
}

func TestAllocateHosts(t *testing.T) {
	aged := func(workers int) *v1alpha1.ClusterInstance {
		i := hostInstance("z", workers)
		i.CreationTimestamp.Time = hostNow.Add(-10 * time.Minute)
		return i
	}
	// Instances a and b each want two of three hosts.
	for name, tt := range map[string]struct {
		change func(*hostWorld)
		want   string
	}{
		"the first name gets all, the other none": {func(*hostWorld) {}, "aa-"},
		"an expression outranks a label": {func(w *hostWorld) {
			w.instances[0].Spec.Template.Host.Workers.HostSelector = &v1alpha1.HostSelector{MatchLabels: map[string]v1alpha1.LabelValue{guestcluster.InventoryLabel: "lab"}}
			w.instances[1].Spec.Template.Host.Workers.HostSelector = hasLabel(guestcluster.InventoryLabel)
		}, "bb-"},
		"a partial reservation is completed first": {func(w *hostWorld) { reserveFor(w.hosts[2], "b", v1alpha1.HostRoleWorker) }, "b-b"},
		"of two partial reservations one is rolled back": {func(w *hostWorld) {
			reserveFor(w.hosts[0], "b", v1alpha1.HostRoleWorker)
			reserveFor(w.hosts[1], "a", v1alpha1.HostRoleWorker)
		}, "-aa"},
		"the reservation of a deleted instance ends": {func(w *hostWorld) { reserveFor(w.hosts[0], "x", v1alpha1.HostRoleWorker) }, "aa-"},
		"its claim does not":                         {func(w *hostWorld) { claimFor(w.hosts[0], "x") }, "xaa"},
		"an empty consumerRef frees nothing":         {func(w *hostWorld) { w.hosts[0].Spec.Claim = &v1alpha1.HostClaim{} }, "-aa"},
		"a stale phase is not trusted":               {func(w *hostWorld) { w.hosts[0].Generation++ }, "-aa"},
		"a paused inventory allocates nothing":       {func(w *hostWorld) { w.inventory.Spec.Paused = true }, "---"},
		"the host that was used last is chosen last": {func(w *hostWorld) {
			w.hosts[0].Status.Conditions[0].LastTransitionTime.Time = hostNow.Add(time.Second)
		}, "-aa"},
		"a version pin must match": {func(w *hostWorld) {
			w.hosts[0].Spec.KubernetesVersion, w.hosts[1].Spec.KubernetesVersion = "v1.35.0", "v1.36.3"
		}, "-aa"},
		"a starved request withholds hosts": {func(w *hostWorld) { leased(w.occupy(0, "x", 0)); w.instances = append(w.instances, aged(2)) }, "x--"},
		"not for a permanent consumer":      {func(w *hostWorld) { w.occupy(0, "x", time.Hour); w.instances = append(w.instances, aged(2)) }, "xaa"},
		"and is served first":               {func(w *hostWorld) { w.instances = append(w.instances, aged(2)) }, "zzz"},
		"unless the healthy hosts are too few": {func(w *hostWorld) {
			w.hosts[0].Status.Phase, w.instances = v1alpha1.HostQuarantined, append(w.instances, aged(2))
		}, "-aa"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newHostWorld(3, hostInstance("a", 1), hostInstance("b", 1))
			tt.change(w)
			if got := w.settle(t); got != tt.want {
				t.Errorf("consumers are %s, want %s", got, tt.want)
			}
		})
	}
}

func randomHostWorld(random *rand.Rand) *hostWorld {
	keys := []string{"x", "y", "z"}
	w := newHostWorld(1 + random.IntN(8))
	for _, h := range w.hosts {
		for range 3 {
			h.Labels[keys[random.IntN(3)]] = "true"
		}
	}
	for _, name := range []string{"a", "b", "c"} {
		i := hostInstance(name, random.IntN(4))
		i.Spec.Template.Host.ControlPlane.HostSelector = hasLabel(keys[random.IntN(3)])
		i.Spec.Template.Host.Workers.HostSelector = hasLabel(keys[random.IntN(3)])
		w.instances = append(w.instances, i)
	}
	return w
}

func groupMatches(g *v1alpha1.HostGroup, h *v1alpha1.Host) bool {
	return h.Labels[g.HostSelector.MatchExpressions[0].Key] != ""
}

// satisfiable tries every free host as the control plane.
func (w *hostWorld) satisfiable(t *v1alpha1.HostTemplate) bool {
	return slices.ContainsFunc(w.hosts, func(first *v1alpha1.Host) bool {
		workers := slices.DeleteFunc(slices.Clone(w.hosts), func(h *v1alpha1.Host) bool { return h == first || !hostIsFree(h) || !groupMatches(t.Workers, h) })
		return hostIsFree(first) && groupMatches(t.ControlPlane, first) && len(workers) >= int(*t.Workers.Replicas)
	})
}

// Invariant 17, with an allocator that crashes between writes and reads a lagging cache.
func TestAllocationIsAllOrNothingAndFindsEverySet(t *testing.T) {
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := randomHostWorld(random)
		all := w.instances
		var history [][]*v1alpha1.Host
		for n := range 8 {
			w.instances = all[max(0, 2-n):]
			history = append(history, slices.Clone(w.hosts))
			history = history[random.IntN(len(history)):]
			w.step(history[0], random.IntN(4))
		}
		consumers := w.settle(t)
		for _, i := range w.instances {
			template := i.Spec.Template.Host
			own, _ := HostsOf(i, w.inventory, w.hosts)
			switch {
			case strings.Count(consumers, i.Name) != len(own):
				t.Fatalf("seed %d: %s has part of a set: %s", seed, i.Name, consumers)
			case own == nil && w.satisfiable(template):
				t.Fatalf("seed %d: %s waits although free hosts satisfy it: %s", seed, i.Name, consumers)
			case own != nil && (len(own) != 1+int(*template.Workers.Replicas) || !groupMatches(template.ControlPlane, own[0]) ||
				slices.ContainsFunc(own[1:], func(h *v1alpha1.Host) bool { return !groupMatches(template.Workers, h) })):
				t.Fatalf("seed %d: %s has the wrong hosts: %s", seed, i.Name, consumers)
			}
		}
	}
}

func TestWaitingMessageCountsMatchingHosts(t *testing.T) {
	w := newHostWorld(3, hostInstance("a", 2))
	w.hosts[0].Status.Phase = v1alpha1.HostQuarantined
	w.instances[0].Spec.Template.Host.ControlPlane.HostSelector = hasLabel("gpu")
	want := `ControlPlane needs 1 (no host matches selector "gpu" and version v1.36.3), Worker needs 2 (matching: 2 Available, 1 Quarantined); too few hosts match`
	if _, got := HostsOf(w.instances[0], w.inventory, w.hosts); !strings.Contains(got, want) {
		t.Errorf("message %q lacks %q", got, want)
	}
}

// BenchmarkAllocateHosts allocates a whole inventory to instances of four hosts each.
func BenchmarkAllocateHosts(b *testing.B) {
	worlds := []*hostWorld{newHostWorld(100), newHostWorld(1000)}
	for _, w := range worlds {
		for _, n := range rand.New(rand.NewPCG(1, 0)).Perm(len(w.hosts) / 4) {
			i := hostInstance(fmt.Sprint("pool-", n), 3)
			i.Spec.Template.Host.Workers.HostSelector = hasLabel(guestcluster.InventoryLabel)
			w.instances = append(w.instances, i)
		}
	}
	var spent [2]time.Duration
	for b.Loop() {
		for n, w := range worlds {
			start := time.Now()
			if got := (HostDemand{}).AllocateHosts(w.inventory, w.hosts, w.instances, hostNow); len(got.Grants) != len(w.instances) {
				b.Fatalf("%d grants for %d instances", len(got.Grants), len(w.instances))
			}
			spent[n] += time.Since(start)
		}
	}
	b.ReportMetric(float64(spent[1])/float64(spent[0]), "1000/100")
}

func TestHostWithARestoredCheckWaitsForTheNextOne(t *testing.T) {
	f, later := availableFacts(), hostNow.AddDate(0, 1, 0)
	grants := func() int {
		instances := []*v1alpha1.ClusterInstance{hostInstance("a", 0)}
		return len(HostDemand{}.AllocateHosts(f.Inventory, []*v1alpha1.Host{f.Host}, instances, later).Grants)
	}
	due, _ := DueChecks([]HostFacts{f}, later)
	if grants() != 0 || len(due) != 1 {
		t.Errorf("a month after its check, the host gets %d grants and %d checks, want 0 and 1", grants(), len(due))
	}
	f.Host.Status.LastCheck.Time.Time = later
	if grants() != 1 {
		t.Error("the host is not allocated after its next check")
	}
}
