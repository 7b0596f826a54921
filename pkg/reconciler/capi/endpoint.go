package capi

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// publishEndpoint gives an SSHCluster its endpoint, or maintains the one that it has.
func (r *clusterAPI) publishEndpoint(ctx context.Context, c *infrav1.SSHCluster, cluster *clusterapi.Cluster) (err error) {
	if !c.Status.Initialization.Provisioned { // a namespace that opts out keeps its running clusters
		if err := r.Authorize(ctx, c.Namespace, ""); err != nil {
			return err
		}
	}
	if given := cluster.Spec.ControlPlaneEndpoint; c.Spec.ControlPlaneEndpoint == nil && given.Host != "" {
		c.Spec.ControlPlaneEndpoint = &given
	}
	if waiting := plan.AwaitedEndpoint(c, cluster); waiting != "" {
		return kit.Waitf(v1alpha1.ReasonEndpointPending, "%s", waiting)
	}
	exposure := plan.ClusterExposure(c)
	if c.Spec.ControlPlaneEndpoint == nil && exposure.Type == v1alpha1.ExposureRoute {
		if _, err := r.network.CheckRoutes(ctx); err != nil {
			return withoutRoute(err)
		}
	}
	inventory := r.clusterInventory(c) // read once: the one that is checked must be the one that annotates
	api := r.target(ctx, c, inventory, exposure)
	if !c.Status.Initialization.Provisioned {
		if err := api.Prune(ctx); err != nil {
			return err
		}
	}
	if c.Spec.ControlPlaneEndpoint == nil {
		err = r.assignEndpoint(ctx, c, inventory, api)
	} else {
		err = r.maintainEndpoint(ctx, c, api)
	}
	if err == nil {
		c.Status.Exposure = exposure.Type
	}
	return err
}

// assignEndpoint writes an endpoint only once it is served, because the field is immutable.
func (r *clusterAPI) assignEndpoint(ctx context.Context, c *infrav1.SSHCluster, inventory *v1alpha1.HostInventory, api expose.Target) (err error) {
	if err := invalidExposure(c, api); err != nil {
		return err
	}
	if api.Endpoint, err = reserveEndpoint(ctx, c, inventory, api); err == nil {
		err = r.maintainEndpoint(ctx, c, api)
	}
	if api.Type == v1alpha1.ExposureRoute {
		err = withoutRoute(err)
	}
	if err != nil {
		return err
	}
	host, port, splitErr := net.SplitHostPort(strings.TrimPrefix(api.Endpoint, "https://"))
	number, err := strconv.ParseUint(port, 10, 16)
	if err := errors.Join(splitErr, err); err != nil {
		return err
	}
	c.Spec.ControlPlaneEndpoint = &infrav1.APIEndpoint{Host: host, Port: int32(number)}
	if api.Type == v1alpha1.ExposureRoute {
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, infrav1.RouteAnnotation, "true")
	} else {
		delete(c.Annotations, infrav1.RouteAnnotation) // a copy of another SSHCluster may have it
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, infrav1.ServiceAnnotation, string(api.Type))
	}
	return nil
}

// reserveEndpoint returns the URL, with its port, at which the API will be served.
func reserveEndpoint(ctx context.Context, c *infrav1.SSHCluster, inventory *v1alpha1.HostInventory, api expose.Target) (string, error) {
	switch api.Type {
	case v1alpha1.ExposureExternal:
		return "", kit.Waitf(v1alpha1.ReasonEndpointPending, "spec.exposure.type is External: set spec.controlPlaneEndpoint of this SSHCluster or of its Cluster")
	case v1alpha1.ExposureRoute:
		domain, err := api.Domain(ctx)
		return "https://" + v1alpha1.Hostname(c, domain) + ":443", err
	}
	if ref := c.Spec.InventoryRef; api.Type == v1alpha1.ExposureLoadBalancer && ref != nil {
		// Without the inventory's annotations, a load balancer that should be internal would be public.
		switch {
		case inventory == nil:
			return "", kit.Waitf(v1alpha1.ReasonInventoryNotFound, "HostInventory %s does not exist, and the load balancer needs its annotations: create it, or correct spec.inventoryRef", ref.Name)
		case plan.InventoryTemplate(inventory) != inventory.Spec.Template:
			return "", kit.Waitf(v1alpha1.ReasonInvalidTemplate, "spec.template of HostInventory %s is invalid, and the load balancer needs its annotations: see the inventory's conditions", ref.Name)
		}
	}
	return api.Reserve(ctx)
}

// maintainEndpoint creates or repairs the children. A problem with the spec or with one child must not stop a failover.
func (r *clusterAPI) maintainEndpoint(ctx context.Context, c *infrav1.SSHCluster, api expose.Target) error {
	invalid := invalidExposure(c, api)
	if api.Type == v1alpha1.ExposureExternal {
		return invalid
	}
	facts := plan.MachineEndpoints(r.controlPlanes(c.Namespace, clusterapi.Owner(c, "Cluster").Name))
	facts.Ready = r.readyz.Servers(c, facts.Servers)
	if invalid != nil {
		return cmp.Or(api.EnsureEndpoints(ctx, facts), invalid)
	}
	return cmp.Or(api.EnsureAPIService(ctx), api.EnsureEndpoints(ctx, facts), api.EnsureAPIRoute(ctx))
}

func invalidExposure(c *infrav1.SSHCluster, api expose.Target) error {
	if problem := plan.ClusterExposureProblem(&c.Spec, api.Type); problem != "" {
		return kit.Waitf(infrav1.ReasonInvalidExposure, "%s", problem)
	}
	return nil
}

// withoutRoute adds the alternatives to an error about a Route.
func withoutRoute(err error) error {
	if waiting, ok := errors.AsType[*kit.WaitError](err); ok {
		return kit.Waitf(waiting.Reason, "%s; or set spec.exposure.type to NodePort or LoadBalancer, "+
			"or spec.controlPlaneEndpoint to your own load balancer or virtual IP", waiting.Message)
	}
	return err
}

// clusterInventory returns the cached inventory of an SSHCluster, or nil.
func (r *clusterAPI) clusterInventory(c *infrav1.SSHCluster) *v1alpha1.HostInventory {
	if c.Spec.InventoryRef == nil {
		return nil
	}
	return r.Hosts.Inventory(c.Namespace, c.Spec.InventoryRef.Name)
}

// target describes the API of an SSHCluster.
func (r *clusterAPI) target(ctx context.Context, c *infrav1.SSHCluster, inventory *v1alpha1.HostInventory, exposure v1alpha1.Exposure) expose.Target {
	cluster := clusterapi.Owner(c, "Cluster").Name
	api := expose.Target{
		Client: r.network, Exposure: exposure, SourceRanges: c.Spec.AllowedSourceRanges, Hosts: true, Field: "spec", Alternatives: "NodePort",
		Owner: kit.Owner{Object: c, Fresh: func() error { return kit.Unchanged(ctx, r.CAPI.API.Clusters(c.Namespace), c) }},
		Child: metav1.ObjectMeta{
			Namespace: c.Namespace, Name: v1alpha1.DerivedName(c), OwnerReferences: []metav1.OwnerReference{infrastructureOwner(infrav1.ClusterKind, c)},
			Labels: map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy, clusterapi.ClusterNameLabel: cluster},
		},
		CheckNode: true, // nothing probes the endpoint
		Lost: func(message string) error {
			return &kit.WaitError{Reason: v1alpha1.ReasonEndpointLost, After: repairInterval, Message: message + "; restore the endpoint, or recreate the Cluster"}
		},
	}
	api.Settings = api.Current()
	if e := c.Spec.ControlPlaneEndpoint; e != nil {
		api.Endpoint = "https://" + net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
	}
	if inventory != nil {
		api.Child = plan.InventoryTemplate(inventory).Meta(api.Child)
	}
	var hosts []*v1alpha1.Host
	for _, m := range r.CAPI.MachinesOf(c.Namespace, cluster) {
		if h := r.machineHost(m); h != nil {
			hosts = append(hosts, h)
		}
	}
	slices.SortFunc(hosts, func(a, b *v1alpha1.Host) int { return cmp.Compare(a.Name, b.Name) })
	api.AllowHosts(hosts)
	return api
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
