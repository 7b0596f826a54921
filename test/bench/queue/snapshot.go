package queue

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// objects are those that the API has at one time.
type objects struct {
	pools     map[types.UID]*v1alpha1.ClusterPool
	instances map[types.UID]*v1alpha1.ClusterInstance
	leases    map[types.UID]*v1alpha1.ClusterLease
}

// snapshot is what the measurements need of those objects.
type snapshot struct {
	now      time.Time
	budget   int
	pools    map[string]limits
	clusters []cluster
	// waiting is in the order of the queue.
	waiting []lease
}

// limits are those of a pool.
type limits struct {
	cores, maxSize, maxConcurrent int
	// failing is set while its circuit breaker restricts provisioning.
	failing bool
}

type stage int

const (
	// absent is an instance whose cluster was not begun, or is gone.
	absent stage = iota
	provisioning
	spare
	leased
	deleting
	// remains is a failed cluster that nothing is deleting.
	remains
)

type cluster struct {
	pool  string
	stage stage
	// lease is set if the stage is leased.
	lease lease
}

type lease struct {
	name string
	// holder is the UID of its run, if it has one.
	holder         types.UID
	priority       int32
	created, bound time.Time
	// first is the creation of the first lease of its run, if that has got a cluster before it.
	first time.Time
	// pools can serve a waiting lease. The first is the one that it waits for, if any.
	pools []string
}

// compareLeases is the documented order of the queue.
func compareLeases(a, b lease) int {
	// The next lease of a run wins a tie, because times have whole seconds.
	age := func(l lease) time.Time {
		if l.first.IsZero() {
			return l.created
		}
		return l.first.Add(-time.Millisecond)
	}
	return cmp.Or(cmp.Compare(b.priority, a.priority), age(a).Compare(age(b)), cmp.Compare(a.name, b.name))
}

func (l lease) aheadOf(other lease) bool { return compareLeases(l, other) < 0 }

func (o objects) snapshot(budget int, now time.Time) snapshot {
	s := snapshot{now: now, budget: budget, pools: map[string]limits{}}
	for _, p := range o.pools {
		s.pools[p.Name] = limits{
			// A cluster on hosts has one of them, and a pool with maxPerNamespace serves one team.
			cores: max(int(p.Spec.Template.Cores), 1), maxSize: int(cmp.Or(p.Spec.Lease.MaxPerNamespace, p.Spec.MaxSize)),
			maxConcurrent: int(p.Spec.MaxConcurrent),
			failing:       p.Status.ConsecutiveFailures >= p.Spec.Provisioning.RetryLimit,
		}
	}
	served := map[types.UID]bool{}
	for _, i := range o.instances {
		c := cluster{pool: i.Spec.PoolRef.Name, stage: stageOf(i)}
		if claim := i.Spec.ClaimRef; claim != nil && o.leases[claim.LeaseUID] != nil {
			c.lease, served[claim.LeaseUID] = o.ranked(o.leases[claim.LeaseUID]), true
		}
		if c.stage != absent {
			s.clusters = append(s.clusters, c)
		}
	}
	for uid, l := range o.leases {
		if isPending(l) && !served[uid] {
			waiting := o.ranked(l)
			waiting.pools = o.poolsFor(l)
			s.waiting = append(s.waiting, waiting)
		}
	}
	slices.SortFunc(s.waiting, compareLeases)
	return s
}

func isPending(l *v1alpha1.ClusterLease) bool {
	return l.Status.Phase == "" || l.Status.Phase == v1alpha1.LeasePending
}

// stageOf takes a cluster to exist from its provisioning run until it is deprovisioned or its instance is gone.
func stageOf(i *v1alpha1.ClusterInstance) stage {
	failed := i.Status.Failure != nil
	switch {
	case i.Status.Run == nil, meta.IsStatusConditionTrue(i.Status.Conditions, v1alpha1.ConditionDeprovisioned):
		return absent
	case i.DeletionTimestamp != nil, failed && i.Spec.Provisioning.DeprovisionPipeline != "":
		return deleting
	case failed:
		return remains
	case i.Spec.ClaimRef != nil:
		return leased
	case i.Status.ReadyTime != nil:
		return spare
	}
	return provisioning
}

func leaseOf(l *v1alpha1.ClusterLease) lease {
	read := lease{name: l.Namespace + "/" + l.Name, priority: l.Spec.Priority, created: l.CreationTimestamp.Time}
	if l.Spec.HolderRef != nil {
		read.holder = l.Spec.HolderRef.UID
	}
	if l.Status.BoundTime != nil {
		read.bound = l.Status.BoundTime.Time
	}
	return read
}

// ranked is leaseOf with the age of the run's first lease.
func (o objects) ranked(l *v1alpha1.ClusterLease) lease {
	read := leaseOf(l)
	if read.holder == "" {
		return read
	}
	for _, other := range o.leases {
		ofRun := other.Spec.HolderRef != nil && other.Spec.HolderRef.UID == read.holder
		created := other.CreationTimestamp.Time
		earlier := other.Status.Phase == v1alpha1.LeaseBound && created.Before(cmp.Or(read.first, read.created))
		if ofRun && earlier {
			read.first = created
		}
	}
	return read
}

// poolsFor returns the pool that a lease waits for, and then the others that it selects and that grant its TTL.
func (o objects) poolsFor(l *v1alpha1.ClusterLease) (names []string) {
	if l.Spec.PoolSelector == nil {
		return []string{l.Spec.PoolRef.Name}
	}
	wanted := labels.Set{}
	for key, value := range l.Spec.PoolSelector.MatchLabels {
		wanted[key] = string(value)
	}
	selector := labels.SelectorFromValidatedSet(wanted)
	for _, p := range o.pools {
		offers := selector.Matches(labels.Set(p.Labels)) && grantsTTL(p, l)
		if offers && p.Name != l.PoolName() {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	if l.PoolName() != "" {
		names = slices.Insert(names, 0, l.PoolName())
	}
	return names
}

func grantsTTL(p *v1alpha1.ClusterPool, l *v1alpha1.ClusterLease) bool {
	limit, ttl := p.Spec.Lease.MaxTTL, l.Spec.TTL
	if limit == nil || ttl == nil {
		return true
	}
	return ttl.Duration.Duration <= limit.Duration.Duration
}

// count returns the number of a pool's clusters in a stage.
func (s snapshot) count(pool string, in stage) (n int) {
	for _, c := range s.clusters {
		if c.pool == pool && c.stage == in {
			n++
		}
	}
	return n
}

// cores returns those of all clusters.
func (s snapshot) cores() (total int) {
	for _, c := range s.clusters {
		total += s.pools[c.pool].cores
	}
	return total
}
