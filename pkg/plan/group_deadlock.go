package plan

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// circleOfGroups finds runs that wait for each other because room is promised to an admitted group.
// The candidates to fail keep a cluster that the gate did not count on, preferably while their own group awaits
// admission. If the admitted group failed instead, the next one could close the circle again.
func (f CircleFacts) circleOfGroups() (stuck, candidates []*blockedRun) {
	stuck = f.stuckWithGate(f.waitingRuns())
	// A run is no part of the circle if others stay stuck without it.
	for _, run := range slices.Backward(stuck) {
		rest := f.stuckWithGate(withoutRun(stuck, run.id()))
		if len(rest) > 0 {
			stuck = rest
		}
	}
	for _, run := range stuck {
		if run.keepsUnplanned() && slices.Contains(run.awaits(stuck), run) {
			candidates = append(candidates, run)
		}
	}
	if slices.ContainsFunc(candidates, (*blockedRun).keepsAtGate) {
		candidates = slices.DeleteFunc(candidates, func(run *blockedRun) bool { return !run.keepsAtGate() })
	}
	return stuck, candidates
}

// stuckWithGate returns copies of the runs that the gate or each other's clusters would stop if all others ended.
func (f CircleFacts) stuckWithGate(runs []*blockedRun) []*blockedRun {
	for slices.ContainsFunc(runs, (*blockedRun).keepsUnplanned) && slices.ContainsFunc(runs, (*blockedRun).passedGate) {
		best := f.atBest(runs)
		groups := decideGroups(best)
		changing := slices.IndexFunc(groups, (*leaseGroup).changes)
		if changing >= 0 {
			runs = withoutRun(runs, runOf(groups[changing].waiting[0]))
			continue
		}
		limits := map[runID]string{}
		for _, group := range groups {
			limits[runOf(group.waiting[0])] = group.limit
		}
		var stuck []*blockedRun
		kept, withheld := clustersOf(runs), best.withheldHosts()
		for _, run := range runs {
			judged := *run
			judged.gateLimit, judged.withheld = limits[run.id()], withheld
			if f.isStuck(&judged, kept) {
				stuck = append(stuck, &judged)
			}
		}
		if len(stuck) == len(runs) {
			return stuck
		}
		runs = stuck
	}
	return nil
}

// atBest returns what the gate would see with only these runs, if all pools were resumed and all hosts came back.
func (f CircleFacts) atBest(runs []*blockedRun) CircleFacts {
	best := f
	best.Pools, best.Leases, best.Instances = nil, nil, clustersOf(runs)
	for _, run := range runs {
		if slices.ContainsFunc(run.waiting, leasegroup.IsMember) {
			best.Leases = append(best.Leases, run.leases()...)
		}
	}
	for _, i := range f.Instances {
		if i.Standalone() && isLive(i) {
			best.Instances = append(best.Instances, i)
		}
	}
	for _, pool := range f.Pools {
		resumed := *pool
		resumed.Spec.Paused = false
		best.Pools = append(best.Pools, &resumed)
	}
	best.Inventories, best.Hosts = maps.Clone(f.Inventories), map[string][]*v1alpha1.Host{}
	for name, hosts := range f.Hosts {
		for _, h := range slices.DeleteFunc(slices.Clone(hosts), cannotReturn) {
			back := *h
			back.Spec.Paused, back.Spec.Drain = false, false
			back.Status.Phase, back.Status.Conditions = v1alpha1.HostAvailable, nil
			best.Hosts[name] = append(best.Hosts[name], &back)
			if isUnchecked(h) {
				delete(best.Inventories, name) // The host may suit any group, so none counts as waiting for another.
			}
		}
	}
	return best
}

// withheldHosts returns an obstacle for each pool, by name, whose next cluster could only take hosts that the allocator
// leaves to other members of admitted groups. All instances in the facts keep their hosts.
func (f CircleFacts) withheldHosts() map[string]*obstacle {
	obstacles := map[string]*obstacle{}
	for name, inventory := range f.Inventories {
		if inventory == nil {
			continue
		}
		share := f.admittedShare(inventory, f.Hosts[name])
		if share == nil {
			continue
		}
		uses := func(i *v1alpha1.ClusterInstance) bool {
			return slices.ContainsFunc(share.hosts, func(h *v1alpha1.Host) bool { return hasHost(i, h) })
		}
		for pool := range share.byPool {
			if share.open[pool] > 0 && !share.canStart(pool, f.Instances) {
				obstacles[pool] = &obstacle{tooFewHosts(name) + " beside those that an admitted group needs", uses}
			}
		}
	}
	return obstacles
}

// canStart reports whether a cluster of a pool fits on the hosts that no kept instance has, and leaves enough
// hosts, free or not, for all other members. A label on copies of the free hosts makes that a single matching.
func (s *hostShare) canStart(pool string, kept []*v1alpha1.ClusterInstance) bool {
	free := labels.Set{guestcluster.GroupName + "/free": "true"}
	hosts, needs := slices.Clone(s.hosts), slices.Clone(s.byPool[pool])
	for n, h := range hosts {
		if !slices.ContainsFunc(kept, func(i *v1alpha1.ClusterInstance) bool { return hasHost(i, h) }) {
			hosts[n] = new(*h)
			hosts[n].Labels = labels.Merge(h.Labels, free)
		}
	}
	isFree, _ := free.AsSelector().Requirements()
	for n := range needs {
		needs[n].selector = needs[n].selector.Add(isFree...)
	}
	return canServe(hosts, append(needs, s.needs(pool)...))
}

// changes reports whether the gate's decision would fail a group, or move a member into or out of the queue.
func (g *leaseGroup) changes() bool {
	admit := g.wait.Reason == ""
	moves := func(l *v1alpha1.ClusterLease) bool { return leasegroup.AwaitsAdmission(l) == admit }
	return g.wait.Reason == v1alpha1.ReasonGroupFailed || slices.ContainsFunc(g.waiting, moves)
}

func (r *blockedRun) keepsAtGate() bool {
	return len(r.bound) > 0 && slices.ContainsFunc(r.waiting, leasegroup.AwaitsAdmission)
}

// keepsUnplanned reports whether the run has a cluster outside an admitted group.
func (r *blockedRun) keepsUnplanned() bool {
	isPlain := func(l *v1alpha1.ClusterLease) bool { return !leasegroup.IsMember(l) }
	return r.keepsAtGate() || slices.ContainsFunc(r.bound, isPlain)
}

// awaitsGroupOf reports whether the run waits for room that may be promised to the group of another.
func (r *blockedRun) awaitsGroupOf(other *blockedRun) bool {
	isWithheld := func(l *v1alpha1.ClusterLease) bool { return r.withheld[l.PoolName()] != nil }
	behindGroups := r.gateLimit != "" || slices.ContainsFunc(r.waiting, isWithheld)
	hasGroup := other != r && slices.ContainsFunc(other.waiting, leasegroup.IsMember)
	return behindGroups && hasGroup
}

// passedGate reports whether a member of the run's group is in the queue or has left it with a cluster.
func (r *blockedRun) passedGate() bool {
	return slices.ContainsFunc(r.leases(), func(l *v1alpha1.ClusterLease) bool {
		return leasegroup.IsMember(l) && !leasegroup.AwaitsAdmission(l)
	})
}

func withoutRun(runs []*blockedRun, id runID) []*blockedRun {
	return slices.DeleteFunc(slices.Clone(runs), func(run *blockedRun) bool { return run.id() == id })
}
