package crc

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

var routerPort = corev1.ServicePort{Name: "https", Protocol: corev1.ProtocolTCP, Port: 443, TargetPort: intstr.FromInt32(443)}

func appsName(i *v1alpha1.ClusterInstance) string { return i.DerivedName() + "-apps" }

func appsHosts(i *v1alpha1.ClusterInstance) (appsroutes.Hosts, error) {
	hosts, err := appsroutes.For(i, provider.EndpointHost(i))
	if err != nil {
		return hosts, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidTemplate, Message: "template.appsRoutes: " + err.Error()}
	}
	return hosts, nil
}

// appsService leads to the guest's router. Until the guest is open it selects no
// pod, because the bundle's OAuth server accepts a well-known password.
func appsService(i *v1alpha1.ClusterInstance, open bool) *corev1.Service {
	service := &corev1.Service{ObjectMeta: i.ChildMeta(appsName(i)), Spec: corev1.ServiceSpec{
		Selector: resources.Service(i).Spec.Selector, Ports: []corev1.ServicePort{routerPort}, PublishNotReadyAddresses: true,
	}}
	if !open {
		service.Spec.Selector[guestcluster.EndpointLabel] += "-closed"
	}
	return service
}

type appsRoute struct{ name, host, wildcardPolicy string }

func appsRoutes(i *v1alpha1.ClusterInstance, hosts appsroutes.Hosts) []appsRoute {
	if i.Spec.Template.AppsRoutes == v1alpha1.AppsRoutesAll {
		return []appsRoute{{appsName(i), "https." + hosts.Domain, "Subdomain"}}
	}
	return []appsRoute{{i.DerivedName() + "-console", hosts.Console, "None"}, {i.DerivedName() + "-oauth", hosts.OAuth, "None"}}
}

func (r appsRoute) build(i *v1alpha1.ClusterInstance) (*unstructured.Unstructured, error) {
	route, err := resources.Route(i, r.host)
	if err != nil {
		return nil, err
	}
	route.SetName(r.name)
	return route, errors.Join(
		unstructured.SetNestedField(route.Object, appsName(i), "spec", "to", "name"),
		unstructured.SetNestedField(route.Object, routerPort.Name, "spec", "port", "targetPort"),
		unstructured.SetNestedField(route.Object, r.wildcardPolicy, "spec", "wildcardPolicy"))
}

// ensureApps creates the Routes before the first run, so a refusal is reported before a VM boots.
func (p *Provider) ensureApps(ctx context.Context, i *v1alpha1.ClusterInstance, open bool) error {
	hosts, err := appsHosts(i)
	if !hosts.Enabled() {
		return err
	}
	api := p.Target(ctx, i)
	if _, err := api.EnsureService(ctx, appsService(i, open)); err != nil {
		return err
	}
	var errs []error
	for _, r := range appsRoutes(i, hosts) {
		route, err := r.build(i)
		if err != nil {
			return fmt.Errorf("build Route %s: %w", r.name, err)
		}
		if err = api.EnsureRoute(ctx, route); err == nil && i.Status.Run == nil {
			err = api.AwaitAdmission(ctx, r.name)
		}
		errs = append(errs, err)
	}
	return cmp.Or(errs...)
}

func appsChildren(i *v1alpha1.ClusterInstance) (children []provider.Child) {
	if i.Spec.Template.AppsRoutes == "" {
		return nil
	}
	for _, r := range appsRoutes(i, appsroutes.Hosts{}) {
		children = append(children, provider.Child{Resource: provider.Routes, Kind: "Route", Name: r.name})
	}
	return append(children, provider.Child{Resource: corev1.SchemeGroupVersion.WithResource("services"), Kind: "Service", Name: appsName(i)})
}
