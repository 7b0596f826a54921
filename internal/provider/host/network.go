package host

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/internal/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

// severalAPIServers counts the temporary one.
func severalAPIServers(t *v1alpha1.HostTemplate) bool {
	return t.Pivots() || (t.ControlPlane != nil && t.ControlPlane.Replicas != nil && *t.ControlPlane.Replicas > 1)
}

func nodesUseRoute(t *v1alpha1.HostTemplate) bool {
	return severalAPIServers(t) && t.ControlPlaneEndpoint == ""
}

// EnsureNetwork routes to the API servers through a Service without a selector.
func (p *Provider) EnsureNetwork(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	hosts, err := p.claimed(ctx, i)
	if err != nil {
		return err
	}
	service := resources.Service(i)
	service.Spec.Selector = nil
	base := p.Base
	if nodesUseRoute(i.Spec.Template.Host) {
		base.RouteSourceRanges = slices.Concat(base.RouteSourceRanges, sourceAddresses(hosts))
	}
	// A problem with the Route must not stop a failover.
	return cmp.Or(base.Expose(ctx, i, service), p.syncEndpoints(ctx, i, hosts))
}

// sourceAddresses are the known IP addresses of hosts, which template.allowedSourceRanges must not lock out.
func sourceAddresses(hosts []*v1alpha1.Host) (addresses []string) {
	for _, h := range hosts {
		for _, address := range []string{h.Spec.Address, cmp.Or(h.Status.NodeInfo, &v1alpha1.HostNodeInfo{}).InternalIP} {
			if ip, err := netip.ParseAddr(address); err == nil && ip.IsGlobalUnicast() {
				addresses = append(addresses, ip.Unmap().String())
			}
		}
	}
	return slices.Compact(addresses)
}

// endpointFacts lists the API servers, with the results of their probes if there is a choice.
func (p *Provider) endpointFacts(i *v1alpha1.ClusterInstance, hosts []*v1alpha1.Host) (plan.HostEndpointFacts, error) {
	facts := plan.HostEndpointFacts{Provisioned: i.IsProvisioned()}
	inventory := p.Hosts.Inventory(i.Namespace, i.Spec.Template.Host.InventoryRef.Name)
	if inventory == nil {
		return facts, &provider.WaitError{Reason: v1alpha1.ReasonInventoryNotFound, After: provider.RetryInterval,
			Message: fmt.Sprintf("HostInventory %s does not exist, so the API's endpoint is not maintained: create it again", i.Spec.Template.Host.InventoryRef.Name)}
	}
	var addresses []string
	for _, h := range hosts {
		role, address := h.Spec.ConsumerRef.Role, apiAddress(inventory, h)
		if role == v1alpha1.HostRoleWorker {
			break
		}
		if address == "" {
			return facts, &provider.WaitError{Reason: v1alpha1.ReasonHostUnsupported,
				Message: fmt.Sprintf("Host %s reports no IPv4 address for the API server: give it one, then delete this instance", h.Name)}
		}
		addresses = append(addresses, address)
		facts.Servers = append(facts.Servers, plan.HostAPIServer{Name: h.Name, Address: address, Bootstrap: role == v1alpha1.HostRoleBootstrap})
	}
	if len(addresses) > 1 {
		facts.Ready = p.Readyz.Results(i, addresses)
	} else {
		p.Readyz.Forget(i.UID)
	}
	return facts, nil
}

// reportUnready keeps the status until every probe has a result. EnsureNetwork reports the errors.
func (p *Provider) reportUnready(i *v1alpha1.ClusterInstance, hosts []*v1alpha1.Host) {
	if facts, err := p.endpointFacts(i, hosts); err == nil && i.Status.Host != nil && len(facts.Ready) == len(facts.Servers) {
		i.Status.Host.UnreadyControlPlanes = facts.Unready()
	}
}

// syncEndpoints writes the EndpointSlice, and only then tells the step that the bootstrap host is drained.
func (p *Provider) syncEndpoints(ctx context.Context, i *v1alpha1.ClusterInstance, hosts []*v1alpha1.Host) error {
	facts, err := p.endpointFacts(i, hosts)
	var progress report
	if err == nil && !facts.Provisioned && len(facts.Servers) > 1 {
		progress, err = p.syncProgress(ctx, i)
	}
	if err != nil {
		return err
	}
	facts.Progress = progress.Progress
	if err := p.ensureEndpoints(ctx, i, facts); err != nil || !progress.awaitsDrain || !facts.Servers[0].Bootstrap {
		return err
	}
	return p.confirmDrain(ctx, i, facts.Servers[0].Name)
}

// apiAddress prefers the SSH address, which the management cluster is known to reach.
func apiAddress(inventory *v1alpha1.HostInventory, h *v1alpha1.Host) string {
	if ip, err := netip.ParseAddr(h.Spec.Address); err == nil && ip.Is4() && ip.IsGlobalUnicast() && inventory.Spec.Bastion == nil {
		return h.Spec.Address
	}
	return cmp.Or(h.Status.NodeInfo, &v1alpha1.HostNodeInfo{}).InternalIP
}

func endpointSlice(i *v1alpha1.ClusterInstance, addresses []string) *discoveryv1.EndpointSlice {
	port := resources.Service(i).Spec.Ports[0]
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta:  i.ChildMeta(i.DerivedName()),
		AddressType: discoveryv1.AddressTypeIPv4,
		Ports:       []discoveryv1.EndpointPort{{Name: &port.Name, Protocol: &port.Protocol, Port: &port.TargetPort.IntVal}},
	}
	for _, address := range addresses {
		slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{Addresses: []string{address}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)}})
	}
	slice.Labels[discoveryv1.LabelServiceName] = i.DerivedName()
	slice.Labels[discoveryv1.LabelManagedBy] = guestcluster.GroupName
	return slice
}

func (p *Provider) ensureEndpoints(ctx context.Context, i *v1alpha1.ClusterInstance, facts plan.HostEndpointFacts) error {
	want := endpointSlice(i, facts.Addresses())
	client := p.Kube.DiscoveryV1().EndpointSlices(i.Namespace)
	live, err := provider.Ensure(ctx, client, i, "EndpointSlice", want.Name, provider.IfFresh(ctx, p.Client, i, want))
	if err != nil {
		return err
	}
	for _, endpoint := range live.Endpoints {
		facts.Listed = append(facts.Listed, endpoint.Addresses...)
	}
	want = endpointSlice(i, facts.Addresses())
	fixed := live.DeepCopy()
	fixed.Labels, fixed.Endpoints, fixed.Ports = labels.Merge(live.Labels, want.Labels), want.Endpoints, want.Ports
	if equality.Semantic.DeepEqual(live, fixed) {
		return nil
	}
	if _, err := client.Update(ctx, fixed, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("repair EndpointSlice %s: %w", want.Name, err)
	}
	decision.Log(ctx, i, "ChildRepaired", "updated EndpointSlice "+want.Name+" to "+strings.Join(facts.Addresses(), ", "))
	return nil
}
