package capi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/controller/expose"
	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
)

// repairInterval is how often the Service, Route and EndpointSlice of an SSHCluster are read. They are not watched.
const repairInterval = 30 * time.Second

func (r *clusterAPI) reconcileCluster(ctx context.Context, namespace, name string) (time.Duration, error) {
	read := r.CAPI.SSHClusters.Cached(namespace, name)
	if read == nil {
		return 0, nil
	}
	c := read.DeepCopy()
	after, err := r.advanceCluster(ctx, c)
	if blocked := kit.Classify(err, read.Status.Conditions); blocked != nil {
		c.MarkReady(blocked.Reason, blocked.Message)
		after = kit.RetryInterval
	} else if err != nil {
		return 0, err
	}
	c, retry, err := saveOrReport(ctx, r.CAPI.API.SaveCluster, read, c, read.Status.Conditions)
	if err != nil {
		return 0, err
	}
	recordTransition(ctx, read, read.Status.Conditions, c.Status.Conditions)
	return cmp.Or(retry, after), nil
}

func (r *clusterAPI) advanceCluster(ctx context.Context, c *infrav1.SSHCluster) (time.Duration, error) {
	deleting := c.DeletionTimestamp != nil
	if metav1.HasAnnotation(c.ObjectMeta, clusterapi.ManagedByAnnotation) || (deleting && r.Terminating(c.Namespace)) {
		r.finalizeCluster(c)
		return 0, nil
	}
	cluster, err := r.CAPI.Clusters.Find(ctx, c.Namespace, clusterapi.Owner(c, "Cluster").Name)
	if err != nil {
		return 0, err
	}
	paused := clusterapi.Paused(c.ObjectMeta, cluster)
	c.MarkPaused(paused)
	switch {
	case paused:
		c.MarkReady(v1alpha1.ReasonPaused, "the endpoint is not maintained while the Cluster or this SSHCluster is paused")
		return 0, nil
	case deleting:
		return 0, r.awaitMachines(ctx, c)
	case cluster == nil:
		c.MarkReady(infrav1.ReasonWaitingForOwner, "no Cluster owns this SSHCluster: check that Cluster API 1.11 or later is running, and the Cluster's spec.infrastructureRef")
		return 0, nil
	case !slices.Contains(c.Finalizers, infrav1.ClusterFinalizer):
		c.Finalizers = append(c.Finalizers, infrav1.ClusterFinalizer)
		return 0, nil
	case !r.CAPI.SSHMachines.Informer.HasSynced():
		return time.Second, nil // an empty cache would empty the EndpointSlice
	}
	c.Status.FailureDomains = c.Spec.FailureDomains
	if err := r.publishEndpoint(ctx, c, cluster); err != nil {
		return 0, err
	}
	c.Status.Initialization.Provisioned = true
	c.MarkReady(v1alpha1.ReasonProvisioned, "")
	return repairInterval, nil
}

// publishEndpoint writes the address of a Route only once that exists, because the field is immutable.
func (r *clusterAPI) publishEndpoint(ctx context.Context, c *infrav1.SSHCluster, cluster *clusterapi.Cluster) error {
	if !c.Status.Initialization.Provisioned { // a namespace that opts out keeps its running clusters
		if err := r.Authorize(ctx, c.Namespace, ""); err != nil {
			return err
		}
	}
	if given := cluster.Spec.ControlPlaneEndpoint; c.Spec.ControlPlaneEndpoint == nil && given.Host != "" {
		c.Spec.ControlPlaneEndpoint = &given
	}
	if c.Spec.ControlPlaneEndpoint != nil {
		return r.repairRoute(ctx, c)
	}
	domain, err := r.network.Domain(ctx)
	host := v1alpha1.Hostname(c, domain)
	if err == nil {
		err = r.route(ctx, c, host)
	}
	if waiting, ok := errors.AsType[*kit.WaitError](err); ok {
		return kit.Waitf(waiting.Reason, "%s; or set spec.controlPlaneEndpoint to your own load balancer or virtual IP", waiting.Message)
	}
	if err == nil {
		c.Spec.ControlPlaneEndpoint = &infrav1.APIEndpoint{Host: host, Port: 443}
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, infrav1.RouteAnnotation, "true")
	}
	return err
}

func (r *clusterAPI) repairRoute(ctx context.Context, c *infrav1.SSHCluster) error {
	if c.Spec.ControlPlaneEndpoint == nil || !metav1.HasAnnotation(c.ObjectMeta, infrav1.RouteAnnotation) {
		return nil
	}
	return r.route(ctx, c, c.Spec.ControlPlaneEndpoint.Host)
}

func (r *clusterAPI) route(ctx context.Context, c *infrav1.SSHCluster, host string) error {
	cluster := clusterapi.Owner(c, "Cluster").Name
	child := metav1.ObjectMeta{
		Namespace: c.Namespace, Name: v1alpha1.DerivedName(c), OwnerReferences: []metav1.OwnerReference{infrastructureOwner(infrav1.ClusterKind, c)},
		Labels: map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy, clusterapi.ClusterNameLabel: cluster},
	}
	if ref := c.Spec.InventoryRef; ref != nil {
		if inventory := r.Hosts.Inventory(c.Namespace, ref.Name); inventory != nil {
			child = plan.InventoryTemplate(inventory).Meta(child)
		}
	}
	facts := plan.MachineEndpoints(r.controlPlanes(c.Namespace, cluster))
	facts.Ready = r.readyz.Servers(c, facts.Servers)
	owner := kit.Owner{Object: c, Fresh: func() error { return kit.Unchanged(ctx, r.CAPI.API.Clusters(c.Namespace), c) }}
	api := expose.Target{Client: r.network, Owner: owner, Child: child, Endpoint: "https://" + host, Hosts: true}
	// A problem with one of them must not stop a failover.
	return cmp.Or(api.EnsureAPIService(ctx), api.EnsureEndpoints(ctx, facts), api.EnsureAPIRoute(ctx))
}

func (r *clusterAPI) controlPlanes(namespace, cluster string) (found []plan.ControlPlaneMachine) {
	for _, m := range r.CAPI.MachinesOf(namespace, cluster) {
		h := r.machineHost(m)
		if h == nil || h.Spec.ConsumerRef.Role != v1alpha1.HostRoleControlPlane {
			continue
		}
		inventory := cmp.Or(r.Hosts.Inventory(namespace, h.Spec.InventoryRef.Name), &v1alpha1.HostInventory{})
		owner := r.CAPI.Machines.Cached(namespace, clusterapi.Owner(m, "Machine").Name)
		if address := plan.HostAPIAddress(inventory, h); address != "" {
			found = append(found, plan.ControlPlaneMachine{Machine: m, Address: address, Leaving: m.DeletionTimestamp != nil || (owner != nil && owner.DeletionTimestamp != nil)})
		}
	}
	return found
}

// awaitMachines keeps the endpoint, through which nodes are drained, until a live list shows no machine.
func (r *clusterAPI) awaitMachines(ctx context.Context, c *infrav1.SSHCluster) error {
	cluster := cmp.Or(clusterapi.Owner(c, "Cluster").Name, c.Labels[clusterapi.ClusterNameLabel])
	list, err := r.CAPI.API.Machines(c.Namespace).List(ctx, metav1.ListOptions{LabelSelector: clusterapi.ClusterNameLabel + "=" + cluster})
	if err != nil && !catalog.NotServed(err) {
		return fmt.Errorf("list SSHMachines: %w", err)
	}
	if len(list.Items) == 0 {
		r.finalizeCluster(c)
		return nil
	}
	if r.CAPI.SSHMachines.Informer.HasSynced() {
		err = r.repairRoute(ctx, c)
	}
	return cmp.Or[error](err, kit.Waitf(infrav1.ReasonWaitingForMachines, "waiting for the deletion of the SSHMachines of Cluster %s: %d left, such as %s", cluster, len(list.Items), list.Items[0].Name))
}

// finalizeCluster leaves the children to the garbage collector.
func (r *clusterAPI) finalizeCluster(c *infrav1.SSHCluster) {
	r.readyz.Forget(c.UID)
	c.Finalizers = kit.Without(c.Finalizers, infrav1.ClusterFinalizer)
}
