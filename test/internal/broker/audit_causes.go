package broker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// These times repeat the manual, and are not taken from the product.
const (
	unhealthyTime = 10 * time.Minute
	surplusTime   = 2 * time.Minute
	// probeGap is the longest recovery that can fall between two probes.
	probeGap = 70 * time.Second
	// detectionTime is enough for three probes of each cluster.
	detectionTime = 5 * time.Minute
	// lag allows for caches, and for timestamps that are rounded to seconds.
	lag = 6 * time.Second
)

// clusterCauses are the rows for clusters in the table of causes in docs/reference/lifecycle.md.
var clusterCauses = []struct {
	name  string
	holds func(*Audit, *v1alpha1.ClusterInstance) bool
}{
	{"Deleted", (*Audit).deletedByUser},
	{"Lease ended", (*Audit).leaseEnded},
	{"Reservation failed", (*Audit).reservationFailed},
	{"Provisioning failed", (*Audit).provisioningFailed},
	{"Lost", (*Audit).lost},
	{"Kubeconfig unusable", (*Audit).kubeconfigUnusable},
	{"Unhealthy", (*Audit).unhealthyAlone},
	{"Surplus", (*Audit).surplus},
	{"Outdated", (*Audit).outdated},
	{"Budget", (*Audit).overBudget},
	{"Cordoned", (*Audit).cordoned},
	{"Host drained", (*Audit).hostDrained},
	{"Unhealthy and in the way", (*Audit).unhealthyInTheWay},
}

const keepingEnded = "Keeping ended"

// seeDestruction checks the invariant cause when an instance that has a cluster fails or is deleted.
func (a *Audit) seeDestruction(before, i *v1alpha1.ClusterInstance) {
	if before == nil || a.clusters[i.UID] == nil {
		return
	}
	switch {
	case before.IsKept() && !i.IsKept():
		a.Causes[keepingEnded]++
		if !a.deletedByUser(i) && !a.mayEndKeeping(i) {
			a.breach("cause: the kept guest of instance %s is deleted at %s", i.Name, a.now.Format(time.Stamp))
		}
	case isLive(before) && !isLive(i):
		a.clusters[i.UID].failed = a.now
		for _, cause := range clusterCauses {
			if cause.holds(a, before) {
				a.Causes[cause.name]++
				return
			}
		}
		a.breach("cause: instance %s is destroyed at %s without a listed cause; its reason is %s",
			i.Name, a.now.Format(time.Stamp), i.Status.ReadyReason())
	}
}

// holds reports whether a fact is true, or was so recently that the controller's caches may still show it.
func (a *Audit) holds(f fact, object types.UID) bool {
	return a.facts[factOf{f, object}].within(lag, a.now)
}

// passed reports whether a limit has passed since some time. A limit that is not set never passes.
func (a *Audit) passed(since time.Time, limit *v1alpha1.Duration) bool {
	if limit == nil || since.IsZero() {
		return false
	}
	return a.ClockJumps || a.now.Sub(since)+lag >= limit.Duration.Duration
}

func limitOf(d time.Duration) *v1alpha1.Duration {
	limit := &v1alpha1.Duration{}
	limit.Duration.Duration = d
	return limit
}

// specOf returns the spec of an instance's pool, or an empty one.
func (a *Audit) specOf(i *v1alpha1.ClusterInstance) v1alpha1.ClusterPoolSpec {
	return cmp.Or(a.pools[poolUID(i)], &v1alpha1.ClusterPool{}).Spec
}

// replaceable reports whether an instance is unclaimed and belongs to a pool that is not paused.
func (a *Audit) replaceable(i *v1alpha1.ClusterInstance) bool {
	return i.Spec.ClaimRef == nil && a.holds(isUnpaused, poolUID(i))
}

func (a *Audit) deletedByUser(i *v1alpha1.ClusterInstance) bool {
	pool := a.pools[poolUID(i)]
	poolDeleted := !i.Standalone() && (pool == nil || pool.DeletionTimestamp != nil)
	return a.Persons[i.UID] || (poolDeleted && i.Spec.ClaimRef == nil)
}

func (a *Audit) leaseEnded(i *v1alpha1.ClusterInstance) bool {
	if i.Spec.ClaimRef == nil {
		return false
	}
	l := a.leases[i.Spec.ClaimRef.LeaseUID]
	switch {
	case l == nil, l.DeletionTimestamp != nil, l.Spec.Release:
		return true
	case l.Status.BoundTime == nil: // nobody has used the cluster
		return l.Ending()
	case l.Status.HeldTime != nil:
		return a.passed(l.Status.HeldUntil.Time, limitOf(0))
	case l.Spec.HolderFailed, l.Spec.HolderRef != nil && !a.activeRuns[l.Spec.HolderRef.UID]:
		return true
	}
	policy, bound := cmp.Or(a.specOf(i).Lease, &v1alpha1.LeasePolicy{}), l.Status.BoundTime.Time
	expired := a.passed(bound, cmp.Or(a.ttls[l.UID], policy.DefaultTTL)) || a.passed(bound, policy.MaxTTL)
	return expired || a.passed(a.heartbeats[l.UID], l.Spec.HeartbeatTimeout)
}

// seeTerm ignores a renewal or an extension that comes after the lease has begun to end.
func (a *Audit) seeTerm(before, l *v1alpha1.ClusterLease) {
	if l.Ending() {
		return
	}
	a.ttls[l.UID] = l.Spec.TTL
	if before == nil || !before.Spec.RenewTime.Equal(l.Spec.RenewTime) {
		a.heartbeats[l.UID] = a.now
	}
}

func (a *Audit) reservationFailed(i *v1alpha1.ClusterInstance) bool {
	for _, l := range a.leases {
		reserved := i.Spec.ClaimRef == nil && l.Status.InstanceRef != nil && l.Status.InstanceRef.UID == i.UID
		if reserved {
			return !l.Wanted() || a.faults(i).within(probeGap, a.now)
		}
	}
	return false
}

func (a *Audit) provisioningFailed(i *v1alpha1.ClusterInstance) bool {
	c := a.clusters[i.UID]
	switch {
	case i.Status.ReadyTime != nil:
		return false
	case c.runFailed, a.bootstrapHostFailed(i):
		return true
	case i.InSetup():
		return a.passed(c.setupStarted, cmp.Or(i.Spec.Template.Setup.Timeout, limitOf(30*time.Minute)))
	}
	timeout := cmp.Or(i.Spec.Provisioning, &v1alpha1.Provisioning{}).Timeout
	return !i.IsProvisioned() && a.passed(c.started, cmp.Or(timeout, limitOf(time.Hour)))
}

// bootstrapHostFailed reports whether a run has ended without leaving its bootstrap host, or that host was not reset.
func (a *Audit) bootstrapHostFailed(i *v1alpha1.ClusterInstance) bool {
	if i.Spec.Template.Host == nil || !i.Spec.Template.Host.Pivots() {
		return false
	}
	if i.Status.Host == nil || i.Status.Host.ReleasedHost == nil {
		ended := i.Status.Run != nil && !a.activeRuns[i.Status.Run.UID]
		return ended && !i.IsProvisioned()
	}
	h := a.hosts[i.Status.Host.ReleasedHost.UID]
	return h == nil || (h.Spec.Reset != nil && h.Spec.Reset.Failure != nil)
}

func (a *Audit) lost(i *v1alpha1.ClusterInstance) bool {
	if i.Spec.Template.Host == nil {
		return a.clusters[i.UID].lostPart
	}
	_, claimed := a.hostsOf(i)
	if i.Status.Host != nil && i.Status.Host.ReleasedHost != nil {
		claimed++
	}
	return claimed < wantedHosts(i)
}

func (a *Audit) kubeconfigUnusable(i *v1alpha1.ClusterInstance) bool {
	if i.Status.Run == nil || a.activeRuns[i.Status.Run.UID] {
		return false
	}
	secret := a.secrets[i.Namespace+"/"+i.KubeconfigSecretName()]
	if secret == nil {
		return true
	}
	config, err := clientcmd.Load(secret.Data[guestcluster.KubeconfigKey])
	invalid := err != nil || clientcmd.Validate(*config) != nil
	return invalid || string(secret.Data[guestcluster.RunUIDKey]) != string(i.Status.Run.UID)
}

// GuestHost returns the host at which the controller probes an instance.
func GuestHost(i *v1alpha1.ClusterInstance) string {
	return strings.TrimPrefix(i.Status.APIEndpoint, "https://")
}

// faults says when an instance's simulated guest, or one of its hosts, was truly unhealthy.
func (a *Audit) faults(i *v1alpha1.ClusterInstance) timeline {
	found := slices.Concat(a.Guests.history(GuestHost(i), Unreachable), a.Guests.history(GuestHost(i), Degraded))
	for _, h := range a.hosts {
		if h.Spec.ConsumerRef != nil && h.Spec.ConsumerRef.UID == i.UID {
			found = append(found, a.Guests.history(h.Spec.Address+":", Unreachable)...)
		}
	}
	return found
}

// unhealthy reports whether an instance has been unhealthy for its time, and still was within some age.
func (a *Audit) unhealthy(i *v1alpha1.ClusterInstance, age time.Duration) bool {
	faults := a.faults(i)
	lasted := a.ClockJumps || faults.throughout(unhealthyTime-lag, probeGap, a.now)
	return lasted && faults.within(age, a.now)
}

func (a *Audit) unhealthyAlone(i *v1alpha1.ClusterInstance) bool {
	if i.Status.ReadyTime == nil {
		return a.unhealthy(i, lag)
	}
	if !a.replaceable(i) || !a.unhealthy(i, lag) {
		return false
	}
	for back := time.Duration(0); back <= unhealthyTime-detectionTime; back += time.Minute {
		if a.inOutage(i, a.now.Add(-back)) {
			return false
		}
	}
	return true
}

// inOutage reports whether over half of a spare's pool had been unhealthy for long enough that probes must show it.
func (a *Audit) inOutage(spare *v1alpha1.ClusterInstance, at time.Time) bool {
	counted := isSpare
	if a.Guests.history(GuestHost(spare), Unreachable).within(detectionTime, at) {
		counted = isServing
	}
	var all, failing int
	for _, i := range a.everyInstance {
		if poolUID(i) != poolUID(spare) || !a.facts[factOf{counted, i.UID}].within(detectionTime, at) {
			continue
		}
		all++
		// A fault that a cluster had when it became Ready is part of its baseline.
		noticed := i.Status.HealthyAtReady["nodes"] > 0
		faults := a.Guests.history(GuestHost(i), Unreachable)
		if noticed {
			faults = a.faults(i)
		}
		if a.facts[factOf{isSpare, i.UID}].throughout(detectionTime, 0, at) && faults.throughout(detectionTime, 0, at) {
			failing++
		}
	}
	return failing > 1 && 2*failing > all
}

// unhealthyInTheWay is the last cause that is tried, because it records that the pool has given up a spare.
func (a *Audit) unhealthyInTheWay(i *v1alpha1.ClusterInstance) bool {
	pool := poolUID(i)
	wanted := a.replaceable(i) && a.holds(hasUnservedLease, pool)
	answers := !a.Guests.history(GuestHost(i), Unreachable).throughout(lag, 0, a.now)
	offersRoom := answers || i.Spec.Template.Host != nil
	lacksRoom := offersRoom && a.facts[factOf{cannotProvision, pool}].within(detectionTime, a.now)
	inTheWay := wanted && (lacksRoom || a.holds(isFull, pool))
	if !inTheWay || !a.unhealthy(i, probeGap) {
		return false
	}
	a.countYield(i)
	return true
}

func (a *Audit) surplus(i *v1alpha1.ClusterInstance) bool {
	earlier := a.facts[factOf{hasSurplus, poolUID(i)}].within(2*lag, a.now.Add(lag-surplusTime))
	lasted := a.holds(hasSurplus, poolUID(i)) && (earlier || a.ClockJumps)
	return a.replaceable(i) && lasted
}

func (a *Audit) outdated(i *v1alpha1.ClusterInstance) bool {
	spec := a.specOf(i)
	old := i.Status.ReadyTime != nil && a.passed(i.Status.ReadyTime.Time, spec.SpareMaxAge)
	template := spec.Template
	if i.Status.ReadyTime != nil {
		template = a.soundTemplates[poolUID(i)] // A broken edit outdates no Ready spare.
	}
	outdated := old || a.clusters[i.UID].inputsChanged || !equality.Semantic.DeepEqual(template, i.Spec.Template)
	return a.replaceable(i) && outdated
}

func (a *Audit) overBudget(i *v1alpha1.ClusterInstance) bool {
	helps := i.Spec.Template.Cores > 0 && a.holds(exceedsBudget, "")
	return a.replaceable(i) && helps
}

func (a *Audit) cordoned(i *v1alpha1.ClusterInstance) bool {
	movable := a.holds(isCordoned, i.UID) && a.holds(canCreate, poolUID(i))
	return a.replaceable(i) && movable
}

func (a *Audit) hostDrained(i *v1alpha1.ClusterInstance) bool {
	spare := i.Spec.ClaimRef == nil && !i.Standalone()
	return spare && a.holds(isOnDrainedHost, i.UID)
}

func (a *Audit) mayEndKeeping(i *v1alpha1.ClusterInstance) bool {
	pool := poolUID(i)
	for _, other := range a.instances {
		if poolUID(other) == pool && other.IsKept() {
			return true
		}
	}
	keep := cmp.Or(a.specOf(i).Provisioning, &v1alpha1.Provisioning{}).KeepFailed
	over := keep == nil || a.passed(a.clusters[i.UID].failed, keep)
	// One reconcile can delete the guest first, and then fill the free slots.
	lacksSlot := a.holds(isFull, pool) || a.holds(leasesNeedAllSlots, pool)
	needed := a.holds(exceedsBudget, "") || (a.holds(hasUnservedLease, pool) && lacksSlot)
	for _, p := range a.pools {
		sharesHosts := i.Spec.Template.Host != nil && p.Spec.Template.Host != nil
		lacksHosts := a.holds(hasUnservedLease, p.UID) && a.holds(cannotProvision, p.UID)
		needed = needed || (sharesHosts && lacksHosts)
	}
	return over || needed
}
