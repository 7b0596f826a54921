package resources

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/intstr"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	portName = "api"
	apiPort  = 6443
)

// RouteGVK is OpenShift's Route, built unstructured: its Go module is not worth three fields.
var RouteGVK = schema.GroupVersionKind{Group: "route.openshift.io", Version: "v1", Kind: "Route"}

// Service leads to the one pod that serves the guest API.
func Service(i *v1alpha1.ClusterInstance) *corev1.Service {
	service := APIService(i.ChildMeta(i.DerivedName()))
	service.Spec.Selector = map[string]string{guestcluster.EndpointLabel: string(i.UID)}
	return service
}

// APIService is the Service of a cluster's API, without a selector.
func APIService(meta metav1.ObjectMeta) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: meta,
		Spec: corev1.ServiceSpec{
			Ports: []corev1.ServicePort{{
				Name: portName, Protocol: corev1.ProtocolTCP, Port: apiPort, TargetPort: intstr.FromInt32(apiPort),
			}},
		},
	}
}

// RepairService returns the Service as it should be, or nil when nothing differs.
func RepairService(live, want *corev1.Service) *corev1.Service {
	fixed, restricted := live.DeepCopy(), len(want.Spec.LoadBalancerSourceRanges) > 0
	spec := &fixed.Spec
	spec.Type, spec.Selector = cmp.Or(want.Spec.Type, spec.Type), want.Spec.Selector
	if restricted {
		spec.LoadBalancerSourceRanges, spec.AllocateLoadBalancerNodePorts = want.Spec.LoadBalancerSourceRanges, want.Spec.AllocateLoadBalancerNodePorts
	}
	if !slices.EqualFunc(spec.Ports, want.Spec.Ports, func(is, wanted corev1.ServicePort) bool {
		anyNodePort := wanted.NodePort == 0 && !restricted
		return is.Name == wanted.Name && is.Port == wanted.Port && is.TargetPort == wanted.TargetPort && (anyNodePort || is.NodePort == wanted.NodePort)
	}) {
		spec.Ports = want.Spec.Ports
	}
	if equality.Semantic.DeepEqual(live, fixed) {
		return nil
	}
	return fixed
}

// Route passes TLS for host through to the Service.
func Route(i *v1alpha1.ClusterInstance, host string) (*unstructured.Unstructured, error) {
	return APIRoute(i.ChildMeta(i.DerivedName()), host)
}

// APIRoute passes TLS for host through to the APIService of the same name.
func APIRoute(meta metav1.ObjectMeta, host string) (*unstructured.Unstructured, error) {
	rawMeta, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&meta)
	if err != nil {
		return nil, err
	}
	route := &unstructured.Unstructured{Object: map[string]any{
		"metadata": rawMeta,
		"spec": map[string]any{
			"host": host,
			"port": map[string]any{"targetPort": portName},
			"tls":  map[string]any{"termination": "passthrough"},
			"to":   map[string]any{"kind": "Service", "name": meta.Name},
		},
	}}
	route.SetGroupVersionKind(RouteGVK)
	return route, nil
}
