// Package status summarizes pools, leases and hosts, once or on every change.
package status

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// maxNamedPools bounds the requests for pools in other namespaces.
	maxNamedPools = 20
	// batchInterval joins a burst of events into one report.
	batchInterval = 250 * time.Millisecond
)

// Read returns the status of a namespace, or of all if it is empty. It fails only if nothing is readable.
func Read(ctx context.Context, client rest.Interface, namespace string) (*Report, error) {
	return (&reader{client: client, namespace: namespace}).first(ctx)
}

// Watch calls show with each new report, and again on each tick, until ctx ends.
func Watch(ctx context.Context, client rest.Interface, namespace string, tick <-chan time.Time, show func(*Report) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &reader{client: client, namespace: namespace, changes: make(chan struct{}, 1)}
	last, err := r.first(ctx)
	if err != nil {
		return err
	}
	for err = show(last); err == nil; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
			err = show(last)
		case <-r.changes:
			time.Sleep(batchInterval)
			if next := r.report(ctx); ctx.Err() == nil && !reflect.DeepEqual(next, last) {
				last, err = next, show(next)
			}
		}
	}
	return err
}

type feeds[T metav1.Object] map[types.NamespacedName]*feed[T]

type reader struct {
	client    rest.Interface
	namespace string
	// changes is nil unless the feeds are watched.
	changes chan struct{}

	pools       feeds[*v1alpha1.ClusterPool]
	leases      feeds[*v1alpha1.ClusterLease]
	instances   feeds[*v1alpha1.ClusterInstance]
	hosts       feeds[*v1alpha1.Host]
	inventories feeds[*v1alpha1.HostInventory]
	quotas      feeds[*corev1.ResourceQuota]
	bundles     feeds[*v1alpha1.CRCBundle]

	unread   []string
	readable bool
}

// read returns the objects of a feed, which it starts on first use.
func (all *feeds[T]) read(ctx context.Context, r *reader, resource schema.GroupVersionResource, namespace, name string) []T {
	if *all == nil {
		*all = feeds[T]{}
	}
	key := types.NamespacedName{Namespace: namespace, Name: name}
	f := (*all)[key]
	if f == nil {
		f = &feed[T]{client: r.client, resource: resource, namespace: namespace, name: name}
		(*all)[key] = f
		loaded := f.load(ctx)
		r.readable = r.readable || loaded
		if r.changes != nil {
			go f.follow(ctx, loaded, r.notify)
		}
	}
	objects, err := f.snapshot()
	if err != nil && !slices.Contains(r.unread, err.Error()) {
		r.unread = append(r.unread, err.Error())
	}
	return objects
}

// readAll returns the objects of all namespaces, and whether they are complete and current.
func (all *feeds[T]) readAll(ctx context.Context, r *reader, resource schema.GroupVersionResource) ([]T, bool) {
	all.read(ctx, r, resource, metav1.NamespaceAll, "")
	objects, err := (*all)[types.NamespacedName{}].snapshot()
	return objects, err == nil
}

func (r *reader) notify() {
	select {
	case r.changes <- struct{}{}:
	default:
	}
}

func (r *reader) first(ctx context.Context) (*Report, error) {
	if err := kubeapi.Installed(ctx, r.client); err != nil {
		return nil, err
	}
	report := r.report(ctx)
	if !r.readable {
		return nil, errors.New(strings.Join(r.unread, "; ") + ". Select another namespace with -n, or ask for the role view")
	}
	return report, nil
}

func (r *reader) report(ctx context.Context) *Report {
	r.unread = nil
	pools := r.pools.read(ctx, r, kubeapi.Pools, r.namespace, "")
	leases := r.leases.read(ctx, r, kubeapi.Leases, r.namespace, "")
	if r.namespace != "" {
		if len(pools) > 0 {
			leases = append(leases, r.foreignLeases(ctx)...)
		}
		pools = append(pools, r.namedPools(ctx, leases)...)
	}
	hosts := r.hosts.read(ctx, r, kubeapi.Hosts, r.namespace, "")
	var inventories []*v1alpha1.HostInventory
	if slices.ContainsFunc(hosts, checking) {
		inventories = r.inventories.read(ctx, r, kubeapi.Inventories, r.namespace, "")
	}
	report := summarize(pools, leases, hosts, inventories)
	report.Budgets = r.budgets(ctx, pools)
	report.Bundles = r.bundleRows(ctx, pools)
	report.Unread = r.unread
	return report
}

// foreignLeases returns the leases that other namespaces have on this namespace's pools.
// If they are not readable, the claims on the instances still name them.
func (r *reader) foreignLeases(ctx context.Context) []*v1alpha1.ClusterLease {
	leases := r.leases.read(ctx, r, kubeapi.Leases, metav1.NamespaceAll, "")
	if len(leases) == 0 {
		for _, i := range r.instances.read(ctx, r, kubeapi.Instances, r.namespace, "") {
			if claim := i.Spec.ClaimRef; claim != nil && i.Spec.PoolRef != nil && i.DeletionTimestamp == nil {
				leases = append(leases, &v1alpha1.ClusterLease{
					Namespace: claim.LeaseNamespace, Name: claim.LeaseName,
					Spec:   v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Namespace: i.Namespace, Name: i.Spec.PoolRef.Name}},
					Status: v1alpha1.ClusterLeaseStatus{Phase: phaseUnknown, InstanceRef: &v1alpha1.ObjectReference{Name: i.Name}},
				})
			}
		}
	}
	return slices.DeleteFunc(leases, func(l *v1alpha1.ClusterLease) bool {
		return l.Namespace == r.namespace || l.PoolNamespace() != r.namespace
	})
}

// namedPools returns the pools in other namespaces that leases name, the busiest first.
func (r *reader) namedPools(ctx context.Context, leases []*v1alpha1.ClusterLease) (pools []*v1alpha1.ClusterPool) {
	active := map[v1alpha1.PoolReference]int{}
	for _, l := range leases {
		ref := v1alpha1.PoolReference{Namespace: l.PoolNamespace(), Name: l.PoolName()}
		if ref.Namespace == r.namespace || ref.Name == "" {
			continue
		}
		count := active[ref]
		if !l.Ended() {
			count++
		}
		active[ref] = count
	}
	refs := slices.SortedFunc(maps.Keys(active), func(a, b v1alpha1.PoolReference) int {
		return cmp.Or(active[b]-active[a], cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	for _, ref := range refs[:min(len(refs), maxNamedPools)] {
		pools = append(pools, r.pools.read(ctx, r, kubeapi.Pools, ref.Namespace, ref.Name)...)
	}
	if len(refs) > maxNamedPools {
		more := plural.Count(len(refs)-maxNamedPools, "more pool", "more pools")
		r.unread = append(r.unread, more+" that leases name: use --all-namespaces")
	}
	return pools
}
