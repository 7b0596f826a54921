package provider

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/controller/decision"
	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

// ExposeHosts routes a hostname to API servers on hosts. Service, Route and EndpointSlice get the metadata child.
func (b *Base) ExposeHosts(ctx context.Context, o kit.Owner, child metav1.ObjectMeta, host string, facts plan.HostEndpointFacts) error {
	route, err := resources.APIRoute(child, host)
	if err != nil {
		return fmt.Errorf("build Route: %w", err)
	}
	// A problem with one of them must not stop a failover.
	return cmp.Or(b.ensureService(ctx, o, resources.APIService(child)), b.EnsureEndpoints(ctx, o, child, facts),
		b.ensureRoute(ctx, o, route, routeMetadata{labels: b.RouteLabels}))
}

// ProbeServers returns the results of /readyz by address, if there are servers to choose from.
func (b *Base) ProbeServers(owner metav1.Object, servers []plan.HostAPIServer) map[string]bool {
	if len(servers) < 2 {
		b.Readyz.Forget(owner.GetUID())
		return nil
	}
	var addresses []string
	for _, s := range servers {
		addresses = append(addresses, s.Address)
	}
	return b.Readyz.Results(owner, addresses)
}

func endpointSlice(child metav1.ObjectMeta, addresses []string) *discoveryv1.EndpointSlice {
	port := resources.APIService(child).Spec.Ports[0]
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta:  *child.DeepCopy(),
		AddressType: discoveryv1.AddressTypeIPv4,
		Ports:       []discoveryv1.EndpointPort{{Name: &port.Name, Protocol: &port.Protocol, Port: &port.TargetPort.IntVal}},
	}
	for _, address := range addresses {
		slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{Addresses: []string{address}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)}})
	}
	slice.Labels[discoveryv1.LabelServiceName] = child.Name
	slice.Labels[discoveryv1.LabelManagedBy] = guestcluster.GroupName
	return slice
}

// EnsureEndpoints creates or updates the EndpointSlice of the Service that has the metadata child.
func (b *Base) EnsureEndpoints(ctx context.Context, o kit.Owner, child metav1.ObjectMeta, facts plan.HostEndpointFacts) error {
	want := endpointSlice(child, facts.Addresses())
	client := b.Kube.DiscoveryV1().EndpointSlices(child.Namespace)
	live, err := kit.EnsureOwned(ctx, client, o, "EndpointSlice", want)
	if err != nil {
		return err
	}
	for _, endpoint := range live.Endpoints {
		facts.Listed = append(facts.Listed, endpoint.Addresses...)
	}
	want = endpointSlice(child, facts.Addresses())
	fixed := live.DeepCopy()
	fixed.Labels, fixed.Endpoints, fixed.Ports = labels.Merge(live.Labels, want.Labels), want.Endpoints, want.Ports
	if equality.Semantic.DeepEqual(live, fixed) {
		return nil
	}
	if _, err := client.Update(ctx, fixed, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("repair EndpointSlice %s: %w", want.Name, err)
	}
	decision.Log(ctx, o.Object, "ChildRepaired", "updated EndpointSlice "+want.Name+" to "+strings.Join(facts.Addresses(), ", "))
	return nil
}
