package provider

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/decision"
	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

const (
	// httpsPort is where Pipelines expect param api-host to answer.
	httpsPort = 443
	// loadBalancerGrace is how long a load balancer may be pending before its pool reports it.
	loadBalancerGrace = 3 * time.Minute
	lostInterval      = 30 * time.Second
)

// ReserveEndpoint creates a NodePort or LoadBalancer Service without backends, and returns its URL.
func (b *Base) ReserveEndpoint(ctx context.Context, i *v1alpha1.ClusterInstance) (string, error) {
	want, err := b.exposedService(i, nil)
	if err != nil {
		return "", err
	}
	live, err := kit.EnsureOwned(ctx, b.Kube.CoreV1().Services(i.Namespace), b.Owner(ctx, i), "Service", want)
	if err != nil {
		return "", err
	}
	nodes, err := b.nodes(ctx, i)
	if err != nil {
		return "", err
	}
	if endpoints := plan.ServiceEndpoints(i.Spec.Template.Exposure, live, plan.EndpointNodes(nodes)); len(endpoints) > 0 {
		return endpoints[0], nil
	}
	return "", b.endpointPending(i, live)
}

// exposedService builds the Service of an instance that has no Route.
func (b *Base) exposedService(i *v1alpha1.ClusterInstance, selector map[string]string) (*corev1.Service, error) {
	service := resources.APIService(i.ChildMeta(i.DerivedName()))
	spec := &service.Spec
	spec.Type, spec.Selector = corev1.ServiceType(i.Status.Exposure), selector
	if i.Spec.Template.Host != nil {
		spec.IPFamilies = []corev1.IPFamily{corev1.IPv4Protocol} // that of its EndpointSlice
	} else {
		spec.Ports = append(spec.Ports, spec.Ports[0]) // for Pipelines that use param service
		spec.Ports[1].Name = "direct"
	}
	spec.Ports[0].Port = httpsPort
	if endpoint, err := url.Parse(i.Status.APIEndpoint); err == nil && spec.Type == corev1.ServiceTypeNodePort {
		port, _ := strconv.ParseUint(endpoint.Port(), 10, 16) // zero until one is allocated
		spec.Ports[0].NodePort = int32(port)
	}
	ranges, err := b.sourceRanges(i)
	if len(ranges) > 0 {
		// Node ports would bypass the ranges.
		spec.LoadBalancerSourceRanges, spec.AllocateLoadBalancerNodePorts = ranges, new(false)
	}
	return service, err
}

// exposeService creates or repairs the Service, and checks that it still serves the instance's endpoint.
func (b *Base) exposeService(ctx context.Context, i *v1alpha1.ClusterInstance, selector map[string]string) error {
	want, err := b.exposedService(i, selector)
	if err != nil {
		return err
	}
	live, err := kit.EnsureOwned(ctx, b.Kube.CoreV1().Services(i.Namespace), b.Owner(ctx, i), "Service", want)
	if err == nil {
		live, err = b.repairExposed(ctx, i, live, want)
	}
	if apierrors.IsInvalid(err) && strings.Contains(err.Error(), "port is already allocated") {
		return endpointLost(i, "another Service has taken its node port")
	}
	if err != nil || i.Status.Exposure == v1alpha1.ExposureClusterIP {
		return err
	}
	return b.checkEndpoint(ctx, i, live)
}

func (b *Base) repairExposed(ctx context.Context, i *v1alpha1.ClusterInstance, live, want *corev1.Service) (*corev1.Service, error) {
	fixed := live.DeepCopy()
	spec := &fixed.Spec
	spec.Type, spec.Selector = want.Spec.Type, want.Spec.Selector
	restricted := len(want.Spec.LoadBalancerSourceRanges) > 0
	if restricted {
		spec.LoadBalancerSourceRanges, spec.AllocateLoadBalancerNodePorts = want.Spec.LoadBalancerSourceRanges, want.Spec.AllocateLoadBalancerNodePorts
	}
	if !slices.EqualFunc(spec.Ports, want.Spec.Ports, func(is, wanted corev1.ServicePort) bool {
		anyNodePort := wanted.NodePort == 0 && !restricted
		return is.Name == wanted.Name && is.Port == wanted.Port && is.TargetPort == wanted.TargetPort && (anyNodePort || is.NodePort == wanted.NodePort)
	}) {
		spec.Ports = want.Spec.Ports
	}
	if equality.Semantic.DeepEqual(live.Spec, fixed.Spec) {
		return live, nil
	}
	if err := kit.CheckFresh(ctx, b.Client, i); err != nil {
		return nil, err
	}
	fixed, err := b.Kube.CoreV1().Services(i.Namespace).Update(ctx, fixed, metav1.UpdateOptions{})
	if err != nil {
		return nil, fmt.Errorf("repair Service %s: %w", want.Name, err)
	}
	decision.Log(ctx, i, "ChildRepaired", "updated Service "+want.Name)
	return fixed, nil
}

// checkEndpoint lists nodes only to explain a failing probe.
func (b *Base) checkEndpoint(ctx context.Context, i *v1alpha1.ClusterInstance, live *corev1.Service) error {
	nodePort := i.Status.Exposure == v1alpha1.ExposureNodePort
	if nodePort && !meta.IsStatusConditionFalse(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable) {
		return nil
	}
	nodes, err := b.nodes(ctx, i)
	switch endpoints := plan.ServiceEndpoints(i.Spec.Template.Exposure, live, nodes); {
	case err != nil || slices.Contains(endpoints, i.Status.APIEndpoint):
		return err
	case len(endpoints) == 0:
		return b.endpointPending(i, live)
	default:
		return endpointLost(i, "Service "+live.Name+" is now at "+endpoints[0])
	}
}

// nodes returns none unless the instance takes its address from a node.
func (b *Base) nodes(ctx context.Context, i *v1alpha1.ClusterInstance) ([]corev1.Node, error) {
	if i.Status.Exposure != v1alpha1.ExposureNodePort || i.Spec.Template.Exposure.Address != "" {
		return nil, nil
	}
	list, err := b.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list nodes, because template.exposure.address is not set: %w", err)
	}
	return list.Items, nil
}

func (b *Base) endpointPending(i *v1alpha1.ClusterInstance, service *corev1.Service) error {
	if i.Status.Exposure == v1alpha1.ExposureNodePort {
		return &kit.WaitError{Reason: v1alpha1.ReasonEndpointPending, Denied: true, After: kit.RetryInterval,
			Message: fmt.Sprintf("no Ready, schedulable node has an address for Service %s: set template.exposure.address", service.Name)}
	}
	return &kit.WaitError{Reason: v1alpha1.ReasonEndpointPending, Denied: b.Clock.Since(service.CreationTimestamp.Time) > loadBalancerGrace, After: kit.RetryInterval,
		Message: fmt.Sprintf("the load balancer has no address yet: see kubectl describe service -n %s %s; "+
			"if this cluster has no load balancers, set template.exposure.type to NodePort or ClusterIP", service.Namespace, service.Name)}
}

// endpointLost fails a spare, which its pool replaces. A cluster that may be in use is kept.
func endpointLost(i *v1alpha1.ClusterInstance, cause string) error {
	message := fmt.Sprintf("endpoint %s is lost: %s", i.Status.APIEndpoint, cause)
	if i.Status.ReadyTime == nil || (i.Spec.ClaimRef == nil && !i.Standalone()) {
		return &kit.RefusedError{Reason: v1alpha1.ReasonEndpointLost, Message: message}
	}
	return &kit.WaitError{Reason: v1alpha1.ReasonEndpointLost, Denied: true, After: lostInterval, Message: message + "; restore the endpoint, or lease another cluster"}
}
