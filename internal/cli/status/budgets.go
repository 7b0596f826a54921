package status

import (
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// budgets reads quotas only where there are pools, and instances only where there is a budget.
func (r *reader) budgets(ctx context.Context, pools []*v1alpha1.ClusterPool) (rows []plan.BudgetUse) {
	if !slices.ContainsFunc(pools, func(p *v1alpha1.ClusterPool) bool { return r.namespace == "" || p.Namespace == r.namespace }) {
		return nil
	}
	quotas := byNamespace(r.quotas.read(ctx, r, kubeapi.Quotas, r.namespace, ""))
	maps.DeleteFunc(quotas, func(_ string, list []*corev1.ResourceQuota) bool { return !plan.BudgetOf(list).Exists() })
	if len(quotas) == 0 {
		return nil
	}
	instances := byNamespace(r.instances.read(ctx, r, kubeapi.Instances, r.namespace, ""))
	for _, namespace := range slices.Sorted(maps.Keys(quotas)) {
		rows = append(rows, plan.BudgetOf(quotas[namespace]).Use(instances[namespace])...)
	}
	return rows
}

func byNamespace[T metav1.Object](objects []T) map[string][]T {
	groups := map[string][]T{}
	for _, o := range objects {
		groups[o.GetNamespace()] = append(groups[o.GetNamespace()], o)
	}
	return groups
}

// budgetProblem omits the other reasons of CapacityAvailable, which the pool's row already shows.
func budgetProblem(conditions []metav1.Condition) string {
	shown := []v1alpha1.Reason{v1alpha1.ReasonWaitingForBudget, v1alpha1.ReasonBudgetTooSmall}
	if c := meta.FindStatusCondition(conditions, v1alpha1.ConditionCapacityAvailable); c != nil && slices.Contains(shown, v1alpha1.Reason(c.Reason)) {
		return problem(conditions, c.Type)
	}
	return ""
}

func (s Style) budget(b plan.BudgetUse) []string {
	return []string{s.name(b.Quota), b.Resource, b.Used, b.Hard}
}
