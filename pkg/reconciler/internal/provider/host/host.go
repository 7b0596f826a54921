// Package host provides clusters that kubeadm installs on SSH hosts. It uses and
// releases the Hosts of an instance; pkg/reconciler/host allocates and resets them.
package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	poolinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterpool"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// Provider implements type host.
type Provider struct{ provider.Base }

// Watches enqueues the users of a HostInventory, and the instances that hold or may get a Host.
func (p *Provider) Watches(ctx context.Context) []provider.Watch {
	pools, instances := poolinformer.Get(ctx).Lister(), instanceinformer.Get(ctx).Lister()
	concerned := func(namespace, inventory string, claim *v1alpha1.HostClaim) []*v1alpha1.ClusterInstance {
		all, _ := instances.ClusterInstances(namespace).List(labels.Everything()) // listing a cache does not fail
		return slices.DeleteFunc(all, func(i *v1alpha1.ClusterInstance) bool {
			holds := claim != nil && claim.ConsumerUID == i.UID
			return !uses(i.Spec.Template.Host, inventory) || (i.Status.Run != nil && !holds && !awaitsBootstrapReset(i))
		})
	}
	users := func(namespace, inventory string) []*v1alpha1.ClusterPool {
		all, _ := pools.ClusterPools(namespace).List(labels.Everything())
		return slices.DeleteFunc(all, func(pool *v1alpha1.ClusterPool) bool { return !uses(pool.Spec.Template.Host, inventory) })
	}
	return []provider.Watch{{
		Informer: p.Hosts.InventoryInformer,
		Pools: func(inventory metav1.Object) []*v1alpha1.ClusterPool {
			return users(inventory.GetNamespace(), inventory.GetName())
		},
		Instances: func(inventory metav1.Object) []*v1alpha1.ClusterInstance {
			return concerned(inventory.GetNamespace(), inventory.GetName(), nil)
		},
		Delay: func(inventory, _ metav1.Object) time.Duration {
			return p.Hosts.Gather(inventory.GetNamespace(), inventory.GetName())
		},
	}, {
		Informer: p.Hosts.HostInformer,
		Network:  true,
		Pools: func(h metav1.Object) []*v1alpha1.ClusterPool {
			return users(h.GetNamespace(), h.(*v1alpha1.Host).Spec.InventoryRef.Name)
		},
		Instances: func(object metav1.Object) []*v1alpha1.ClusterInstance {
			h := object.(*v1alpha1.Host)
			return concerned(h.Namespace, h.Spec.InventoryRef.Name, h.Spec.Claim)
		},
		Delay: func(object, dependent metav1.Object) time.Duration {
			h := object.(*v1alpha1.Host)
			if h.Spec.Claim != nil && h.Spec.Claim.ConsumerUID == dependent.GetUID() {
				return 0
			}
			return p.Hosts.Gather(h.Namespace, h.Spec.InventoryRef.Name)
		},
	}}
}

func uses(t *v1alpha1.HostTemplate, inventory string) bool {
	return t != nil && t.InventoryRef.Name == inventory
}

// Sync fails an instance that lost a Host, reports unready control planes and releases the bootstrap host.
func (p *Provider) Sync(ctx context.Context, i *v1alpha1.ClusterInstance, m provider.Monitor) (plan.GuestPlan, error) {
	hosts, err := p.claimed(ctx, i)
	if lost, ok := errors.AsType[*kit.RefusedError](err); ok {
		return plan.GuestPlan{Step: plan.GuestGiveUp, Reason: lost.Reason, Message: lost.Message}, nil
	}
	if err == nil {
		p.reportUnready(i, hosts)
	}
	next, resetErr := p.resetBootstrapHost(ctx, i)
	if next.Step == plan.GuestRuns {
		next = plan.HostControlPlanes(i)
	}
	return next, errors.Join(err, resetErr)
}

// claimed returns the Hosts of an instance whose allocation was complete, in the order
// of plan.HostsOf. It reports a loss only after a live read.
func (p *Provider) claimed(ctx context.Context, i *v1alpha1.ClusterInstance) ([]*v1alpha1.Host, error) {
	// Which Hosts an instance holds does not depend on the inventory, which may be gone.
	inventory := &v1alpha1.HostInventory{}
	if hosts, _ := plan.HostsOf(i, inventory, p.Hosts.HeldBy(i.Namespace, i.Spec.Template.Host.InventoryRef.Name, i.UID)); hosts != nil {
		return hosts, nil
	}
	list, err := p.Hosts.Hosts(i.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list Hosts: %w", err)
	}
	var live []*v1alpha1.Host
	for n := range list.Items {
		live = append(live, &list.Items[n])
	}
	if hosts, _ := plan.HostsOf(i, inventory, live); hosts != nil {
		return hosts, nil
	}
	return nil, hostLost(i)
}

func hostLost(i *v1alpha1.ClusterInstance) error {
	return &kit.RefusedError{Reason: v1alpha1.ReasonGuestLost,
		Message: "a Host of this instance was deleted or lost its consumerRef, so the cluster is lost; see kubectl get chost -n " + i.Namespace}
}

// Teardown adds the EndpointSlice and the progress ConfigMap to the common objects.
func (*Provider) Teardown(i *v1alpha1.ClusterInstance) provider.Teardown {
	slice := provider.Child{Resource: discoveryv1.SchemeGroupVersion.WithResource("endpointslices"), Kind: "EndpointSlice", Name: i.DerivedName()}
	progress := provider.Child{Resource: provider.ConfigMaps, Kind: "ConfigMap", Name: progressName(i)}
	return provider.Teardown{Children: append(provider.CommonChildren(i), slice, progress)}
}

// Release requests the reset of the instance's Hosts and does not wait for it.
func (p *Provider) Release(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	p.Readyz.Forget(i.UID)
	return p.Hosts.Release(ctx, i.Namespace, i.UID)
}
