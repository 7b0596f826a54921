package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestExposureHonoursOrRefusesEverySetting(t *testing.T) {
	r := rand.New(rand.NewPCG(25, 1))
	for range 2000 {
		kind := []v1alpha1.ClusterType{"crc", "hcp", "host", "custom"}[r.IntN(4)]
		asked := []v1alpha1.ExposureType{"", "Route", "NodePort", "LoadBalancer", "ClusterIP", "External"}[r.IntN(6)]
		served, ranges, apps, pivot, balancer := r.IntN(2) == 0, r.IntN(2), r.IntN(2), r.IntN(2) == 0, r.IntN(2)
		template := &v1alpha1.ClusterTemplate{AllowedSourceRanges: make([]string, ranges), AppsRoutes: []v1alpha1.AppsRoutes{"", "All"}[apps]}
		if pivot {
			template.Host = &v1alpha1.HostTemplate{
				Bootstrap: &v1alpha1.HostBootstrap{Mode: v1alpha1.HostBootstrapTemporary}, ControlPlaneEndpoint: []string{"", "lb:6443"}[balancer]}
		}
		if asked != "" {
			template.Exposure = &v1alpha1.Exposure{Type: asked}
		}
		got := Exposure(kind, template, served)
		routeByDefault := served && (kind != "crc" || ranges == 1) || kind == "hcp" || apps == 1
		if asked != "" && got != asked || asked == "" && (got == "Route") != routeByDefault {
			t.Fatalf("%s, Routes served %t, %+v: got %s", kind, served, template, got)
		}
		works := got == "Route" || apps == 0 && (ranges == 0 || got == "LoadBalancer") && (got != "ClusterIP" || !pivot || balancer == 1)
		if conflict := ExposureConflict(got, template); works != (conflict == "") {
			t.Fatalf("%s, %+v: conflict %q", got, template, conflict)
		}
	}
}

func TestExposureConflictNamesBothTypesForSourceRanges(t *testing.T) {
	got := ExposureConflict(v1alpha1.ExposureClusterIP, &v1alpha1.ClusterTemplate{AllowedSourceRanges: []string{"192.0.2.0/24"}})
	if !strings.Contains(got, "Route or LoadBalancer") {
		t.Errorf("got %q", got)
	}
}

func TestExposureAddress(t *testing.T) {
	for want, addresses := range map[string][]string{
		"":              {"", "nodes.example.com", "192.0.2.7", "fd00::7"},
		"local address": {"localhost", "nodes.localhost", "127.0.0.1", "::1", "0.0.0.0"},
		"is invalid":    {"https://nodes", "nodes:30000", "[fd00::7]", "192.0.2.300", "nodes\n", "192.0.2.0/24"},
	} {
		for _, address := range addresses {
			got := TemplateProblem(v1alpha1.TypeCustom, &v1alpha1.ClusterTemplate{Exposure: &v1alpha1.Exposure{Type: "NodePort", Address: address}})
			if !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("%q: got %q, want %q", address, got, want)
			}
		}
	}
}

func TestExposureChoosesAUsableNode(t *testing.T) {
	r, exposure, chosen := rand.New(rand.NewPCG(25, 2)), &v1alpha1.Exposure{Type: "NodePort"}, map[string]bool{}
	for round := range 500 {
		family := r.IntN(2)
		service := &corev1.Service{Spec: corev1.ServiceSpec{
			Type: "NodePort", IPFamilies: []corev1.IPFamily{"IPv4", "IPv6"}[family:][:1], Ports: []corev1.ServicePort{{Port: 443, NodePort: 30001}}}}
		service.Name = fmt.Sprint("gc-", round)
		nodes, usable := make([]corev1.Node, 3), []string{}
		for n := range nodes {
			ready := []corev1.ConditionStatus{"True", "True", "True", "Unknown"}[r.IntN(4)]
			nodes[n].Spec.Unschedulable = r.IntN(5) == 0
			nodes[n].Status = corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: "Ready", Status: ready}}, Addresses: []corev1.NodeAddress{
				{Type: "Hostname", Address: "node"}, {Type: "ExternalIP", Address: fmt.Sprint("192.0.2.", n+1)},
				{Type: "InternalIP", Address: fmt.Sprint("10.0.0.", n+1)}, {Type: "InternalIP", Address: fmt.Sprint("fd00::", n+1)}}}
			if ready == "True" && !nodes[n].Spec.Unschedulable {
				usable = append(usable, fmt.Sprintf([]string{"https://10.0.0.%d:30001", "https://[fd00::%d]:30001"}[family], n+1))
			}
		}
		got := ServiceEndpoints(exposure, service, EndpointNodes(nodes))
		slices.Reverse(nodes)
		if (len(got) == 0) != (len(usable) == 0) || len(got) > 0 && !slices.Contains(usable, got[0]) ||
			!slices.Equal(got, ServiceEndpoints(exposure, service, EndpointNodes(nodes))) {
			t.Fatalf("round %d: got %v, usable are %v", round, got, usable)
		}
		if len(usable) == len(nodes) {
			chosen[got[0]] = true
		}
	}
	if len(chosen) != 6 {
		t.Errorf("instances are not spread over all nodes: %v", chosen)
	}
}

func TestExposureLoadBalancerHostname(t *testing.T) {
	service := &corev1.Service{Spec: corev1.ServiceSpec{Type: "LoadBalancer", Ports: []corev1.ServicePort{{Port: 443, NodePort: 30001}}}}
	service.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{Hostname: "lb.example.com"}, {IP: "2001:db8::1"}}
	if got := fmt.Sprint(ServiceEndpoints(&v1alpha1.Exposure{Type: "LoadBalancer"}, service, nil)); got != "[https://lb.example.com:443 https://[2001:db8::1]:443]" {
		t.Error(got)
	}
}

func TestLoadBalancerAnnotations(t *testing.T) {
	for key, accepted := range map[string]bool{
		"service.beta.kubernetes.io/aws-load-balancer-internal":   true,
		"service.beta.kubernetes.io/azure-load-balancer-internal": true,
		"service.beta.openshift.io/serving-cert-secret-name":      false,
	} {
		template := &v1alpha1.ClusterTemplate{Exposure: &v1alpha1.Exposure{Type: v1alpha1.ExposureLoadBalancer}}
		template.Annotations = map[string]v1alpha1.AnnotationValue{key: "true"}
		if got := TemplateProblem(v1alpha1.TypeCustom, template); (got == "") != accepted {
			t.Errorf("%s: got %q, want accepted = %t", key, got, accepted)
		}
	}
}
