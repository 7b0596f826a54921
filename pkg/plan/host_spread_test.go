package plan

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func pivotInstance(name string, controlPlanes int32, workers int) *v1alpha1.ClusterInstance {
	i := hostInstance(name, workers)
	t := i.Spec.Template.Host
	t.ControlPlane.Replicas, t.Bootstrap = &controlPlanes, &v1alpha1.HostBootstrap{Mode: v1alpha1.HostBootstrapTemporary}
	return i
}

// randomZonedWorld labels each host with the roles that it may have.
func randomZonedWorld(random *rand.Rand) (*hostWorld, map[v1alpha1.HostRole]int) {
	controlPlanes, workers := []int32{1, 2, 3, 5}[random.IntN(4)], random.IntN(3)
	w := newHostWorld(3+random.IntN(7), pivotInstance("a", controlPlanes, workers))
	t := w.instances[0].Spec.Template.Host
	t.ControlPlane.HostSelector, t.Workers.HostSelector, t.Bootstrap.HostSelector = hasLabel("ControlPlane"), hasLabel("Worker"), hasLabel("Bootstrap")
	for _, h := range w.hosts {
		h.Labels[[]string{"zone", "topology.kubernetes.io/zone"}[random.IntN(2)]] = []string{"", "a", "a", "b", "c"}[random.IntN(5)]
		for range 3 {
			h.Labels[[]string{"ControlPlane", "ControlPlane", "Worker", "Bootstrap"}[random.IntN(4)]] = "true"
		}
	}
	return w, map[v1alpha1.HostRole]int{"ControlPlane": int(controlPlanes), "Worker": workers, "Bootstrap": 1}
}

// sharedZones counts the pairs of hosts that are in one zone.
func sharedZones(hosts []*v1alpha1.Host) (pairs int) {
	seen := map[string]int{}
	for _, h := range hosts {
		zone := h.Labels["zone"] + h.Labels["topology.kubernetes.io/zone"]
		pairs += seen[zone]
		seen[zone]++
	}
	return pairs
}

// fewestSharedZones tries every assignment. It returns math.MaxInt if none is complete.
func fewestSharedZones(hosts, controlPlanes []*v1alpha1.Host, open map[v1alpha1.HostRole]int) int {
	switch left := open["ControlPlane"] + open["Worker"] + open["Bootstrap"]; {
	case left == 0:
		return sharedZones(controlPlanes)
	case left > len(hosts):
		return math.MaxInt
	}
	best := fewestSharedZones(hosts[1:], controlPlanes, open)
	for role, count := range open {
		if count == 0 || hosts[0].Labels[string(role)] == "" {
			continue
		}
		chosen := controlPlanes
		if role == v1alpha1.HostRoleControlPlane {
			chosen = append(chosen, hosts[0])
		}
		open[role]--
		best = min(best, fewestSharedZones(hosts[1:], chosen, open))
		open[role]++
	}
	return best
}

// Invariant 17 with three roles, and an allocator that crashes between writes.
func TestAllocationFindsTheBestSpread(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w, open := randomZonedWorld(random)
		best := fewestSharedZones(w.hosts, nil, open)
		w.step(w.hosts, random.IntN(7))
		consumers := w.settle(t)
		var controlPlanes []*v1alpha1.Host
		for _, h := range w.hosts {
			ref := h.Spec.ConsumerRef
			if ref == nil {
				continue
			}
			if best == math.MaxInt || h.Labels[string(ref.Role)] == "" || h.Spec.Claim == nil {
				t.Fatalf("seed %d: %s is wrongly reserved as %s: %s", seed, h.Name, ref.Role, consumers)
			}
			if open[ref.Role]--; ref.Role == v1alpha1.HostRoleControlPlane {
				controlPlanes = append(controlPlanes, h)
			}
		}
		complete := open["ControlPlane"] == 0 && open["Worker"] == 0 && open["Bootstrap"] == 0
		if got := sharedZones(controlPlanes); best != math.MaxInt && (!complete || got != best) {
			t.Fatalf("seed %d: %v are missing and %d pairs share a zone, want %d: %s", seed, open, got, best, consumers)
		}
	}
}

func TestAFailedRequestLeavesEveryZoneToTheNext(t *testing.T) {
	w := newHostWorld(8, pivotInstance("a", 5, 3), pivotInstance("b", 3, 0), pivotInstance("c", 3, 0))
	for n, h := range w.hosts {
		h.Labels["zone"] = "xxxxyyzz"[n : n+1]
	}
	if got := w.settle(t); got != "bbccbcbc" {
		t.Errorf("consumers are %s", got)
	}
}

// BenchmarkAllocateSpreadHosts allocates 1,000 hosts to instances of three control planes and a bootstrap host.
func BenchmarkAllocateSpreadHosts(b *testing.B) {
	for _, zones := range []int{3, 30} {
		w := newHostWorld(1000)
		for n, h := range w.hosts {
			h.Labels["zone"] = fmt.Sprint(n % zones)
		}
		for n := range 250 {
			w.instances = append(w.instances, pivotInstance(fmt.Sprint("pool-", n), 3, 0))
		}
		b.Run(fmt.Sprint(zones, " zones"), func(b *testing.B) {
			for b.Loop() {
				if got := (HostDemand{}).AllocateHosts(w.inventory, w.hosts, w.instances, hostNow); len(got.Grants) != len(w.instances) {
					b.Fatalf("%d grants for %d instances", len(got.Grants), len(w.instances))
				}
			}
		})
	}
}
