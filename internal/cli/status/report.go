package status

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/poolstate"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// phaseUnknown marks a lease that is known only from an instance's claim.
const phaseUnknown v1alpha1.LeasePhase = "Unknown"

// Report is the output of status. Names are NAMESPACE/NAME.
type Report struct {
	Pools    []Pool   `json:"pools"`
	Leases   []Lease  `json:"leases"`
	Queue    []Lease  `json:"queue"`
	Hosts    []Host   `json:"hosts"`
	Released int      `json:"releasedLeases"`
	Failed   int      `json:"failedLeases"`
	Unread   []string `json:"unread,omitempty"`
	// Budgets has the limits of the namespaces that have a budget.
	Budgets []plan.BudgetUse `json:"budgets,omitempty"`
	// Bundles is set for all namespaces, and for one that has a crc pool.
	Bundles []Bundle `json:"bundles,omitempty"`
}

// Pool counts a pool's slots. Unavailable instances are failed, terminating, unreachable or outdated.
type Pool struct {
	Name         string               `json:"name"`
	Type         v1alpha1.ClusterType `json:"type"`
	Leased       int32                `json:"leased"`
	Ready        int32                `json:"ready"`
	Provisioning int32                `json:"provisioning"`
	Unavailable  int32                `json:"unavailable"`
	Free         int32                `json:"free"`
	Queued       int32                `json:"queued"`
	Problem      string               `json:"problem,omitempty"`
	// Schedule is set if the pool has schedules.
	Schedule *v1alpha1.ScheduleStatus `json:"schedule,omitempty"`
	Paused   bool                     `json:"paused,omitempty"`
}

// Lease is a lease that has not ended.
type Lease struct {
	Name      string              `json:"name"`
	Pool      string              `json:"pool"`
	Phase     v1alpha1.LeasePhase `json:"phase"`
	Reason    string              `json:"reason,omitempty"`
	Holder    string              `json:"holder,omitempty"`
	Instance  string              `json:"instance,omitempty"`
	Position  int32               `json:"position,omitempty"`
	Created   metav1.Time         `json:"created,omitzero"`
	ExpiresAt *metav1.Time        `json:"expiresAt,omitempty"`
	HeldUntil *metav1.Time        `json:"heldUntil,omitempty"`
	// NotExtendable says why the lease gets no extension and no hold.
	NotExtendable string `json:"notExtendable,omitempty"`
	// Selector is the lease's poolSelector. Pool is empty while such a lease has none.
	Selector string `json:"selector,omitempty"`
	// PositionTime is when the controller recorded Position.
	PositionTime *metav1.Time `json:"positionTime,omitempty"`

	priority int32
}

// Host is a host of an inventory.
type Host struct {
	Name     string             `json:"name"`
	Address  string             `json:"address"`
	Phase    v1alpha1.HostPhase `json:"phase"`
	Consumer string             `json:"consumer,omitempty"`
	Problem  string             `json:"problem,omitempty"`
	// Draining is true until the host is drained, which Problem then reports.
	Draining bool `json:"draining,omitempty"`
}

// summarize sorts the most urgent rows first, because the text shows only the first ones.
func summarize(pools []*v1alpha1.ClusterPool, leases []*v1alpha1.ClusterLease, hosts []*v1alpha1.Host, inventories []*v1alpha1.HostInventory) *Report {
	r := &Report{Pools: []Pool{}, Leases: []Lease{}, Queue: []Lease{}, Hosts: []Host{}}
	for _, p := range pools {
		r.Pools = append(r.Pools, poolRow(p))
	}
	for _, l := range leases {
		switch l.Status.Phase {
		case v1alpha1.LeaseReleased:
			r.Released++
		case v1alpha1.LeaseFailed:
			r.Failed++
		case v1alpha1.LeasePending, "":
			r.Queue = append(r.Queue, leaseRow(l))
		default:
			r.Leases = append(r.Leases, leaseRow(l))
		}
	}
	for _, h := range hosts {
		r.Hosts = append(r.Hosts, hostRow(h, inventories))
	}
	slices.SortFunc(r.Pools, func(a, b Pool) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(r.Leases, func(a, b Lease) int {
		return cmp.Or(cmp.Compare(deadline(a.HeldUntil), deadline(b.HeldUntil)), cmp.Compare(deadline(a.ExpiresAt), deadline(b.ExpiresAt)), cmp.Compare(a.Name, b.Name))
	})
	// The positions were recorded at different times, so they cannot be compared.
	slices.SortFunc(r.Queue, func(a, b Lease) int {
		return cmp.Or(cmp.Compare(b.priority, a.priority), a.Created.Compare(b.Created.Time), cmp.Compare(a.Name, b.Name))
	})
	slices.SortFunc(r.Hosts, func(a, b Host) int {
		return cmp.Or(slices.Index(hostPhases, a.Phase)-slices.Index(hostPhases, b.Phase), cmp.Compare(a.Name, b.Name))
	})
	return r
}

var hostPhases = []v1alpha1.HostPhase{
	v1alpha1.HostQuarantined, v1alpha1.HostUnavailable, v1alpha1.HostResetting, v1alpha1.HostChecking, v1alpha1.HostInUse, v1alpha1.HostAvailable,
}

func deadline(t *metav1.Time) int64 {
	if t == nil {
		return math.MaxInt64
	}
	return t.Unix()
}

func poolRow(p *v1alpha1.ClusterPool) Pool {
	s := p.Status
	return Pool{
		Name: p.Namespace + "/" + p.Name, Type: p.Spec.Type, Queued: s.PendingLeases,
		Leased: s.LeasedInstances, Ready: s.AvailableInstances, Provisioning: s.ProvisioningInstances,
		Unavailable: max(s.TotalInstances-s.LeasedInstances-s.AvailableInstances-s.ProvisioningInstances, 0),
		Free:        max(p.Spec.MaxSize-s.TotalInstances, 0),
		Schedule:    s.Schedule,
		Paused:      p.Spec.Paused,
		Problem: cmp.Or(problem(s.Conditions, v1alpha1.ConditionProvisioningAllowed), problem(s.Conditions, v1alpha1.ConditionProvisioningHealthy),
			problem(s.Conditions, v1alpha1.ConditionSchedulesValid), delays(p)),
	}
}

// delays lets neither a failed attempt nor the wait for a budget hide the other.
func delays(p *v1alpha1.ClusterPool) string {
	found := slices.Compact([]string{poolstate.Problem(p), budgetProblem(p.Status.Conditions)})
	return strings.Join(slices.DeleteFunc(found, func(text string) bool { return text == "" }), "; ")
}

func leaseRow(l *v1alpha1.ClusterLease) Lease {
	s := l.Status
	row := Lease{
		Name: printable.Line(l.Namespace + "/" + l.Name), Pool: printable.Line(l.PoolKey()), Phase: cmp.Or(s.Phase, v1alpha1.LeasePending),
		Reason: string(s.BoundReason()), Holder: printable.Line(l.Spec.RequestedBy), Position: s.QueuePosition,
		Created: l.CreationTimestamp, ExpiresAt: s.ExpiresAt, HeldUntil: s.HeldUntil,
		NotExtendable: problem(s.Conditions, v1alpha1.ConditionExtendable),
		PositionTime:  s.QueuePositionTime, priority: ptr.Deref(s.EffectivePriority, 0),
	}
	if selector := l.Spec.PoolSelector; selector != nil {
		row.Selector = poolselector.String(selector)
		if l.PoolName() == "" {
			row.Pool = ""
		}
	}
	if holder := l.Spec.HolderRef; holder != nil {
		row.Holder = printable.Line(holder.Kind + "/" + holder.Name)
	}
	if s.InstanceRef != nil {
		row.Instance = printable.Line(s.InstanceRef.Name)
	}
	return row
}

func checking(h *v1alpha1.Host) bool {
	return cmp.Or(h.Status.Phase, v1alpha1.HostChecking) == v1alpha1.HostChecking
}

// hostProblem also names what blocks a reset, and a check, which the inventory reports.
func hostProblem(h *v1alpha1.Host, inventories []*v1alpha1.HostInventory) string {
	for _, v := range inventories {
		if checking(h) && v.Namespace == h.Namespace && v.Name == h.Spec.InventoryRef.Name {
			return problem(v.Status.Conditions, v1alpha1.ConditionReady)
		}
	}
	if c := meta.FindStatusCondition(h.Status.Conditions, v1alpha1.ConditionReady); c != nil && h.Status.Phase == v1alpha1.HostResetting && c.Reason != string(v1alpha1.ReasonHostResetting) {
		return printable.Line(c.Reason + ": " + c.Message)
	}
	return problem(h.Status.Conditions, v1alpha1.ConditionReady)
}

func hostRow(h *v1alpha1.Host, inventories []*v1alpha1.HostInventory) Host {
	row := Host{Name: h.Namespace + "/" + h.Name, Address: printable.Line(h.Spec.Address), Phase: cmp.Or(h.Status.Phase, v1alpha1.HostChecking),
		Problem: hostProblem(h, inventories)}
	row.Draining = h.Spec.Drain && row.Phase != v1alpha1.HostUnavailable
	if h.Spec.ConsumerRef != nil {
		row.Consumer = printable.Line(h.Spec.ConsumerRef.Name)
		if h.Spec.ConsumerRef.Kind == infrav1.MachineKind {
			row.Consumer = infrav1.MachineKind + "/" + row.Consumer
		}
	}
	return row
}

func problem(conditions []metav1.Condition, kind string) string {
	if c := meta.FindStatusCondition(conditions, kind); c != nil && c.Status == metav1.ConditionFalse {
		return printable.Line(c.Reason + ": " + c.Message)
	}
	return ""
}
