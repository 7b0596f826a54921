package expose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

const (
	// httpsPort is where Pipelines expect param api-host to answer.
	httpsPort = 443
	// directPort is the name of port 6443, for Pipelines that use param service.
	directPort = "direct"
	// loadBalancerGrace is how long a load balancer may be pending before its pool reports it.
	loadBalancerGrace = 3 * time.Minute
)

// Reserve creates a NodePort or LoadBalancer Service without backends, and returns its URL.
func (t Target) Reserve(ctx context.Context) (string, error) {
	t.Selector = nil
	live, err := t.ensureAPIService(ctx)
	if err != nil {
		return "", err
	}
	if live.DeletionTimestamp != nil { // its address is about to be released
		return "", kit.Waitf(v1alpha1.ReasonEndpointPending, "waiting for the deletion of Service %s, to recreate it", live.Name)
	}
	endpoints, err := t.endpoints(ctx, live, t.Nodes.List)
	if err != nil {
		return "", err
	}
	return endpoints[0], nil
}

// EnsureAPIService creates or repairs the API's Service, and checks that it still serves the Endpoint.
func (t Target) EnsureAPIService(ctx context.Context) error {
	live, err := t.ensureAPIService(ctx)
	if apierrors.IsInvalid(err) && strings.Contains(err.Error(), "port is already allocated") {
		return t.Lost(fmt.Sprintf("endpoint %s is lost: another Service has taken its node port", t.Endpoint))
	}
	if check := t.Type == v1alpha1.ExposureLoadBalancer || (t.Type == v1alpha1.ExposureNodePort && t.CheckNode); err != nil || !check {
		return err
	}
	err = t.checkEndpoint(ctx, live, t.Nodes.List)
	_, destroys := errors.AsType[*kit.RefusedError](err)
	if destroys { // The cache of nodes may be stale.
		return t.checkEndpoint(ctx, live, t.Nodes.Live)
	}
	return err
}

type nodeLister func(context.Context) ([]corev1.Node, error)

func (t Target) checkEndpoint(ctx context.Context, live *corev1.Service, listNodes nodeLister) error {
	endpoints, err := t.endpoints(ctx, live, listNodes)
	if err != nil || slices.Contains(endpoints, t.Endpoint) {
		return err
	}
	return t.Lost(fmt.Sprintf("endpoint %s is lost: Service %s is now at %s", t.Endpoint, live.Name, endpoints[0]))
}

func (t Target) ensureAPIService(ctx context.Context) (*corev1.Service, error) {
	service := resources.APIService(t.Child)
	spec := &service.Spec
	if !t.Hosts {
		spec.Selector, spec.PublishNotReadyAddresses = t.Selector, t.IgnoreReadiness
	}
	if !t.Type.IsService() {
		return t.EnsureService(ctx, service)
	}
	spec.Type = corev1.ServiceType(t.Type)
	if t.Hosts {
		spec.IPFamilies = []corev1.IPFamily{corev1.IPv4Protocol} // that of its EndpointSlice
	} else if t.OwnPipeline || spec.Type != corev1.ServiceTypeLoadBalancer {
		// The load balancer of k3s would open this port on every node, where it is that of the management API.
		spec.Ports = append(spec.Ports, newDirectPort())
	}
	spec.Ports[0].Port = httpsPort
	if endpoint, err := url.Parse(t.Endpoint); err == nil && spec.Type == corev1.ServiceTypeNodePort {
		port, _ := strconv.ParseUint(endpoint.Port(), 10, 16) // zero until one is allocated
		spec.Ports[0].NodePort = int32(port)
	}
	ranges, err := t.allowed()
	if err != nil {
		return nil, err
	}
	if markRestricted(service, ranges); len(ranges) > 0 {
		// Node ports would bypass the ranges.
		spec.LoadBalancerSourceRanges, spec.AllocateLoadBalancerNodePorts = ranges, new(false)
	}
	return t.EnsureService(ctx, service)
}

func newDirectPort() corev1.ServicePort {
	port := resources.APIService(metav1.ObjectMeta{}).Spec.Ports[0]
	port.Name = directPort
	return port
}

// withDirectPortOf returns the wanted Service with the port direct only if the live one has it.
// Clients may depend on that port, and an administrator may have removed it to free the management API's port.
func withDirectPortOf(live, want *corev1.Service) *corev1.Service {
	isDirect := func(port corev1.ServicePort) bool { return port.Name == directPort }
	want = want.DeepCopy()
	want.Spec.Ports = slices.DeleteFunc(want.Spec.Ports, isDirect)
	if slices.ContainsFunc(live.Spec.Ports, isDirect) {
		want.Spec.Ports = append(want.Spec.Ports, newDirectPort())
	}
	return want
}

// EnsureService creates or repairs a Service.
func (t Target) EnsureService(ctx context.Context, want *corev1.Service) (*corev1.Service, error) {
	services := t.Kube.CoreV1().Services(want.Namespace)
	live, err := kit.EnsureOwned(ctx, services, t.Owner, "Service", want)
	if err != nil {
		return nil, err
	}
	fix := func(live *corev1.Service) *corev1.Service {
		fixed, ranges := live.DeepCopy(), want.Spec.LoadBalancerSourceRanges
		wasRestricted := markRestricted(fixed, ranges)
		if wasRestricted && len(ranges) == 0 {
			fixed.Spec.LoadBalancerSourceRanges, fixed.Spec.AllocateLoadBalancerNodePorts = nil, nil
		}
		fixed.Spec.PublishNotReadyAddresses = fixed.Spec.PublishNotReadyAddresses || want.Spec.PublishNotReadyAddresses
		wanted := want
		if want.Spec.Type == corev1.ServiceTypeLoadBalancer && !t.Hosts {
			wanted = withDirectPortOf(live, want)
		}
		return cmp.Or(resources.RepairService(fixed, wanted), fixed)
	}
	return kit.Repair(ctx, t.Repairs, t.child("Service", want.Name), live, fix, func(fixed *corev1.Service) (*corev1.Service, error) {
		err := t.Owner.Fresh()
		if err != nil {
			return nil, err
		}
		return services.Update(ctx, fixed, metav1.UpdateOptions{})
	})
}

// endpoints returns the URLs of a NodePort or LoadBalancer Service, or a WaitError if it has none.
func (t Target) endpoints(ctx context.Context, service *corev1.Service, listNodes nodeLister) (endpoints []string, err error) {
	var nodes []corev1.Node
	if t.Type == v1alpha1.ExposureNodePort && t.Address == "" {
		if nodes, err = listNodes(ctx); err != nil {
			return nil, fmt.Errorf("list nodes, because %s.exposure.address is not set: %w", t.Field, err)
		}
	}
	if t.Endpoint == "" {
		nodes = plan.EndpointNodes(nodes)
	}
	if endpoints = plan.ServiceEndpoints(&t.Exposure, service, nodes); len(endpoints) > 0 {
		return endpoints, nil
	}
	if t.Type == v1alpha1.ExposureNodePort {
		return nil, &kit.WaitError{Reason: v1alpha1.ReasonEndpointPending, Denied: true, After: kit.RetryInterval,
			Message: fmt.Sprintf("no Ready, schedulable node has an address for Service %s: set %s.exposure.address", service.Name, t.Field)}
	}
	return nil, &kit.WaitError{Reason: v1alpha1.ReasonEndpointPending, Denied: t.Clock.Since(service.CreationTimestamp.Time) > loadBalancerGrace, After: kit.RetryInterval,
		Message: fmt.Sprintf("the load balancer has no address yet: see kubectl describe service -n %s %s; "+
			"if this cluster has no load balancers, set %s.exposure.type to %s", service.Namespace, service.Name, t.Field, t.Alternatives)}
}
