package provider

import (
	"context"
	"fmt"
	"net/url"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"

	"opdev.io/guestcluster/internal/controller/decision"
	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

// Expose creates or repairs a Service and, with exposure Route, the Route to it.
func (b *Base) Expose(ctx context.Context, i *v1alpha1.ClusterInstance, service *corev1.Service) error {
	if i.Status.Exposure.IsService() {
		return b.exposeService(ctx, i, service.Spec.Selector)
	}
	if err := b.EnsureService(ctx, i, service); err != nil {
		return err
	}
	route, err := resources.Route(i, EndpointHost(i))
	if err != nil {
		return fmt.Errorf("build Route: %w", err)
	}
	return b.EnsureRoute(ctx, i, route)
}

// EnsureService creates or repairs a Service.
func (b *Base) EnsureService(ctx context.Context, i *v1alpha1.ClusterInstance, want *corev1.Service) error {
	return b.ensureService(ctx, b.Owner(ctx, i), want)
}

func (b *Base) ensureService(ctx context.Context, o kit.Owner, want *corev1.Service) error {
	services := b.Kube.CoreV1().Services(o.Object.GetNamespace())
	live, err := kit.EnsureOwned(ctx, services, o, "Service", want)
	if err != nil {
		return err
	}
	if fixed := resources.RepairService(live, want); fixed != nil {
		if _, err := services.Update(ctx, fixed, metav1.UpdateOptions{}); err != nil {
			return fmt.Errorf("repair Service %s: %w", want.Name, err)
		}
		decision.Log(ctx, o.Object, "ChildRepaired", "updated Service "+want.Name)
	}
	return nil
}

// plain gives a dynamic client the methods of a typed one.
type plain struct{ dynamic.ResourceInterface }

func (p plain) Get(ctx context.Context, name string, o metav1.GetOptions) (*unstructured.Unstructured, error) {
	return p.ResourceInterface.Get(ctx, name, o)
}

func (p plain) Create(ctx context.Context, object *unstructured.Unstructured, o metav1.CreateOptions) (*unstructured.Unstructured, error) {
	return p.ResourceInterface.Create(ctx, object, o)
}

var errRouteAPIMissing = &kit.WaitError{Reason: v1alpha1.ReasonRouteAPIMissing, After: kit.RetryInterval, Message: "the management cluster does not serve " +
	Routes.GroupVersion().String() + ": install OpenShift's Route CRD and a router"}

// EnsureRoute creates or repairs a Route, and reports one that the routers refuse.
func (b *Base) EnsureRoute(ctx context.Context, i *v1alpha1.ClusterInstance, want *unstructured.Unstructured) error {
	metadata, err := b.routeMetadata(i)
	if err != nil {
		return err
	}
	return b.ensureRoute(ctx, b.Owner(ctx, i), want, metadata)
}

func (b *Base) ensureRoute(ctx context.Context, o kit.Owner, want *unstructured.Unstructured, metadata routeMetadata) error {
	metadata.apply(want)
	c := plain{b.Dynamic.Resource(Routes).Namespace(want.GetNamespace())}
	live, err := kit.EnsureOwned(ctx, c, o, "Route", want)
	switch {
	case catalog.NotServed(err):
		return errRouteAPIMissing
	case err != nil:
		return err
	case resources.RouteDiffers(live, want):
		return recreateRoute(ctx, o.Object, c, live, want)
	case metadata.apply(live):
		if _, err := c.Update(ctx, live, metav1.UpdateOptions{}); err != nil {
			return fmt.Errorf("update Route %s: %w", want.GetName(), err)
		}
		decision.Log(ctx, o.Object, "ChildRepaired", "updated Route "+want.GetName())
	}
	return checkAdmitted(live)
}

// DeleteRoute deletes the Route that Expose creates. It reports what would prevent its creation later.
func (b *Base) DeleteRoute(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	c, name := b.Dynamic.Resource(Routes).Namespace(i.Namespace), i.DerivedName()
	live, err := c.Get(ctx, name, metav1.GetOptions{})
	switch {
	case catalog.NotServed(err):
		return errRouteAPIMissing
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("read Route %s: %w", name, err)
	case !resources.Owns(i, live):
		return kit.Foreign("Route", i.Namespace, name)
	}
	if err := kit.CheckFresh(ctx, b.Client, i); err != nil {
		return err
	}
	if err := c.Delete(ctx, name, claim.OnlyThis(live.GetUID())); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete Route %s: %w", name, err)
	}
	decision.Deleted(ctx, i, "Route", name)
	return nil
}

func recreateRoute(ctx context.Context, i metav1.Object, c plain, live, want *unstructured.Unstructured) error {
	// A Route's host cannot be changed without a right of its own: make it anew.
	if err := c.Delete(ctx, want.GetName(), claim.OnlyThis(live.GetUID())); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete changed Route %s: %w", want.GetName(), err)
	}
	if _, err := c.Create(ctx, want, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create Route %s: %w", want.GetName(), err)
	}
	decision.Log(ctx, i, "ChildRepaired", "recreated Route "+want.GetName())
	return nil
}

// EndpointHost is the hostname in the certificate of the instance's API.
func EndpointHost(i *v1alpha1.ClusterInstance) string {
	u, err := url.Parse(i.ProvisioningEndpoint())
	if err != nil {
		return ""
	}
	return u.Hostname()
}
