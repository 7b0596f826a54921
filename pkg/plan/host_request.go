package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/host/hostfit"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hostRequest is what one consumer needs from an inventory.
type hostRequest struct {
	consumer v1alpha1.HostConsumer
	since    time.Time
	priority int
	needs    []hostNeed
	// pool is empty for a standalone instance and for an SSHMachine.
	pool string
	// lease is the one that the request would serve, and empty for a spare.
	lease WaitingLease
	// inOrder is set if the order of the queue alone has decided its place.
	inOrder bool
	// cluster and owner are those of an SSHMachine.
	cluster, owner string
	// leaves are the hosts that a worker must leave to the control planes of its Cluster.
	leaves []hostNeed
}

// hostNeed is a number of hosts for one role.
type hostNeed struct {
	role     v1alpha1.HostRole
	count    int
	selector labels.Selector
	version  string
	// spread is set for several control planes. reservedByZone counts those that are already reserved.
	spread         bool
	reservedByZone map[string]int
	// zone, if set, restricts the need to one zone.
	zone *string
	// needs excludes the hosts on which the role cannot work. needsKey is its text.
	needs    hostfit.Needs
	needsKey string
}

func (n hostNeed) key() string {
	return n.version + " " + n.selector.String() + n.inZone() + n.needsKey
}

func (n hostNeed) inZone() string {
	if n.zone == nil {
		return ""
	}
	return " in zone " + *n.zone
}

func (n hostNeed) matches(h *v1alpha1.Host) bool { return n.selects(h) && len(n.lacks(h)) == 0 }

func (n hostNeed) selects(h *v1alpha1.Host) bool {
	pin := h.Spec.KubernetesVersion.Tag()
	return (pin == "" || pin == n.version) && (n.zone == nil || *n.zone == hostZone(h)) && n.selector.Matches(labels.Set(h.Labels))
}

// HostVersion is the Kubernetes version of a template's clusters, with a leading v; empty if there is none.
func HostVersion(t *v1alpha1.HostTemplate, inventory *v1alpha1.HostInventory) v1alpha1.ReleaseVersion {
	return v1alpha1.ReleaseVersion(cmp.Or(t.KubernetesVersion, inventory.Spec.KubernetesVersion).Tag())
}

// HostTemplateProblem says why no hosts can be allocated for a template; empty if they can.
func HostTemplateProblem(t *v1alpha1.HostTemplate, inventory *v1alpha1.HostInventory) string {
	if HostVersion(t, inventory) == "" {
		return fmt.Sprintf("no Kubernetes version: set template.host.kubernetesVersion, or spec.kubernetesVersion of HostInventory %s", inventory.Name)
	}
	if _, err := newHostRequest(t, inventory); err != nil {
		return err.Error()
	}
	return ""
}

func newHostRequest(t *v1alpha1.HostTemplate, inventory *v1alpha1.HostInventory) (hostRequest, error) {
	var r hostRequest
	version := string(HostVersion(t, inventory))
	if err := r.add(v1alpha1.HostRoleControlPlane, cmp.Or(t.ControlPlane, &v1alpha1.HostGroup{}), version); err != nil {
		return r, fmt.Errorf("template.host.controlPlane.hostSelector is invalid: %w", err)
	}
	if err := r.add(v1alpha1.HostRoleWorker, t.Workers, version); err != nil {
		return r, fmt.Errorf("template.host.workers.hostSelector is invalid: %w", err)
	}
	if t.Pivots() {
		if err := r.add(v1alpha1.HostRoleBootstrap, &v1alpha1.HostGroup{HostSelector: t.Bootstrap.HostSelector}, version); err != nil {
			return r, fmt.Errorf("template.host.bootstrap.hostSelector is invalid: %w", err)
		}
	}
	byRole := kubeadm.HostNeeds(t)
	for n := range r.needs {
		needs := byRole[r.needs[n].role]
		// Manifests may configure CoreDNS. Provisioning, which has them, judges the resolver.
		needs.Resolver = needs.Resolver && t.ManifestsRef == nil
		r.needs[n].require(needs)
	}
	return r, nil
}

func (r *hostRequest) add(role v1alpha1.HostRole, group *v1alpha1.HostGroup, version string) error {
	if group == nil {
		return nil
	}
	given := cmp.Or(group.HostSelector, &v1alpha1.HostSelector{})
	selector, err := namespaceSelector((*v1alpha1.NamespaceSelector)(given))
	if count := int(*cmp.Or(group.Replicas, new(int32(1)))); err == nil && count > 0 {
		r.needs = append(r.needs, hostNeed{role: role, count: count, selector: selector, version: version, spread: role == v1alpha1.HostRoleControlPlane && count > 1})
		r.priority += 10*len(given.MatchExpressions) + len(given.MatchLabels)
	}
	return err
}

// remaining returns the needs that reserved hosts leave open. A negative count is a surplus.
func (r *hostRequest) remaining(reserved []*v1alpha1.Host) []hostNeed {
	needs := slices.Clone(r.needs)
	for n := range needs {
		needs[n].reservedByZone = map[string]int{}
		for _, h := range reserved {
			if h.Spec.ConsumerRef.Role == needs[n].role {
				needs[n].count--
				needs[n].reservedByZone[hostZone(h)]++
			}
		}
	}
	return slices.DeleteFunc(needs, func(n hostNeed) bool { return n.count == 0 })
}

// WantsHosts says whether hosts may be allocated to an instance. The finalizer
// guarantees that it releases them.
func WantsHosts(i *v1alpha1.ClusterInstance) bool {
	return i.Spec.Template.Host != nil && i.DeletionTimestamp == nil && !i.IsFailed() &&
		i.Status.APIEndpoint != "" && i.Status.Run == nil && slices.Contains(i.Finalizers, guestcluster.InstanceFinalizer)
}

// HostsOf returns an instance's hosts among those of its inventory: the bootstrap host until its release,
// the control planes, the workers. Until all are claimed it returns none, and says what is missing.
func HostsOf(i *v1alpha1.ClusterInstance, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) (own []*v1alpha1.Host, waiting string) {
	request, err := newHostRequest(i.Spec.Template.Host, inventory)
	if err != nil {
		return nil, err.Error()
	}
	for _, h := range hosts {
		if ref := h.Spec.ConsumerRef; ref != nil && ref.UID == i.UID && h.Spec.Claim != nil {
			own = append(own, h)
		}
	}
	if s := i.Status.Host; s != nil && s.ReleasedHost != nil {
		request.needs = slices.DeleteFunc(request.needs, func(n hostNeed) bool { return n.role == v1alpha1.HostRoleBootstrap })
		own = slices.DeleteFunc(own, func(h *v1alpha1.Host) bool { return h.UID == s.ReleasedHost.UID })
	}
	if len(request.remaining(own)) == 0 {
		slices.SortFunc(own, func(a, b *v1alpha1.Host) int {
			return cmp.Or(cmp.Compare(a.Spec.ConsumerRef.Role, b.Spec.ConsumerRef.Role), byHostName(a, b))
		})
		return own, ""
	}
	return nil, request.waiting(i.Namespace, inventory, hosts, "template.host")
}

// waiting says what a request lacks. Field is where its author selects hosts.
func (r *hostRequest) waiting(namespace string, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host, field string) string {
	if inventory.Spec.Paused {
		return fmt.Sprintf("HostInventory %s is paused", inventory.Name)
	}
	var parts []string
	for _, need := range r.needs {
		parts = append(parts, need.describe(hosts))
	}
	waiting := fmt.Sprintf("waiting for hosts of HostInventory %s: %s", inventory.Name, strings.Join(parts, ", "))
	obstacle := r.obstacle(inventory, hosts)
	checks := blockage(inventory.Status.Conditions, v1alpha1.ConditionReady)
	if obstacle == "" && checks != "" { // An Available host is not allocated once its last check is outdated.
		obstacle = "HostInventory " + inventory.Name + ": " + checks
	}
	for _, cause := range []string{obstacle, r.unsuitable(hosts)} {
		if cause != "" {
			waiting += "; " + cause
		}
	}
	if newHostSupply(hosts).take(r.needs) == nil {
		waiting += "; too few hosts match, even if all were Available: add hosts or change " + field
	} else {
		waiting += r.competitors(inventory, hosts)
	}
	return waiting + "; see kubectl get chost --show-labels -n " + namespace
}

// competitors names the consumers for which matching hosts are withheld or in use.
func (r *hostRequest) competitors(inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) (text string) {
	var consumers []string
	allocation := meta.FindStatusCondition(inventory.Status.Conditions, v1alpha1.ConditionAllocationAllowed)
	for _, h := range hosts {
		switch ref := h.Spec.ConsumerRef; {
		case !r.matches(h):
		case ref != nil:
			consumers = append(consumers, ref.Kind+" "+ref.Name)
		case allocatable(h) && allocation != nil && allocation.Reason == string(v1alpha1.ReasonHostsWithheld):
			text = "; " + allocation.Message
		}
	}
	if len(consumers) > 0 {
		text += "; hosts are in use by " + nameSome(consumers)
	}
	return text
}

func (r *hostRequest) matches(h *v1alpha1.Host) bool {
	return slices.ContainsFunc(r.needs, func(n hostNeed) bool { return n.matches(h) })
}

// nameSome lists the first two distinct names and counts the others.
func nameSome(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > 2 {
		return fmt.Sprintf("%s, %s and %d more", names[0], names[1], len(names)-2)
	}
	return strings.Join(names, " and ")
}

func (n hostNeed) describe(hosts []*v1alpha1.Host) string {
	selected := slices.DeleteFunc(slices.Clone(hosts), func(h *v1alpha1.Host) bool { return !n.selects(h) })
	if len(selected) == 0 {
		return fmt.Sprintf("%s needs %d%s (no host matches selector %q and version %s)", n.role, n.count, n.inZone(), n.selector, n.version)
	}
	var parts []string
	matching := slices.DeleteFunc(slices.Clone(selected), func(h *v1alpha1.Host) bool { return !needsAdministrator(h) && !n.matches(h) })
	counts := CountHosts(matching)
	for _, phase := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[phase], phase))
	}
	if unsuitable := len(selected) - len(matching); unsuitable > 0 {
		parts = append(parts, fmt.Sprintf("%d unsuitable", unsuitable))
	}
	return fmt.Sprintf("%s needs %d%s (matching: %s)", n.role, n.count, n.inZone(), strings.Join(parts, ", "))
}

func byHostName(a, b *v1alpha1.Host) int { return strings.Compare(a.Name, b.Name) }
