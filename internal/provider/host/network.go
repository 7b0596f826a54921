package host

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/internal/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

// EnsureNetwork routes to the control-plane host through a Service without a selector.
func (p *Provider) EnsureNetwork(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	hosts, err := p.claimed(ctx, i)
	if err != nil {
		return err
	}
	service := resources.Service(i)
	service.Spec.Selector = nil
	if err := p.Expose(ctx, i, service); err != nil {
		return err
	}
	inventory := p.Hosts.Inventory(i.Namespace, i.Spec.Template.Host.InventoryRef.Name)
	if inventory == nil {
		return &provider.WaitError{Reason: v1alpha1.ReasonInventoryNotFound, After: provider.RetryInterval,
			Message: fmt.Sprintf("HostInventory %s does not exist, so the API's endpoint is not maintained: create it again", i.Spec.Template.Host.InventoryRef.Name)}
	}
	address := apiAddress(inventory, hosts[0])
	if address == "" {
		return &provider.WaitError{Reason: v1alpha1.ReasonHostUnsupported,
			Message: fmt.Sprintf("Host %s reports no IPv4 address for the API server: give it one, then delete this instance", hosts[0].Name)}
	}
	return p.ensureEndpoints(ctx, i, endpointSlice(i, service.Spec.Ports[0], address))
}

// apiAddress prefers the SSH address, which the management cluster is known to reach.
func apiAddress(inventory *v1alpha1.HostInventory, h *v1alpha1.Host) string {
	if ip, err := netip.ParseAddr(h.Spec.Address); err == nil && ip.Is4() && ip.IsGlobalUnicast() && inventory.Spec.Bastion == nil {
		return h.Spec.Address
	}
	return cmp.Or(h.Status.NodeInfo, &v1alpha1.HostNodeInfo{}).InternalIP
}

func endpointSlice(i *v1alpha1.ClusterInstance, port corev1.ServicePort, address string) *discoveryv1.EndpointSlice {
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta:  i.ChildMeta(i.DerivedName()),
		AddressType: discoveryv1.AddressTypeIPv4,
		Endpoints:   []discoveryv1.Endpoint{{Addresses: []string{address}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)}}},
		Ports:       []discoveryv1.EndpointPort{{Name: &port.Name, Protocol: &port.Protocol, Port: &port.TargetPort.IntVal}},
	}
	slice.Labels[discoveryv1.LabelServiceName] = i.DerivedName()
	slice.Labels[discoveryv1.LabelManagedBy] = guestcluster.GroupName
	return slice
}

func (p *Provider) ensureEndpoints(ctx context.Context, i *v1alpha1.ClusterInstance, want *discoveryv1.EndpointSlice) error {
	client := p.Kube.DiscoveryV1().EndpointSlices(i.Namespace)
	live, err := provider.Ensure(ctx, client, i, "EndpointSlice", want.Name, provider.IfFresh(ctx, p.Client, i, want))
	if err != nil {
		return err
	}
	fixed := live.DeepCopy()
	fixed.Labels, fixed.Endpoints, fixed.Ports = labels.Merge(live.Labels, want.Labels), want.Endpoints, want.Ports
	if equality.Semantic.DeepEqual(live, fixed) {
		return nil
	}
	if _, err := client.Update(ctx, fixed, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("repair EndpointSlice %s: %w", want.Name, err)
	}
	decision.Log(ctx, i, "ChildRepaired", "updated EndpointSlice "+want.Name)
	return nil
}
