package expose

import (
	"context"
	"fmt"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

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

// EnsureEndpoints creates or updates the EndpointSlice of a Service whose backends are Hosts.
func (t Target) EnsureEndpoints(ctx context.Context, facts plan.HostEndpointFacts) error {
	want := endpointSlice(t.Child, facts.Addresses())
	client := t.Kube.DiscoveryV1().EndpointSlices(t.Child.Namespace)
	live, err := kit.EnsureOwned(ctx, client, t.Owner, "EndpointSlice", want)
	if err != nil {
		return err
	}
	for _, endpoint := range live.Endpoints {
		facts.Listed = append(facts.Listed, endpoint.Addresses...)
	}
	want = endpointSlice(t.Child, facts.Addresses())
	fix := func(live *discoveryv1.EndpointSlice) *discoveryv1.EndpointSlice {
		fixed := live.DeepCopy()
		fixed.Labels, fixed.Endpoints, fixed.Ports = labels.Merge(live.Labels, want.Labels), want.Endpoints, want.Ports
		return fixed
	}
	write := func(fixed *discoveryv1.EndpointSlice) (*discoveryv1.EndpointSlice, error) {
		return client.Update(ctx, fixed, metav1.UpdateOptions{})
	}
	name := fmt.Sprintf("%s (%s)", want.Name, strings.Join(facts.Addresses(), ", ")) // other addresses have no backoff
	_, err = kit.Repair(ctx, t.Repairs, t.child("EndpointSlice", name), live, fix, write)
	return err
}
