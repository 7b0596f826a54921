package describe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/poolstate"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// maxChildren bounds the instances, hosts and runs under one node, and so the requests.
const maxChildren = 10

func firstOf[T any](n *Node, what string, all []T) []T {
	if len(all) > maxChildren {
		n.detail("Omitted", fmt.Sprintf("%d more %s", len(all)-maxChildren, what))
	}
	return all[:min(len(all), maxChildren)]
}

func (d Describer) lease(ctx context.Context, parent *Node, l *v1alpha1.ClusterLease) {
	n := parent.child("ClusterLease", l.Namespace, l.Name, string(cmp.Or(l.Status.Phase, v1alpha1.LeasePending)))
	n.conditions(l.Status.Conditions)
	n.detail("Position recorded", poolstate.PositionAge(l.Status.QueuePositionTime, d.Clock.Now()))
	if len(l.Status.Conditions) == 0 {
		n.detail("Status", "the controller has not reconciled this lease; run 'kubectl guestcluster check -n "+l.Namespace+"'")
	}
	if holder := l.Spec.HolderRef; holder != nil {
		n.detail("Holder", holder.Kind+"/"+holder.Name)
	}
	n.detail("Requested by", l.Spec.RequestedBy)
	n.time("Ended", l.Status.EndedTime)
	if !l.Ended() {
		n.detail("API", l.Status.APIEndpoint)
		n.detail("Console", l.Status.ConsoleURL)
		n.time("Expires", l.Status.ExpiresAt)
		n.time("Held until", l.Status.HeldUntil)
	}
	if selector := l.Spec.PoolSelector; selector != nil {
		n.detail("Selector", poolselector.String(selector)+" in namespace "+l.PoolNamespace())
		if l.PoolName() == "" {
			return
		}
		n.detail("Pool", l.PoolKey())
	}
	pool, err := kubeapi.Get[v1alpha1.ClusterPool](ctx, d.Core.RESTClient(), kubeapi.Pools, l.PoolNamespace(), l.PoolName())
	if !n.failed(err) {
		n = poolNode(n, pool)
	}
	if ref := l.Status.InstanceRef; ref != nil {
		d.leasedInstance(ctx, n, ref)
	} else if err == nil && l.Status.Phase != v1alpha1.LeaseReleased {
		d.supply(ctx, n, pool)
	}
}

func (d Describer) leasedInstance(ctx context.Context, parent *Node, ref *v1alpha1.ObjectReference) {
	i, err := kubeapi.Get[v1alpha1.ClusterInstance](ctx, d.Core.RESTClient(), kubeapi.Instances, ref.Namespace, ref.Name)
	// The next instance in a slot has the same name.
	if apierrors.IsNotFound(err) || (err == nil && i.UID != ref.UID) {
		parent.child("ClusterInstance", ref.Namespace, ref.Name, "Deleted")
	} else if !parent.failed(err) {
		d.instanceWithBundle(ctx, parent, i)
	}
}

func poolNode(parent *Node, p *v1alpha1.ClusterPool) *Node {
	s := p.Status
	n := parent.child("ClusterPool", p.Namespace, p.Name, fmt.Sprintf("%s, %d of %d slots used, %d leased, %d ready, %d queued",
		p.Spec.Type, s.TotalInstances, p.Spec.MaxSize, s.LeasedInstances, s.AvailableInstances, s.PendingLeases))
	n.conditions(s.Conditions)
	if p.Spec.Paused {
		n.detail("Paused", "it creates no instances until spec.paused is false")
	}
	n.detail("Access", poolstate.OpenToAll(p))
	n.detail("Labels", plan.PoolLabels(p).String())
	lastFailure := strings.TrimSpace(printable.Line(plan.FailureText(s.LastFailure)))
	quoted := slices.ContainsFunc(n.Details, func(d Detail) bool { return strings.HasSuffix(d.Value, lastFailure) })
	if s.ConsecutiveFailures > 0 && !quoted {
		n.failure("Last failure", s.LastFailure)
	}
	n.time("Next attempt", s.NextAttemptTime)
	n.detail("Size", plan.ScheduleText(s.Schedule))
	return n
}

func (n *Node) failure(name string, f *v1alpha1.FailureStatus) {
	if f != nil {
		n.detail(name, plan.FailureText(f))
	}
}

// supply adds what a pool's next lease depends on.
func (d Describer) supply(ctx context.Context, n *Node, p *v1alpha1.ClusterPool) {
	d.bundle(ctx, n, p.Spec.Template.Bundle(p.Spec.Type))
	d.inventory(ctx, n, p.Namespace, p.Spec.Template.Host)
	list, err := kubeapi.List[*v1alpha1.ClusterInstance](ctx, d.Core.RESTClient(), kubeapi.Instances, p.Namespace, "")
	if !n.failed(err) {
		d.budget(ctx, n, p.Namespace, list.Items)
	}
	own := slices.DeleteFunc(list.Items, func(i *v1alpha1.ClusterInstance) bool { return i.Spec.PoolRef == nil || i.Spec.PoolRef.UID != p.UID })
	order := []v1alpha1.InstancePhase{v1alpha1.InstanceFailed, v1alpha1.InstanceProvisioning, "", v1alpha1.InstanceTerminating, v1alpha1.InstanceReady}
	slices.SortStableFunc(own, func(a, b *v1alpha1.ClusterInstance) int {
		return slices.Index(order, a.Status.Phase) - slices.Index(order, b.Status.Phase)
	})
	own = firstOf(n, "instances", own)
	if last := p.Status.LastFailure; last != nil && p.Status.ConsecutiveFailures > 0 {
		if !slices.ContainsFunc(own, func(i *v1alpha1.ClusterInstance) bool { return i.UID == last.InstanceUID }) {
			d.keptLog(n, last)
		}
	}
	for _, i := range own {
		d.instance(ctx, n, i)
	}
}

func (d Describer) instanceWithBundle(ctx context.Context, parent *Node, i *v1alpha1.ClusterInstance) {
	n := d.instance(ctx, parent, i)
	d.bundle(ctx, n, i.Bundle())
	if i.Status.Run == nil { // it may be waiting for hosts
		d.inventory(ctx, n, i.Namespace, i.Spec.Template.Host)
	}
}

func (d Describer) instance(ctx context.Context, parent *Node, i *v1alpha1.ClusterInstance) *Node {
	s := i.Status
	n := parent.child("ClusterInstance", i.Namespace, i.Name, string(s.Phase))
	n.conditions(s.Conditions)
	n.detail("Version", s.OCPVersion)
	d.keptGuest(ctx, n, i)
	if claim := i.Spec.ClaimRef; claim != nil {
		n.detail("Lease", claim.LeaseNamespace+"/"+claim.LeaseName)
	}
	if s.Host != nil {
		n.detail("Stage", string(s.Host.Stage))
	}
	if i.Spec.Template.Host != nil {
		d.hosts(ctx, n, i.Namespace, guestcluster.ConsumerUIDLabel+"="+string(i.UID), i.UID)
	}
	if i.Spec.Template.Pod != nil {
		d.nodePods(ctx, n, i)
	}
	d.recordedRun(ctx, n, "provision", i.Namespace, s.Run)
	d.recordedRun(ctx, n, "setup", i.Namespace, s.SetupRun)
	d.keptLog(n, s.Failure)
	if s.Deprovision != nil {
		n.failure("Last deprovision failure", s.Deprovision.LastFailure)
		n.time("Next deprovision attempt", s.Deprovision.NextAttemptTime)
		run := s.Deprovision.Run
		if failure := s.Deprovision.LastFailure; failure != nil && run != nil && run.UID == "" {
			run = &v1alpha1.RunStatus{Name: failure.Run} // the next attempt has not started
		}
		d.recordedRun(ctx, n, "deprovision", i.Namespace, run)
		d.keptLog(n, s.Deprovision.LastFailure)
	}
	return n
}

func (d Describer) bundle(ctx context.Context, parent *Node, name string) {
	if name == "" {
		return
	}
	b, err := kubeapi.Get[v1alpha1.CRCBundle](ctx, d.Core.RESTClient(), kubeapi.Bundles, "", name)
	if parent.failed(err) {
		return
	}
	n := parent.child("CRCBundle", "", name, string(b.Status.Phase))
	n.conditions(b.Status.Conditions)
	if b.Status.Phase != v1alpha1.BundleReady {
		n.detail("Progress", b.Status.Progress)
		d.recordedRun(ctx, n, "prepare", guestcluster.BundleNamespace, b.Status.Run)
	}
}

// inventory adds the hosts that no instance uses. The others appear under their instances.
func (d Describer) inventory(ctx context.Context, parent *Node, namespace string, template *v1alpha1.HostTemplate) {
	if template == nil {
		return
	}
	v, err := kubeapi.Get[v1alpha1.HostInventory](ctx, d.Core.RESTClient(), kubeapi.Inventories, namespace, template.InventoryRef.Name)
	if parent.failed(err) {
		return
	}
	n := parent.child("HostInventory", namespace, v.Name, fmt.Sprintf("%d of %d hosts available", v.Status.AvailableHosts, v.Status.TotalHosts))
	n.conditions(v.Status.Conditions)
	d.hosts(ctx, n, namespace, guestcluster.InventoryLabel+"="+v.Name, "")
	d.ownedRuns(ctx, n, "check", v.Name, v)
}

// hosts adds the selected Hosts, except those of other instances.
func (d Describer) hosts(ctx context.Context, parent *Node, namespace, selector string, instance types.UID) {
	list, err := kubeapi.List[*v1alpha1.Host](ctx, d.Core.RESTClient(), kubeapi.Hosts, namespace, selector)
	parent.failed(err)
	list.Items = slices.DeleteFunc(list.Items, func(h *v1alpha1.Host) bool {
		ref := h.Spec.ConsumerRef
		return ref != nil && ref.Kind != infrav1.MachineKind && ref.UID != instance
	})
	healthy := []v1alpha1.HostPhase{v1alpha1.HostInUse, v1alpha1.HostAvailable}
	slices.SortStableFunc(list.Items, func(a, b *v1alpha1.Host) int {
		return slices.Index(healthy, a.Status.Phase) - slices.Index(healthy, b.Status.Phase)
	})
	for _, h := range firstOf(parent, "hosts", list.Items) {
		n := parent.child("Host", namespace, h.Name, string(h.Status.Phase))
		n.conditions(h.Status.Conditions)
		n.detail("Address", h.Spec.Address)
		if ref := h.Spec.ConsumerRef; ref != nil {
			n.detail("Role", string(ref.Role))
			if ref.UID != instance {
				n.detail("Consumer", ref.Kind+"/"+ref.Name)
			}
		}
		if !slices.Contains(healthy, h.Status.Phase) {
			d.ownedRuns(ctx, n, "reset", h.Spec.InventoryRef.Name, h)
		}
	}
}
