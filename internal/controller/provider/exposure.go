package provider

import (
	"context"
	"fmt"
	"net"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// Exposure holds the controller's settings that apply to the APIs of instances and SSHClusters alike.
type Exposure struct {
	IngressDomain string
	RouteLabels   map[string]string
	// Dial replaces the default dialer if it is set.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

type exposureKey struct{}

// WithExposure adds the settings to a context.
func WithExposure(ctx context.Context, e Exposure) context.Context {
	return context.WithValue(ctx, exposureKey{}, e)
}

// ExposureFrom returns the settings of a context, or the defaults.
func ExposureFrom(ctx context.Context) Exposure {
	e, _ := ctx.Value(exposureKey{}).(Exposure)
	return e
}

var ingressGVR = schema.GroupVersionResource{Group: "config.openshift.io", Version: "v1", Resource: "ingresses"}

// IngressDomain returns the domain of Routes: the override, or else that of the cluster.
func IngressDomain(ctx context.Context, client dynamic.Interface, override string) (string, error) {
	if override != "" {
		return override, nil
	}
	config, err := client.Resource(ingressGVR).Get(ctx, "cluster", metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return "", fmt.Errorf("read ingress configuration: %w", err)
	}
	if err == nil {
		if domain, _, _ := unstructured.NestedString(config.Object, "spec", "domain"); domain != "" {
			return domain, nil
		}
	}
	return "", &kit.WaitError{Reason: v1alpha1.ReasonIngressDomainMissing, After: kit.RetryInterval,
		Message: "ingresses.config.openshift.io/cluster has no spec.domain: set it, or start the controller with --ingress-domain"}
}

// ExposureWithoutRoutes returns the exposure of a new instance when discovery finds no Route API.
func ExposureWithoutRoutes(ctx context.Context, client dynamic.Interface, i *v1alpha1.ClusterInstance) (v1alpha1.ExposureType, error) {
	// OpenShift's ingress configuration is a CRD, so it outlasts an outage of the aggregated Route API.
	_, err := client.Resource(ingressGVR).Get(ctx, "cluster", metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return "", fmt.Errorf("read ingress configuration: %w", err)
	}
	exposure := plan.Exposure(i.Spec.Type, &i.Spec.Template, err == nil)
	if exposure == v1alpha1.ExposureRoute {
		return "", routeRequired(i)
	}
	if conflict := plan.ExposureConflict(exposure, &i.Spec.Template); conflict != "" {
		return "", &kit.WaitError{Reason: v1alpha1.ReasonInvalidTemplate, Denied: true, Message: conflict}
	}
	return exposure, nil
}

// routeRequired adds the template change that would avoid the Route, if there is one.
func routeRequired(i *v1alpha1.ClusterInstance) error {
	wait := *errRouteAPIMissing
	switch {
	case i.Spec.Template.AppsRoutes != "":
		wait.Message += ", or remove template.appsRoutes"
	case !topology.Of(i.Spec.Type).RoutesInAllNamespaces:
		wait.Message += ", or choose another template.exposure.type"
	}
	return &wait
}
