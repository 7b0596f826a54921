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
		c.require("Budget for "+pool.Name, problem == "", nil, problem, "kubectl edit resourcequota -n "+c.Namespace)
	}
}
