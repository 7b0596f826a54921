package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// allocate reserves, claims and rolls back the hosts of one inventory. Each write
// is a compare-and-swap, and its event triggers the next step.
func (r *dependencies) allocate(ctx context.Context, namespace, name string) (time.Duration, error) {
	inventory := r.Hosts.Inventory(namespace, name)
	if inventory == nil {
		return 0, nil
	}
	hosts := r.Hosts.HostsOf(namespace, name)
	// Wait until the cache shows the allocator's last writes. Otherwise it would reserve further hosts for the same
	// instances and machines, and then have to undo the reservations.
	if slices.ContainsFunc(hosts, func(h *v1alpha1.Host) bool { return r.allocated.Has(h) }) {
		return 0, nil
	}
	instances, err := r.instances.ClusterInstances(namespace).List(labels.Everything())
	if err != nil {
		return 0, fmt.Errorf("list instances: %w", err)
	}
	instances = slices.DeleteFunc(instances, func(i *v1alpha1.ClusterInstance) bool {
		return i.Spec.Template.Host == nil || i.Spec.Template.Host.InventoryRef.Name != name
	})
	instances = r.withoutWaitingRuns(instances)
	// The phase of a duplicate may lag behind the check of its twin.
	hosts = slices.DeleteFunc(hosts, func(h *v1alpha1.Host) bool {
		return r.Hosts.Facts(inventory, h).Duplicate() != nil
	})
	demand := plan.HostDemand{Bound: r.bindTimes(instances), Waiting: r.waitingLeases(instances), Clusters: r.CAPI.Clusters.In(namespace)}
	members, _ := index.LeasesInGroups(r.leaseIndex, namespace) // The constructor has added the index.
	if len(members) > 0 {
		demand.Pools, _ = r.pools.ClusterPools(namespace).List(labels.Everything())
		demand.Leases = append(members, kit.SinglesOnHosts(r.leaseIndex, demand.Pools)...)
	}
	next := demand.AllocateHosts(inventory, hosts, instances, r.Clock.Now(), r.CAPI.SSHMachines.In(namespace)...)
	var errs []error
	for _, h := range next.RollBack {
		free := h.DeepCopy()
		free.Spec.ConsumerRef = nil
		err := r.saveAllocation(ctx, h, free)
		if err == nil {
			decision.Log(ctx, h, "ReservationRolledBack", "cleared spec.consumerRef")
		}
		errs = append(errs, err)
	}
	for _, grant := range next.Grants {
		errs = append(errs, r.grant(ctx, namespace, grant))
	}
	return r.reportAllocation(ctx, inventory, next.Withheld, errors.Join(errs...))
}

// saveAllocation writes a Host, and suspends the allocation in its inventory until the cache shows that write.
func (r *dependencies) saveAllocation(ctx context.Context, cached, changed *v1alpha1.Host) error {
	err := r.Hosts.Save(ctx, cached, changed)
	r.allocated.Add(cached, changed.ResourceVersion) // A failed write leaves the version as it was.
	return err
}

// withoutWaitingRuns drops the clusters of runs that wait for further hosts of the same inventory.
// Their release is then not expected, so no request that needs it can withhold hosts from those runs.
func (r *dependencies) withoutWaitingRuns(instances []*v1alpha1.ClusterInstance) []*v1alpha1.ClusterInstance {
	wanting := map[string]bool{}
	for _, i := range instances {
		if plan.WantsHosts(i) && !i.Standalone() {
			wanting[i.Namespace+"/"+i.Spec.PoolRef.Name] = true
		}
	}
	return slices.DeleteFunc(instances, func(i *v1alpha1.ClusterInstance) bool {
		ref := i.Spec.ClaimRef
		if ref == nil {
			return false
		}
		lease, err := r.leases.ClusterLeases(ref.LeaseNamespace).Get(ref.LeaseName)
		if err != nil || leasegroup.Run(lease) == "" {
			return false
		}
		ofRun, _ := index.LeasesOfHolder(r.leaseIndex, leasegroup.Run(lease)) // the constructor has added the index
		return slices.ContainsFunc(ofRun, func(l *v1alpha1.ClusterLease) bool {
			waitsForHosts := plan.Waits(l) && wanting[l.PoolKey()]
			return waitsForHosts && l.Namespace == lease.Namespace
		})
	})
}

// waitingLeases returns the leases of the pools that ask for hosts, by the pool's name.
func (r *dependencies) waitingLeases(instances []*v1alpha1.ClusterInstance) map[string][]plan.WaitingLease {
	waiting := map[string][]plan.WaitingLease{}
	for _, i := range instances {
		if i.Standalone() || !plan.WantsHosts(i) {
			continue
		}
		pool := i.Spec.PoolRef.Name
		_, known := waiting[pool]
		if !known {
			waiting[pool] = r.queueOf(i.Namespace + "/" + pool)
		}
	}
	return waiting
}

func (r *dependencies) queueOf(poolKey string) (queue []plan.WaitingLease) {
	leases, _ := index.LeasesOfPool(r.leaseIndex, poolKey) // the constructor has added the indexes
	for _, l := range leases {
		if !plan.Waits(l) || leasereason.NoDemand.Describes(l) {
			continue
		}
		w := plan.WaitingLease{Lease: l, Priority: ptr.Deref(l.Status.EffectivePriority, 0)}
		if leasegroup.Run(l) != "" {
			ofRun, _ := index.LeasesOfHolder(r.leaseIndex, leasegroup.Run(l))
			w = w.InRun(ofRun)
		}
		queue = append(queue, w)
	}
	return queue
}

func (r *dependencies) bindTimes(instances []*v1alpha1.ClusterInstance) plan.BindTimes {
	bound := plan.BindTimes{}
	for _, i := range instances {
		if ref := i.Spec.ClaimRef; ref != nil {
			if lease, err := r.leases.ClusterLeases(ref.LeaseNamespace).Get(ref.LeaseName); err == nil && i.ClaimedBy(lease) {
				bound[i.UID] = cmp.Or(lease.Status.BoundTime, &lease.CreationTimestamp).Time
			}
		}
	}
	return bound
}

// grant reads the consumer live. If it is deleted after that read, its release
// sees every reservation that is claimed here.
func (r *dependencies) grant(ctx context.Context, namespace string, g plan.HostGrant) error {
	consumer := &g.Consumer
	if _, wantsHosts, err := r.liveConsumer(ctx, namespace, consumer); !wantsHosts {
		return err
	}
	cluster, err := r.Namespaces.Get(metav1.NamespaceSystem)
	if err != nil {
		return fmt.Errorf("identify the management cluster: %w", err)
	}
	for _, reservation := range g.Reserve {
		reserved := reservation.Host.DeepCopy()
		reserved.Spec.ConsumerRef = new(g.Consumer)
		reserved.Spec.ConsumerRef.Role = reservation.Role
		if err := r.saveAllocation(ctx, reservation.Host, reserved); err != nil {
			return err
		}
		decision.Log(ctx, reserved, "HostReserved", fmt.Sprintf("reserved for %s %s as %s", consumer.Kind, consumer.Name, reservation.Role))
	}
	for _, h := range g.Claim {
		claimed := h.DeepCopy()
		claimed.Spec.Claim = &v1alpha1.HostClaim{ClusterUID: cluster.UID, HostUID: h.UID, ConsumerUID: consumer.UID}
		if err := r.saveAllocation(ctx, h, claimed); err != nil {
			return err
		}
		decision.Log(ctx, h, "HostClaimed", "claimed for "+consumer.Kind+" "+consumer.Name)
	}
	return nil
}

// liveConsumer reads the consumer with the UID of ref.
func (r *dependencies) liveConsumer(ctx context.Context, namespace string, ref *v1alpha1.HostConsumer) (exists, wantsHosts bool, err error) {
	if ref.Kind == infrav1.MachineKind {
		m, err := r.CAPI.SSHMachines.Live(ctx, namespace, ref.Name)
		exists = m != nil && m.ConsumerUID() == ref.UID
		return exists, exists && plan.MachineWantsHost(m), err
	}
	i, err := r.Client.GuestclusterV1alpha1().ClusterInstances(namespace).Get(ctx, ref.Name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) || (err == nil && i.UID != ref.UID) {
		return false, false, nil
	}
	if err != nil {
		return false, false, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
	}
	return true, plan.WantsHosts(i), nil
}

// reportAllocation sets or removes the inventory's condition AllocationAllowed.
func (r *dependencies) reportAllocation(ctx context.Context, cached *v1alpha1.HostInventory, withheld string, err error) (after time.Duration, _ error) {
	if err != nil && !denial.Is(err) {
		return 0, err
	}
	inventory := cached.DeepCopy()
	var changed bool
	if err == nil && withheld == "" {
		changed = meta.RemoveStatusCondition(&inventory.Status.Conditions, v1alpha1.ConditionAllocationAllowed)
	} else if err == nil {
		after = time.Minute // no event reports that a release is overdue
		changed = meta.SetStatusCondition(&inventory.Status.Conditions, metav1.Condition{
			Type: v1alpha1.ConditionAllocationAllowed, Status: metav1.ConditionTrue, Reason: string(v1alpha1.ReasonHostsWithheld), Message: withheld,
		})
	} else {
		after = denial.RetryInterval
		changed = meta.SetStatusCondition(&inventory.Status.Conditions, metav1.Condition{
			Type: v1alpha1.ConditionAllocationAllowed, Status: metav1.ConditionFalse,
			Reason: string(v1alpha1.ReasonRequestRefused), Message: denial.Message(err, cached.Status.Conditions),
		})
	}
	if changed {
		if _, err := r.Hosts.Inventories(inventory.Namespace).UpdateStatus(ctx, inventory, metav1.UpdateOptions{}); err != nil {
			return 0, fmt.Errorf("write status: %w", err)
		}
	}
	return after, nil
}
