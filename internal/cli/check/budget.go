package check

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// budget finds the mistakes that Kubernetes accepts in a quota.
func (c *checker) budget(ctx context.Context, pools []v1alpha1.ClusterPool) {
	quotas, err := kubeapi.List[*corev1.ResourceQuota](ctx, c.client, kubeapi.Quotas, c.Namespace, "")
	if c.unknown("Budget", err) {
		return
	}
	for _, q := range quotas.Items {
		for _, pool := range pools {
			c.quotaHolds(q, pool)
		}
		if keys := plan.UnknownBudgetKeys(q); len(keys) > 0 {
			c.add(Warn, "ResourceQuota "+q.Name, fmt.Sprintf("%s limits nothing; a budget has the keys %v", strings.Join(keys, ", "), plan.BudgetKeys()),
				"kubectl edit resourcequota "+q.Name+" -n "+c.Namespace)
		}
	}
	budget := plan.BudgetOf(quotas.Items)
	if !budget.Exists() {
		return
	}
	list, watch := permission{Verb: "list", Resource: kubeapi.Quotas.Resource}, permission{Verb: "watch", Resource: kubeapi.Quotas.Resource}
	allowed, err := c.controllerCan(ctx, list, watch)
	c.require("Controller permissions for budgets", allowed, err, "it cannot read ResourceQuotas, so it does not enforce the budget", installCommand)
	for _, pool := range pools {
		problem := budget.TooLarge(pool.Spec.Type, &pool.Spec.Template)
		if fields := undeclaredSizes(budget, pool.Spec); problem == "" && len(fields) > 0 {
			c.add(Warn, "Budget for "+pool.Name, "a custom cluster counts only the sizes that its template declares, so this one counts nothing; if it runs in this cluster, set "+
				strings.Join(fields, " and "), "kubectl edit clusterpool "+pool.Name+" -n "+c.Namespace)
			continue
		}
		c.require("Budget for "+pool.Name, problem == "", nil, problem, "kubectl edit resourcequota -n "+c.Namespace)
	}
}

// undeclaredSizes names the fields for the resources that a budget limits, if a custom template sets none of them.
func undeclaredSizes(budget plan.Budget, spec v1alpha1.ClusterPoolSpec) (fields []string) {
	if spec.Type != v1alpha1.TypeCustom {
		return nil
	}
	for _, limit := range budget.Use(nil) {
		switch t := spec.Template; {
		case limit.Resource == "cpu" && t.Cores == 0:
			fields = append(fields, "template.cores")
		case limit.Resource == "memory" && t.Memory == nil:
			fields = append(fields, "template.memory")
		case limit.Resource == "storage" && t.RootVolumeSize == nil:
			fields = append(fields, "template.rootVolumeSize")
		default:
			return nil
		}
	}
	return fields
}
