package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// CircleFacts describe one namespace of pools.
type CircleFacts struct {
	Budget    Budget
	Pools     []*v1alpha1.ClusterPool
	Instances []*v1alpha1.ClusterInstance
	// Leases are those of the runs that can do nothing but wait. Any other run is expected to release its clusters.
	Leases []*v1alpha1.ClusterLease
	// NamespaceLabels has the labels of each lease's namespace.
	NamespaceLabels map[string]map[string]string
	// Inventories and Hosts are by the name of the inventory.
	Inventories map[string]*v1alpha1.HostInventory
	Hosts       map[string][]*v1alpha1.Host
	// AccessMissing is as in QueueFacts. Only AdmitGroups reads it.
	AccessMissing map[string]string
	// Now may be zero. Runs then wait for a host that is out of service without a limit.
	Now time.Time
}

// hostReturnLimit is how long runs wait for a host that is out of service, if another run could finish without it.
const hostReturnLimit = 10 * time.Minute

// Circle is a set of runs that wait for each other's clusters.
type Circle struct {
	// Leases are all that the finding rests on.
	Leases []*v1alpha1.ClusterLease
	// Failing is the lease to fail, with Message. Unholdable are the leases that its run has bound.
	Failing    *v1alpha1.ClusterLease
	Message    string
	Unholdable []*v1alpha1.ClusterLease
}

// blockedRun waits for a cluster, and may have others.
type blockedRun struct {
	bound, waiting []*v1alpha1.ClusterLease
	clusters       []*v1alpha1.ClusterInstance
	// place is that of its youngest waiting lease in the queue.
	place WaitingLease
	// obstacles keep its leases from their pools, even if all other runs end.
	obstacles []obstacle
	// gateLimit is the limit under which its group waits for the groups of other stuck runs, or is empty.
	gateLimit string
	// withheld has the pools, by name, whose free hosts are left to the groups of stuck runs.
	withheld map[string]*obstacle
	// ended are the members of its group that have ended, which the gate counts too.
	ended []*v1alpha1.ClusterLease
}

// obstacle is a limit that some clusters exhaust.
type obstacle struct {
	text string
	uses func(*v1alpha1.ClusterInstance) bool
}

const groupAdvice = "to prevent this, run the acquire tasks of each Pipeline in parallel, with the param group-size"

// FindCircle returns nil if every run can go on once others have released their clusters. No TTL counts, because a run that loses a cluster fails.
// The run that is last in the queue fails, so the first one finishes however many clusters it needs.
// If a run has lost a lease in that way, its others go first, so that a circle costs one run.
func FindCircle(f CircleFacts) *Circle {
	circle := f.findCircle(func(*blockedRun, []*blockedRun) bool { return true })
	if circle != nil || len(f.Hosts) == 0 {
		return circle
	}
	f = f.withoutAbsentHosts()
	return f.findCircle(f.isWorthFailing)
}

// withoutAbsentHosts drops the hosts that have been out of service for hostReturnLimit.
func (f CircleFacts) withoutAbsentHosts() CircleFacts {
	f.Hosts = maps.Clone(f.Hosts)
	for name, hosts := range f.Hosts {
		f.Hosts[name] = slices.DeleteFunc(slices.Clone(hosts), func(h *v1alpha1.Host) bool {
			ready := hostReady(h)
			recent := ready != nil && f.Now.Sub(ready.LastTransitionTime.Time) < hostReturnLimit
			return !inService(h) && !recent
		})
	}
	return f
}

// isWorthFailing reports whether a run has waited for hostReturnLimit, and another of its circle could finish alone.
func (f CircleFacts) isWorthFailing(run *blockedRun, runs []*blockedRun) bool {
	canFinish := func(other *blockedRun) bool {
		alone := *other // isStuck overwrites the obstacles.
		alone.gateLimit, alone.withheld = "", nil
		return other != run && !f.isStuck(&alone, alone.clusters)
	}
	waited := f.Now.Sub(run.youngest().CreationTimestamp.Time)
	return waited >= hostReturnLimit && slices.ContainsFunc(run.awaits(runs), canFinish)
}

// findCircle returns nil unless mayFail accepts the run that would fail, among all that are stuck.
func (f CircleFacts) findCircle(mayFail func(loser *blockedRun, stuck []*blockedRun) bool) *Circle {
	runs := slices.DeleteFunc(f.waitingRuns(), func(run *blockedRun) bool { return len(run.bound) == 0 })
	for before := -1; len(runs) != before; {
		before = len(runs)
		kept := clustersOf(runs)
		runs = slices.DeleteFunc(runs, func(run *blockedRun) bool { return !f.isStuck(run, kept) })
	}
	// A run that only waits for a circle is no part of it, and its failure would not help.
	members := slices.DeleteFunc(slices.Clone(runs), func(run *blockedRun) bool { return !slices.Contains(run.awaits(runs), run) })
	if len(members) == 0 {
		runs, members = f.circleOfGroups()
	}
	if len(members) == 0 {
		return nil
	}
	loser := slices.MaxFunc(members, func(a, b *blockedRun) int {
		return cmp.Or(compareBool(a.hasLost(), b.hasLost()), compareLeases(a.place, b.place))
	})
	if !mayFail(loser, runs) {
		return nil
	}
	circle := &Circle{Failing: loser.youngest(), Unholdable: loser.bound, Message: loser.explain(runs)}
	for _, run := range runs {
		circle.Leases = append(circle.Leases, run.leases()...)
	}
	return circle
}

func clustersOf(runs []*blockedRun) (clusters []*v1alpha1.ClusterInstance) {
	for _, run := range runs {
		clusters = append(clusters, run.clusters...)
	}
	return clusters
}

func (f CircleFacts) waitingRuns() (runs []*blockedRun) {
	instances := map[types.UID]*v1alpha1.ClusterInstance{}
	for _, i := range f.Instances {
		instances[i.UID] = i
	}
	byID := map[runID]*blockedRun{}
	for _, l := range slices.SortedFunc(slices.Values(f.Leases), compareLeaseAges) {
		counts := goesOn(l) || leasegroup.IsMember(l)
		if !counts || l.Spec.HolderRef == nil {
			continue
		}
		run := byID[runOf(l)]
		if run == nil {
			run = &blockedRun{}
			byID[runOf(l)], runs = run, append(runs, run)
		}
		if !goesOn(l) {
			run.ended = append(run.ended, l)
			continue
		}
		if Waits(l) {
			run.waiting = append(run.waiting, l)
			continue
		}
		i := instances[l.Status.InstanceRef.UID]
		exists := i != nil && isLive(i)
		if exists && i.ClaimedBy(l) {
			run.bound, run.clusters = append(run.bound, l), append(run.clusters, i)
		}
	}
	runs = slices.DeleteFunc(runs, func(run *blockedRun) bool { return len(run.waiting) == 0 })
	for _, run := range runs {
		l := run.youngest()
		run.place = WaitingLease{Lease: l}.InRun(run.bound)
		for _, pool := range f.poolsFor(l) {
			run.place.Priority = max(run.place.Priority, EffectivePriority(l, pool))
		}
	}
	return runs
}

// isStuck reports whether some clusters keep all of a run's leases from all of their pools, and notes the obstacles.
func (f CircleFacts) isStuck(run *blockedRun, kept []*v1alpha1.ClusterInstance) bool {
	run.obstacles = nil
	for _, l := range run.waiting {
		if run.gateLimit != "" && leasegroup.IsMember(l) {
			continue
		}
		pools := f.poolsFor(l)
		if len(pools) == 0 {
			return false // it waits for an administrator, not for a run
		}
		for _, pool := range pools {
			found := f.obstacle(l, pool, kept)
			if found == nil && !f.hasUnclaimed(pool) {
				found = run.withheld[pool.Name]
			}
			if found == nil {
				return false
			}
			run.obstacles = append(run.obstacles, *found)
		}
	}
	return true
}

// poolsFor returns the pools that Queue would choose from, if they could serve a lease in an empty namespace.
// A paused pool counts, because an administrator may resume it.
func (f CircleFacts) poolsFor(l *v1alpha1.ClusterLease) []*v1alpha1.ClusterPool {
	pools := slices.DeleteFunc(slices.Clone(f.Pools), func(pool *v1alpha1.ClusterPool) bool {
		matches := pool.Name == l.PoolName()
		if l.Spec.PoolSelector != nil {
			matches = Selects(l, PoolLabels(pool))
		}
		usable := matches && pool.DeletionTimestamp == nil && NamespaceAllowed(pool, l.Namespace, f.NamespaceLabels[l.Namespace]).OK
		return !usable || f.obstacle(l, pool, nil) != nil
	})
	if !slices.ContainsFunc(pools, func(pool *v1alpha1.ClusterPool) bool { return grantsTTL(l, pool) }) {
		return pools
	}
	return slices.DeleteFunc(pools, func(pool *v1alpha1.ClusterPool) bool { return !grantsTTL(l, pool) && pool.Name != l.PoolName() })
}

func (f CircleFacts) hasUnclaimed(pool *v1alpha1.ClusterPool) bool {
	return slices.ContainsFunc(f.Instances, func(i *v1alpha1.ClusterInstance) bool {
		running := isLive(i) && i.Status.Run != nil
		return running && belongsTo(i, pool) && i.Spec.ClaimRef == nil
	})
}

// obstacle returns what keeps a lease from a pool while some clusters stay, or nil.
func (f CircleFacts) obstacle(l *v1alpha1.ClusterLease, pool *v1alpha1.ClusterPool, kept []*v1alpha1.ClusterInstance) *obstacle {
	exhausts := func(uses func(*v1alpha1.ClusterInstance) bool, limit int32) bool {
		return len(slices.DeleteFunc(slices.Clone(kept), func(i *v1alpha1.ClusterInstance) bool { return !uses(i) })) >= int(limit)
	}
	ofPool := func(i *v1alpha1.ClusterInstance) bool { return belongsTo(i, pool) }
	ofNamespace := func(i *v1alpha1.ClusterInstance) bool {
		return ofPool(i) && i.Spec.ClaimRef.LeaseNamespace == l.Namespace
	}
	limit := cmp.Or(pool.Spec.Lease, &v1alpha1.LeasePolicy{}).MaxPerNamespace
	switch {
	case limit > 0 && exhausts(ofNamespace, limit):
		return &obstacle{namespaceLimitText(pool), ofNamespace}
	case f.hasUnclaimed(pool):
		return nil
	case exhausts(ofPool, pool.Spec.MaxSize):
		return &obstacle{maxSizeText(pool), ofPool}
	case pool.Spec.Template.Host != nil:
		return f.lackOfHosts(pool.Spec.Template.Host, kept)
	}
	return f.lackOfBudget(pool, kept)
}

func (f CircleFacts) lackOfBudget(pool *v1alpha1.ClusterPool, kept []*v1alpha1.ClusterInstance) *obstacle {
	taken := usedAmount(kept)
	for _, i := range f.Instances {
		unclaimed := isLive(i) && i.Spec.ClaimRef == nil
		if i.Standalone() && unclaimed {
			taken = taken.plus(usedBy(i))
		}
	}
	size := amountOf(pool.Spec.Type, &pool.Spec.Template)
	n := f.Budget.lacking(taken, size)
	if n < 0 {
		return nil
	}
	return &obstacle{f.Budget.limitText(n), func(i *v1alpha1.ClusterInstance) bool { return instanceAmount(i)[n] > 0 }}
}

// lackOfHosts counts a host that is drained, paused, unreachable or quarantined, because it may come back.
func (f CircleFacts) lackOfHosts(t *v1alpha1.HostTemplate, kept []*v1alpha1.ClusterInstance) *obstacle {
	inventory, hosts := f.Inventories[t.InventoryRef.Name], f.Hosts[t.InventoryRef.Name]
	if inventory == nil {
		return nil
	}
	request, err := newHostRequest(t, inventory)
	if err != nil {
		return nil
	}
	standalone := slices.DeleteFunc(slices.Clone(f.Instances), func(i *v1alpha1.ClusterInstance) bool { return !i.Standalone() || !isLive(i) })
	staying := slices.Concat(kept, standalone)
	left := slices.DeleteFunc(slices.Clone(hosts), func(h *v1alpha1.Host) bool {
		taken := servesMachine(h) || slices.ContainsFunc(staying, func(i *v1alpha1.ClusterInstance) bool { return hasHost(i, h) })
		return taken || cannotReturn(h)
	})
	if slices.ContainsFunc(left, isUnchecked) || newHostSupply(left).take(request.needs) != nil {
		return nil
	}
	return &obstacle{tooFewHosts(inventory.Name), func(i *v1alpha1.ClusterInstance) bool {
		return slices.ContainsFunc(hosts, func(h *v1alpha1.Host) bool { return hasHost(i, h) && request.matches(h) })
	}}
}

func hasHost(i *v1alpha1.ClusterInstance, h *v1alpha1.Host) bool {
	return h.Spec.ConsumerRef != nil && h.Spec.ConsumerRef.UID == i.UID
}

func servesMachine(h *v1alpha1.Host) bool {
	ref := h.Spec.ConsumerRef
	ofMachine := ref != nil && ref.Kind != "ClusterInstance"
	return ofMachine && h.Spec.Reset == nil
}

// cannotReturn is true for a deleted host, and for one that has failed every check, as with a wrong address.
func cannotReturn(h *v1alpha1.Host) bool {
	neverAnswered := isUnchecked(h) && h.Status.LastCheck != nil
	return neverAnswered || h.DeletionTimestamp != nil
}

func isUnchecked(h *v1alpha1.Host) bool { return h.Status.NodeInfo == nil }

func tooFewHosts(inventory string) string {
	return "HostInventory " + inventory + " has too few matching hosts"
}

func maxSizeText(pool *v1alpha1.ClusterPool) string {
	return fmt.Sprintf("pool %s/%s has a maxSize of %d", pool.Namespace, pool.Name, pool.Spec.MaxSize)
}

func namespaceLimitText(pool *v1alpha1.ClusterPool) string {
	return fmt.Sprintf("pool %s/%s has a lease.maxPerNamespace of %d", pool.Namespace, pool.Name, pool.Spec.Lease.MaxPerNamespace)
}

func (b Budget) limitText(resource int) string {
	return fmt.Sprintf("ResourceQuota %s allows %s of %s", b.quotas[resource], amountText(b.limits, resource), budgetKeys[resource])
}

func (r *blockedRun) youngest() *v1alpha1.ClusterLease { return r.waiting[len(r.waiting)-1] }

func (r *blockedRun) id() runID { return runOf(r.youngest()) }

func (r *blockedRun) leases() []*v1alpha1.ClusterLease {
	return slices.Concat(r.ended, r.bound, r.waiting)
}

func (r *blockedRun) hasLost() bool {
	return slices.ContainsFunc(r.bound, func(l *v1alpha1.ClusterLease) bool { return l.Status.HoldRefusal() != "" })
}

// awaits returns the runs whose clusters or groups r waits for, directly or not.
func (r *blockedRun) awaits(runs []*blockedRun) (awaited []*blockedRun) {
	for todo := []*blockedRun{r}; len(todo) > 0; todo = todo[1:] {
		for _, other := range runs {
			inWay := slices.ContainsFunc(todo[0].obstacles, func(o obstacle) bool { return slices.ContainsFunc(other.clusters, o.uses) })
			inWay = inWay || todo[0].awaitsGroupOf(other)
			if inWay && !slices.Contains(awaited, other) {
				awaited, todo = append(awaited, other), append(todo, other)
			}
		}
	}
	return awaited
}

// maxLimitsText leaves room for the names of runs and the advice in a condition.
const maxLimitsText = 300

// explain names other runs only if they are in the same namespace.
func (r *blockedRun) explain(runs []*blockedRun) string {
	l := r.youngest()
	var others, limits []string
	for _, other := range r.awaits(runs) {
		theirs := other.youngest()
		switch {
		case other == r:
		case theirs.Namespace == l.Namespace:
			others = append(others, "PipelineRun "+theirs.Namespace+"/"+theirs.Spec.HolderRef.Name)
		default:
			others = append(others, "runs of other namespaces")
		}
	}
	if r.gateLimit != "" {
		return fmt.Sprintf("PipelineRun %s/%s keeps a cluster while its group waits for %s, which cannot go on before "+
			"its release, so this lease fails: %s; to prevent this, give all acquire tasks of a run the same group-size",
			l.Namespace, l.Spec.HolderRef.Name, nameSome(others), v1alpha1.Truncate(r.gateLimit, maxLimitsText))
	}
	for _, o := range r.obstacles {
		limits = append(limits, o.text)
	}
	cause := v1alpha1.Truncate(strings.Join(slices.Compact(slices.Sorted(slices.Values(limits))), "; "), maxLimitsText)
	if len(others) == 0 {
		return fmt.Sprintf("PipelineRun %s needs more clusters at once than it can get: %s; raise that limit", l.Spec.HolderRef.Name, cause)
	}
	advice := groupAdvice
	if leasegroup.IsMember(l) {
		advice = "another run has declared no group-size, or the pools have lost room since this group was admitted"
	}
	return fmt.Sprintf("PipelineRun %s/%s and %s have clusters and wait for each other's, so this lease fails and the others go on: %s; %s",
		l.Namespace, l.Spec.HolderRef.Name, nameSome(others), cause, advice)
}
