package sweep

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
)

// The multicluster engine creates a managedCluster with the labels of each
// HostedCluster, and does not retry a failed deletion.
var managedCluster = of("ManagedCluster", "cluster.open-cluster-management.io", "v1", "managedclusters")

// reportManagedClusters reports and counts those whose instance is gone. It deletes none.
func (s *Sweeper) reportManagedClusters(ctx context.Context, p *pass) (map[plan.Proof]int, error) {
	if served, err := catalog.Serves(s.Discovery, managedCluster.resource); err != nil || !served {
		return nil, err
	}
	clusters, err := s.Metadata.Resource(managedCluster.resource).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.InstanceUIDLabel})
	if err != nil {
		return nil, fmt.Errorf("list ManagedClusters: %w", err)
	}
	counts := map[plan.Proof]int{plan.ProofLabel: 0}
	if len(clusters.Items) == 0 {
		return counts, nil
	}
	// The labels name no namespace, so only a live list proves that an instance is gone.
	instances, err := s.Metadata.Resource(v1alpha1.SchemeGroupVersion.WithResource("clusterinstances")).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list instances: %w", err)
	}
	live := sets.New[string]()
	for _, i := range instances.Items {
		live.Insert(string(i.UID))
	}
	for _, c := range clusters.Items {
		detaching := c.DeletionTimestamp != nil && s.Clock.Since(c.DeletionTimestamp.Time) <= plan.SweepAge
		if uid := c.Labels[guestcluster.InstanceUIDLabel]; !live.Has(uid) && !detaching {
			counts[plan.ProofLabel]++
			s.tell(p, managedCluster, &c, fmt.Sprintf("ClusterInstance %s (UID %s) was deleted, but the multicluster engine still manages its cluster: kubectl delete managedcluster %s",
				c.Labels[guestcluster.InstanceLabel], uid, c.Name))
		}
	}
	return counts, nil
}
