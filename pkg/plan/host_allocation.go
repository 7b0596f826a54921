package plan

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// HostAllocation is the next step in allocating an inventory's hosts.
type HostAllocation struct {
	// RollBack lists hosts whose reservation ends. None has a claim.
	RollBack []*v1alpha1.Host
	Grants   []HostGrant
	// Withheld says which free hosts are kept for whom. While it is set, time alone can change the allocation.
	Withheld string
}

// HostGrant advances one consumer. It has either Reserve or Claim.
type HostGrant struct {
	// Consumer has no role.
	Consumer v1alpha1.HostConsumer
	// Reserve completes the consumer's set of hosts.
	Reserve []HostReservation
	// Claim lists the unclaimed hosts of a complete set.
	Claim []*v1alpha1.Host
}

// HostReservation is a free host and the role that it gets.
type HostReservation struct {
	Host *v1alpha1.Host
	Role v1alpha1.HostRole
}

// BindTimes says when instances were leased, by their UIDs. For the others, the time at which they became Ready counts.
type BindTimes map[types.UID]time.Time

// AllocateHosts gives each instance and SSHMachine all its hosts or none (invariant 17). A set
// is claimed only when it is observed complete, so a stale cache can cause a
// surplus reservation but no surplus claim.
func (d HostDemand) AllocateHosts(inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host, instances []*v1alpha1.ClusterInstance, now time.Time, machines ...*infrav1.SSHMachine) HostAllocation {
	assigned := make(map[types.UID][]*v1alpha1.Host)
	free := make([]*v1alpha1.Host, 0, len(hosts))
	open := !inventory.Spec.Paused && inventory.DeletionTimestamp == nil
	for _, h := range hosts {
		if ref := h.Spec.ConsumerRef; ref != nil {
			assigned[ref.UID] = append(assigned[ref.UID], h)
		} else if open && allocatable(h) && !checkOutdated(h, now) {
			free = append(free, h)
		}
	}
	// Hosts take turns, so one that passes checks but fails provisioning does not fail every instance.
	slices.SortFunc(free, func(a, b *v1alpha1.Host) int {
		return cmp.Or(
			cmp.Compare(lastMachine(a).FailedBootstraps, lastMachine(b).FailedBootstraps),
			hostReady(a).LastTransitionTime.Compare(hostReady(b).LastTransitionTime.Time), byHostName(a, b),
		)
	})
	byOwner := map[string][]*v1alpha1.Host{}
	for _, h := range free {
		owner := awaitedOwner(h, now)
		byOwner[owner] = append(byOwner[owner], h)
	}
	supply := newHostSupply(byOwner[""])
	delete(byOwner, "")

	var next HostAllocation
	var waiting []*hostRequest
	for _, r := range hostRequests(inventory, instances, machines) {
		own := assigned[r.consumer.UID]
		if len(own) == 0 {
			waiting = append(waiting, r)
		} else if next.complete(r, own, supply) {
			delete(assigned, r.consumer.UID)
		}
	}
	for _, own := range assigned {
		next.RollBack = append(next.RollBack, unclaimedHosts(own)...)
	}
	if len(next.RollBack) > 0 {
		// New requests compete once these hosts are free again.
		slices.SortFunc(next.RollBack, byHostName)
		return next
	}
	d.preferControlPlanes(waiting, inventory.Name, hosts, machines)
	d.sortRequests(waiting, instances)
	waiting = next.reuse(waiting, byOwner)
	supply.groups = CircleFacts{Pools: d.Pools, Leases: d.Leases, Instances: instances, Now: now}.admittedShare(inventory, hosts)
	for len(waiting) > 0 && waiting[0].inOrder {
		served := next.reserve(waiting[0], waiting[0].needs, supply)
		if !served {
			break
		}
		waiting = waiting[1:]
	}
	starved, kept := starvedRequest(waiting, supply.remaining(), hosts, newHostReleases(instances, d.Bound, machines, now))
	unserved := starved != nil && !next.reserve(starved, starved.needs, supply)
	// If the free hosts would do, the request has left them to the other members of a group, who must get them.
	leftToGroup := unserved && supply.groups.restricts(starved) && canServe(kept, starved.needs)
	if unserved && !leftToGroup {
		supply.withhold(kept)
		next.Withheld = cmp.Or(next.Withheld, withheldMessage(kept, starved.consumer))
	}
	for _, r := range waiting {
		if r != starved {
			next.reserve(r, r.needs, supply)
		}
	}
	if len(byOwner) > 0 {
		next.Withheld = cmp.Or(next.Withheld, reuseMessage(next.unserved(waiting), free, byOwner))
	}
	return next
}

// complete advances a request that has hosts, and says whether it keeps them.
func (a *HostAllocation) complete(r *hostRequest, assigned []*v1alpha1.Host, supply *hostSupply) bool {
	if slices.ContainsFunc(assigned, func(h *v1alpha1.Host) bool { return h.Spec.Drain && h.Spec.Claim == nil }) {
		return false
	}
	open := r.remaining(assigned)
	if len(open) > 0 {
		return !slices.ContainsFunc(open, func(n hostNeed) bool { return n.count < 0 }) && a.reserve(r, open, supply)
	}
	if hosts := unclaimedHosts(assigned); len(hosts) > 0 {
		slices.SortFunc(hosts, byHostName)
		a.Grants = append(a.Grants, HostGrant{Consumer: r.consumer, Claim: hosts})
	}
	return true
}

func (a *HostAllocation) reserve(r *hostRequest, needs []hostNeed, supply *hostSupply) bool {
	var found []HostReservation
	switch {
	case supply.groups.restricts(r):
		found = supply.groups.take(r, supply)
		if found == nil && canServe(supply.remaining(), needs) {
			a.Withheld = "Available hosts are withheld for the other members of an admitted group of leases"
		}
	case len(r.leaves) == 0:
		found = supply.take(needs)
	default:
		found = supply.takeLeaving(needs, r.leaves)
		if found == nil && slices.ContainsFunc(supply.remaining(), r.matches) {
			a.Withheld = "Available hosts are withheld for the failure domains of the control plane of Cluster " + r.cluster
		}
	}
	if found != nil {
		a.Grants = append(a.Grants, HostGrant{Consumer: r.consumer, Reserve: found})
	}
	return found != nil
}

func (a *HostAllocation) unserved(requests []*hostRequest) []*hostRequest {
	served := map[types.UID]bool{}
	for _, g := range a.Grants {
		served[g.Consumer.UID] = true
	}
	return slices.DeleteFunc(slices.Clone(requests), func(r *hostRequest) bool { return served[r.consumer.UID] })
}

func unclaimedHosts(hosts []*v1alpha1.Host) []*v1alpha1.Host {
	return slices.DeleteFunc(slices.Clone(hosts), func(h *v1alpha1.Host) bool { return h.Spec.Claim != nil })
}

// hostRequests returns the requests by priority, then name.
func hostRequests(inventory *v1alpha1.HostInventory, instances []*v1alpha1.ClusterInstance, machines []*infrav1.SSHMachine) []*hostRequest {
	var requests []*hostRequest
	byTemplate := map[string]hostRequest{} // the patches of a pool's instances are read once
	for _, i := range instances {
		if !WantsHosts(i) {
			continue
		}
		template, err := json.Marshal(i.Spec.Template.Host)
		r, known := byTemplate[string(template)]
		if !known && err == nil {
			r, err = newHostRequest(i.Spec.Template.Host, inventory)
		}
		if err == nil {
			byTemplate[string(template)] = r
			r.consumer, r.since = v1alpha1.HostConsumer{Kind: "ClusterInstance", Name: i.Name, UID: i.UID}, i.CreationTimestamp.Time
			r.pool = cmp.Or(i.Spec.PoolRef, &v1alpha1.OwnerPool{}).Name
			requests = append(requests, &r)
		}
	}
	for _, m := range machines {
		if MachineInventory(m) != inventory.Name || !MachineWantsHost(m) {
			continue
		}
		if r, err := machineRequest(m, m.Status.HostRequest); err == nil {
			requests = append(requests, r)
		}
	}
	slices.SortFunc(requests, func(a, b *hostRequest) int {
		return cmp.Or(b.priority-a.priority, cmp.Compare(a.consumer.Name, b.consumer.Name), cmp.Compare(a.consumer.Kind, b.consumer.Kind))
	})
	return requests
}

// allocatable requires a phase that was derived from the current spec and check.
func allocatable(h *v1alpha1.Host) bool {
	ready, check := hostReady(h), h.Status.LastCheck
	return h.Status.Phase == v1alpha1.HostAvailable && ready != nil && ready.ObservedGeneration == h.Generation &&
		check != nil && check.Problem == nil && hostIsIdle(h) && !h.Spec.Paused && h.DeletionTimestamp == nil
}

// inService reports whether a host can get a consumer, at least after its release and reset.
func inService(h *v1alpha1.Host) bool {
	return !h.Spec.Paused && !h.Spec.Drain && h.DeletionTimestamp == nil && !needsAdministrator(h) &&
		h.Status.Phase != v1alpha1.HostUnavailable && h.Status.Phase != v1alpha1.HostQuarantined
}

func hostReady(h *v1alpha1.Host) *metav1.Condition {
	return meta.FindStatusCondition(h.Status.Conditions, v1alpha1.ConditionReady)
}

func hostIsFree(h *v1alpha1.Host) bool { return h.Spec.ConsumerRef == nil && h.Spec.Claim == nil }

// hostIsIdle is true for a free host that is not under maintenance.
func hostIsIdle(h *v1alpha1.Host) bool { return hostIsFree(h) && !h.Spec.Drain }
