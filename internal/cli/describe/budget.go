package describe

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// budget adds what all instances of a namespace use of each limit.
func (d Describer) budget(ctx context.Context, n *Node, namespace string, instances []*v1alpha1.ClusterInstance) {
	quotas, err := kubeapi.List[*corev1.ResourceQuota](ctx, d.Core.RESTClient(), kubeapi.Quotas, namespace, "")
	if n.failed(err) {
		return
	}
	for _, use := range plan.BudgetOf(quotas.Items).Use(instances) {
		n.detail("Budget", fmt.Sprintf("%s %s of %s used (ResourceQuota %s)", use.Resource, use.Used, use.Hard, use.Quota))
	}
}
