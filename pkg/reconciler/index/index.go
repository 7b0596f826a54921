// Package index holds the informer indexes that several reconcilers share,
// typed look-ups over them, and what caches do not show yet or never hold.
//
// It is not meant for import by other modules: only pkg/apis, pkg/client and pkg/lessee are.
package index

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	leasesByPool     = "guestcluster/leases-by-pool"
	leasesByHolder   = "guestcluster/leases-by-holder"
	leasesByInstance = "guestcluster/leases-by-instance"
	leasesSelecting  = "guestcluster/leases-selecting"
	leasesInGroups   = "guestcluster/leases-in-groups"
	instancesByPool  = "guestcluster/instances-by-pool"
	instancesBySlots = "guestcluster/instances-by-slots"
)

// Leases adds the lease indexes; call it in every constructor that uses them,
// before the informers start.
func Leases(informer cache.SharedIndexInformer) error {
	return ensure(informer, cache.Indexers{
		leasesByPool:     leaseKeys(func(l *v1alpha1.ClusterLease) string { return l.PoolKey() }),
		leasesByHolder:   leaseKeys(leasegroup.Run),
		leasesInGroups:   leaseKeys(groupNamespace),
		leasesByInstance: leaseKeys(instanceUID),
		leasesSelecting:  leaseKeys(selectedNamespace),
	})
}

// Instances adds the instance indexes, like Leases.
func Instances(informer cache.SharedIndexInformer) error {
	return ensure(informer, cache.Indexers{
		instancesByPool: instanceKeys(func(i *v1alpha1.ClusterInstance) string {
			if i.Standalone() {
				return ""
			}
			return i.Spec.PoolRef.Name
		}),
		instancesBySlots: instanceKeys(slotOwner),
	})
}

// slotOwner is the pool whose slot an instance's name takes, if it takes one.
func slotOwner(i *v1alpha1.ClusterInstance) string {
	end := strings.LastIndexByte(i.Name, '-')
	return i.Name[:max(end, 0)]
}

func instanceKeys(pool func(*v1alpha1.ClusterInstance) string) cache.IndexFunc {
	return func(obj any) ([]string, error) {
		i, ok := obj.(*v1alpha1.ClusterInstance)
		if !ok {
			return nil, nil
		}
		if name := pool(i); name != "" {
			return []string{i.Namespace + "/" + name}, nil
		}
		return nil, nil
	}
}

// LeasesOfPool are the leases that name the pool namespace/name, or that have it in their status.
func LeasesOfPool(indexer cache.Indexer, pool string) ([]*v1alpha1.ClusterLease, error) {
	return byIndex[*v1alpha1.ClusterLease](indexer, leasesByPool, pool)
}

// LeasesSelecting are the leases that select among the pools of a namespace, have no instance and have not ended.
func LeasesSelecting(indexer cache.Indexer, namespace string) ([]*v1alpha1.ClusterLease, error) {
	return byIndex[*v1alpha1.ClusterLease](indexer, leasesSelecting, namespace)
}

// LeasesInGroups are the leases that have a groupSize and name a pool of a namespace, also after their end.
func LeasesInGroups(indexer cache.Indexer, namespace string) ([]*v1alpha1.ClusterLease, error) {
	return byIndex[*v1alpha1.ClusterLease](indexer, leasesInGroups, namespace)
}

// LeasesOfHolder are the leases held by the PipelineRun of a UID, or by any run that leasegroup.Run identifies.
func LeasesOfHolder(indexer cache.Indexer, uid string) ([]*v1alpha1.ClusterLease, error) {
	return byIndex[*v1alpha1.ClusterLease](indexer, leasesByHolder, uid)
}

// LeasesOfRun are the leases that have the same holder and namespace of pools as a lease, which is one of them.
// There are none for a lease without a run. The indexer needs the indexes that Leases adds.
func LeasesOfRun(indexer cache.Indexer, l *v1alpha1.ClusterLease) []*v1alpha1.ClusterLease {
	if leasegroup.Run(l) == "" {
		return nil
	}
	leases, _ := LeasesOfHolder(indexer, leasegroup.Run(l))
	return slices.DeleteFunc(leases, func(other *v1alpha1.ClusterLease) bool {
		return other.Namespace != l.Namespace || other.PoolNamespace() != l.PoolNamespace()
	})
}

// LeasesOfInstance are the leases whose instanceRef has the UID.
func LeasesOfInstance(indexer cache.Indexer, uid string) ([]*v1alpha1.ClusterLease, error) {
	return byIndex[*v1alpha1.ClusterLease](indexer, leasesByInstance, uid)
}

// InstancesOfPool are the instances whose poolRef names the pool namespace/name.
func InstancesOfPool(indexer cache.Indexer, pool string) ([]*v1alpha1.ClusterInstance, error) {
	return byIndex[*v1alpha1.ClusterInstance](indexer, instancesByPool, pool)
}

// InstancesInSlots returns the instances in the pool's namespace whose name, up to its last hyphen, is the pool's name.
// A pool names its instances POOL-SLOT, so these may occupy its slots even if it does not own them.
// The argument pool has the form namespace/name.
func InstancesInSlots(indexer cache.Indexer, pool string) ([]*v1alpha1.ClusterInstance, error) {
	return byIndex[*v1alpha1.ClusterInstance](indexer, instancesBySlots, pool)
}

func leaseKeys(key func(*v1alpha1.ClusterLease) string) cache.IndexFunc {
	return func(obj any) ([]string, error) {
		l, ok := obj.(*v1alpha1.ClusterLease)
		if !ok {
			return nil, nil
		}
		if k := key(l); k != "" {
			return []string{k}, nil
		}
		return nil, nil
	}
}

func selectedNamespace(l *v1alpha1.ClusterLease) string {
	if l.Spec.PoolSelector == nil || l.Status.InstanceRef != nil || l.Ended() {
		return ""
	}
	return l.PoolNamespace()
}

func groupNamespace(l *v1alpha1.ClusterLease) string {
	if !leasegroup.IsMember(l) {
		return ""
	}
	return l.PoolNamespace()
}

func instanceUID(l *v1alpha1.ClusterLease) string {
	if l.Status.InstanceRef == nil {
		return ""
	}
	return string(l.Status.InstanceRef.UID)
}

func ensure(informer cache.SharedIndexInformer, wanted cache.Indexers) error {
	missing := cache.Indexers{}
	have := informer.GetIndexer().GetIndexers()
	for name, fn := range wanted {
		if _, ok := have[name]; !ok {
			missing[name] = fn
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return informer.AddIndexers(missing)
}

func byIndex[T any](indexer cache.Indexer, name, key string) ([]T, error) {
	objects, err := indexer.ByIndex(name, key)
	if err != nil {
		return nil, fmt.Errorf("look up %s %q: %w", name, key, err)
	}
	found := make([]T, 0, len(objects))
	for _, obj := range objects {
		if t, ok := obj.(T); ok {
			found = append(found, t)
		}
	}
	return found, nil
}
