package kit

import (
	"slices"

	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// SinglesOnHosts returns the leases without a group whose pool has type host. They tell an instance that
// a release will end from a spare, which keeps its hosts. The indexer needs the indexes of package index.
func SinglesOnHosts(leases cache.Indexer, pools []*v1alpha1.ClusterPool) (singles []*v1alpha1.ClusterLease) {
	for _, pool := range pools {
		if pool.Spec.Template.Host != nil {
			ofPool, _ := index.LeasesOfPool(leases, pool.Namespace+"/"+pool.Name)
			singles = append(singles, slices.DeleteFunc(ofPool, leasegroup.IsMember)...)
		}
	}
	return singles
}
