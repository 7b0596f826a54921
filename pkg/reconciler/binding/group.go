package binding

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// admitGroups lets groups of leases into the queue of a namespace of pools, and returns all members that wait.
// It admits, evicts or fails a group only if live reads confirm that, because the cache may lack the last admission or a pool.
func (r *Reconciler) admitGroups(ctx context.Context, namespace string) ([]*v1alpha1.ClusterLease, error) {
	members, _ := index.LeasesInGroups(r.Leases, namespace) // NewController has added the index.
	waiting := slices.DeleteFunc(slices.Clone(members), func(l *v1alpha1.ClusterLease) bool { return !mayTell(l) })
	if len(waiting) == 0 {
		return nil, nil
	}
	r.EnqueueAfter(placementKey(namespace), circlePause) // A change of a host enqueues nothing.
	facts := r.cachedFacts(namespace)
	facts.NamespaceLabels, facts.AccessMissing = map[string]map[string]string{}, map[string]string{}
	for _, l := range waiting {
		err := r.observeNamespace(ctx, l.Namespace, facts)
		if err != nil {
			return waiting, err
		}
	}
	facts.Leases = r.leasesForGate(members, facts)
	placements := plan.AdmitGroups(facts)
	if slices.ContainsFunc(placements, needsConfirmation) {
		err := r.readMembers(ctx, namespace, members, &facts)
		if err != nil {
			return waiting, fmt.Errorf("confirm the admission of a group: %w", err)
		}
		placements = plan.AdmitGroups(facts)
	}
	var errs []error
	reports := errgroup.Group{}
	reports.SetLimit(commits)
	for _, p := range placements {
		if needsConfirmation(p) { // Decisions are stored in their order.
			errs = append(errs, r.placeMember(ctx, p))
		} else if r.isDue(p.Lease, p.Lease.PoolName(), p.Wait) {
			reports.Go(func() error { return r.placeMember(ctx, p) })
		}
	}
	return waiting, errors.Join(append(errs, reports.Wait())...)
}

func needsConfirmation(p plan.Placement) bool {
	final := p.Wait.Reason == "" || p.Wait.Reason == v1alpha1.ReasonGroupFailed
	return final || !leasegroup.AwaitsAdmission(p.Lease)
}

// observeNamespace adds a namespace of leases to the maps of the facts.
func (r *Reconciler) observeNamespace(ctx context.Context, name string, facts plan.CircleFacts) error {
	_, known := facts.NamespaceLabels[name]
	if known {
		return nil
	}
	namespace, err := r.Namespaces.Get(name)
	if err != nil {
		return fmt.Errorf("get namespace of lease: %w", err)
	}
	facts.NamespaceLabels[name] = namespace.Labels
	command, allowed, err := r.Access.Leases(ctx, name)
	if err == nil && !allowed {
		facts.AccessMissing[name] = plan.AccessMissing(name, command)
	}
	return err
}

// leasesForGate omits the waiting members that this controller may not write to yet, or whose namespace it has not read.
func (r *Reconciler) leasesForGate(members []*v1alpha1.ClusterLease, facts plan.CircleFacts) []*v1alpha1.ClusterLease {
	accepted := slices.DeleteFunc(slices.Clone(members), func(l *v1alpha1.ClusterLease) bool {
		_, known := facts.NamespaceLabels[l.Namespace]
		return plan.Waits(l) && !(known && mayTell(l))
	})
	return append(accepted, kit.SinglesOnHosts(r.Leases, facts.Pools)...)
}

// readMembers replaces the facts with what the API server has.
func (r *Reconciler) readMembers(ctx context.Context, namespace string, cached []*v1alpha1.ClusterLease, facts *plan.CircleFacts) error {
	var members []*v1alpha1.ClusterLease
	listed := map[string]bool{}
	for _, l := range cached {
		if listed[l.Namespace] {
			continue
		}
		listed[l.Namespace] = true
		list, err := r.Client.GuestclusterV1alpha1().ClusterLeases(l.Namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for n := range list.Items {
			live := &list.Items[n]
			if leasegroup.IsMember(live) && live.PoolNamespace() == namespace {
				members = append(members, live)
			}
		}
	}
	err := r.readLive(ctx, namespace, facts, nil)
	facts.Leases = r.leasesForGate(members, *facts)
	return err
}

// placeMember records that a lease enters the queue or leaves it, or else only tells it why it waits or fails.
func (r *Reconciler) placeMember(ctx context.Context, p plan.Placement) error {
	admit := p.Wait.Reason == ""
	if !admit && leasegroup.AwaitsAdmission(p.Lease) {
		return r.tell(ctx, p.Lease, p.Wait)
	}
	lease := p.Lease.DeepCopy()
	reason, message := v1alpha1.ReasonGroupAdmitted, "its group fits beside the other groups that lack a cluster"
	if !admit {
		reason, message = p.Wait.Reason, p.Wait.Message
		lease.MarkWaiting(reason, message, 0, metav1.Time{})
	}
	lease.MarkGroupAdmitted(admit, message)
	err := claim.WriteStatus(ctx, r.Client, p.Lease, lease)
	if err != nil {
		return r.dropLeaseConflict(lease, err)
	}
	decision.Log(ctx, lease, string(reason), message)
	return nil
}
