package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// budgetPrefix begins the keys of a ResourceQuota that set a budget.
const budgetPrefix = "requests.guestcluster.opdev.io/"

// budgetKeys are in the order of an amount.
var budgetKeys = [...]corev1.ResourceName{budgetPrefix + "cpu", budgetPrefix + "memory", budgetPrefix + "storage"}

const cpuIndex = 0

// BudgetKeys returns the keys of a ResourceQuota that set a budget.
func BudgetKeys() []corev1.ResourceName { return slices.Clone(budgetKeys[:]) }

// amount is millicores, bytes of memory and bytes of storage.
type amount [len(budgetKeys)]int64

func amountOf(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) amount {
	size := topology.SizeOf(kind, t)
	return amount{size.MilliCPU, size.Memory, size.Storage}
}

func instanceAmount(i *v1alpha1.ClusterInstance) amount {
	return amountOf(i.Spec.Type, &i.Spec.Template)
}

func (a amount) plus(b amount) amount  { return amount{a[0] + b[0], a[1] + b[1], a[2] + b[2]} }
func (a amount) minus(b amount) amount { return amount{a[0] - b[0], a[1] - b[1], a[2] - b[2]} }

func (a amount) atLeast(b amount) amount {
	return amount{max(a[0], b[0]), max(a[1], b[1]), max(a[2], b[2])}
}

// helps reports whether a has any of a resource of which less is freed than needed.
func (a amount) helps(freed, needed amount) bool {
	for n := range a {
		if a[n] > 0 && freed[n] < needed[n] {
			return true
		}
	}
	return false
}

// Budget is the lowest limit of each resource in a namespace's ResourceQuotas. The zero value limits nothing.
type Budget struct {
	limits amount
	// quotas name the source of each limit; empty where there is none.
	quotas [len(budgetKeys)]string
}

// BudgetOf reads the ResourceQuotas of one namespace. Their scopes select pods, and do not apply.
func BudgetOf(quotas []*corev1.ResourceQuota) (b Budget) {
	const unlimited = 1 << 50 // leaves room for the conversion to millicores
	for _, q := range quotas {
		for n, key := range budgetKeys {
			hard, set := q.Spec.Hard[key]
			if !set {
				continue
			}
			if hard.AsApproximateFloat64() > unlimited {
				hard.Set(unlimited)
			}
			limit, name := hard.Value(), q.Namespace+"/"+q.Name
			if n == cpuIndex {
				limit = hard.MilliValue()
			}
			if b.quotas[n] == "" || cmp.Or(cmp.Compare(limit, b.limits[n]), strings.Compare(name, b.quotas[n])) < 0 {
				b.limits[n], b.quotas[n] = limit, name
			}
		}
	}
	return b
}

// UnknownBudgetKeys returns the keys of a quota that look like a budget's, but limit nothing.
func UnknownBudgetKeys(q *corev1.ResourceQuota) (unknown []string) {
	for key := range q.Spec.Hard {
		if strings.Contains(string(key), "guestcluster.opdev.io/") && !slices.Contains(budgetKeys[:], key) {
			unknown = append(unknown, string(key))
		}
	}
	slices.Sort(unknown)
	return unknown
}

// Exists reports whether anything is limited.
func (b Budget) Exists() bool { return b != Budget{} }

// Applies reports whether an instance needs something that is limited.
func (b Budget) Applies(i *v1alpha1.ClusterInstance) bool {
	return !b.fits(b.limits, instanceAmount(i))
}

// lacking returns the first resource of which size needs more than taken leaves, or -1.
func (b Budget) lacking(taken, size amount) int {
	for n, limit := range b.limits {
		if b.quotas[n] != "" && size[n] > 0 && taken[n]+size[n] > limit {
			return n
		}
	}
	return -1
}

func (b Budget) fits(taken, size amount) bool { return b.lacking(taken, size) < 0 }

// excess is by how much a total exceeds the limits, in the resources that size has any of.
func (b Budget) excess(total, size amount) (excess amount) {
	for n, limit := range b.limits {
		if b.quotas[n] != "" && size[n] > 0 {
			excess[n] = max(total[n]-limit, 0)
		}
	}
	return excess
}

// share is the largest part of a limit that size takes.
func (b Budget) share(size amount) (largest float64) {
	for n, limit := range b.limits {
		if b.quotas[n] != "" {
			largest = max(largest, float64(size[n])/float64(max(limit, 1)))
		}
	}
	return largest
}

const raiseBudget = "wait for a release or raise the quota (held clusters count too)"

// shortage says why size does not fit; empty if it does. It leaves out what is taken, which
// would rewrite the status of every waiting instance, pool and lease at each change.
func (b Budget) shortage(taken, size amount, advice string) string {
	if n := b.lacking(amount{}, size); n >= 0 {
		return fmt.Sprintf("ResourceQuota %s allows %s of %s, but one instance needs %s: raise the quota or reduce the template",
			b.quotas[n], amountText(b.limits, n), budgetKeys[n], amountText(size, n))
	}
	if n := b.lacking(taken, size); n >= 0 {
		return fmt.Sprintf("ResourceQuota %s allows %s of %s, and has no room for %s more: %s",
			b.quotas[n], amountText(b.limits, n), budgetKeys[n], amountText(size, n), advice)
	}
	return ""
}

func amountText(a amount, n int) string {
	if n == cpuIndex {
		return resource.NewMilliQuantity(a[n], resource.DecimalSI).String()
	}
	binary, decimal := resource.NewQuantity(a[n], resource.BinarySI).String(), resource.NewQuantity(a[n], resource.DecimalSI).String()
	if len(decimal) < len(binary) {
		return decimal
	}
	return binary
}

// TooLarge says why no instance of a template can ever start; empty if one can.
func (b Budget) TooLarge(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) string {
	return b.shortage(amount{}, amountOf(kind, t), "")
}

// Confirm says why an instance with a reservation may not start; empty if it may. The list must be read from
// the API server after the reservation was stored: of two that reserve at once, at least one then sees the other.
func (b Budget) Confirm(reserved *v1alpha1.ClusterInstance, live []*v1alpha1.ClusterInstance) string {
	others := slices.DeleteFunc(slices.Clone(live), func(i *v1alpha1.ClusterInstance) bool { return i.UID == reserved.UID })
	return b.shortage(usedAmount(others), instanceAmount(reserved), raiseBudget)
}

func hasStarted(i *v1alpha1.ClusterInstance) bool { return i.IsAssigned() || i.Status.Run != nil }

// usesBudget is true from an instance's reservation until its cluster is gone. The objects that a custom
// Pipeline creates belong to the instance, so without a deprovision Pipeline they last as long as a failed one.
func usesBudget(i *v1alpha1.ClusterInstance) bool {
	remains := i.Spec.Type == v1alpha1.TypeCustom && i.Status.Run != nil && !meta.IsStatusConditionTrue(i.Status.Conditions, v1alpha1.ConditionDeprovisioned)
	if isCleanedUp(i) {
		return remains
	}
	return hasStarted(i) || i.Status.ReadyReason() == v1alpha1.ReasonBudgetReserved
}

func usedBy(i *v1alpha1.ClusterInstance) amount {
	if !usesBudget(i) {
		return amount{}
	}
	return instanceAmount(i)
}

func isLive(i *v1alpha1.ClusterInstance) bool { return i.DeletionTimestamp == nil && !i.IsFailed() }

func isLeased(i *v1alpha1.ClusterInstance, lease *v1alpha1.ClusterLease) bool {
	return isLive(i) && (i.Spec.ClaimRef != nil || lease != nil)
}

// isCleanedUp reports whether the controller has deleted what it can of a failed instance.
func isCleanedUp(i *v1alpha1.ClusterInstance) bool {
	return i.IsFailed() && meta.IsStatusConditionFalse(i.Status.Conditions, v1alpha1.ConditionDeleting)
}

// isLeaving reports whether an instance's cluster is being deleted, and that is not stuck.
func isLeaving(i *v1alpha1.ClusterInstance, now time.Time) bool {
	if i.DeletionTimestamp != nil {
		return now.Sub(i.DeletionTimestamp.Time) < stuckAfter
	}
	cleaning := i.IsFailed() && !isCleanedUp(i) && !i.IsKept()
	return cleaning && now.Sub(i.Status.Failure.Time.Time) < stuckAfter
}

func usedAmount(instances []*v1alpha1.ClusterInstance) (used amount) {
	for _, i := range instances {
		used = used.plus(usedBy(i))
	}
	return used
}

// BudgetUse is one limit of a budget, with quantities as text.
type BudgetUse struct {
	// Quota is NAMESPACE/NAME.
	Quota    string `json:"quota"`
	Resource string `json:"resource"`
	Used     string `json:"used"`
	Hard     string `json:"hard"`
}

// Use reports each limit. Kubernetes counts only pods for these keys, so a quota's own status shows zero.
func (b Budget) Use(instances []*v1alpha1.ClusterInstance) (all []BudgetUse) {
	used := usedAmount(instances)
	for n, quota := range b.quotas {
		if quota != "" {
			all = append(all, BudgetUse{Quota: quota, Resource: strings.TrimPrefix(string(budgetKeys[n]), budgetPrefix),
				Used: amountText(used, n), Hard: amountText(b.limits, n)})
		}
	}
	return all
}

func belongsTo(i *v1alpha1.ClusterInstance, pool *v1alpha1.ClusterPool) bool {
	return i.Spec.PoolRef != nil && i.Spec.PoolRef.UID == pool.UID
}
