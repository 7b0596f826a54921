package plan

import (
	"cmp"
	"hash/crc32"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ServiceEndpoints returns the URLs of the first port of a NodePort or LoadBalancer Service, the preferred one first.
func ServiceEndpoints(exposure *v1alpha1.Exposure, service *corev1.Service, nodes []corev1.Node) (endpoints []string) {
	if len(service.Spec.Ports) == 0 || string(service.Spec.Type) != string(exposure.Type) {
		return nil
	}
	var hosts []string
	port := service.Spec.Ports[0].NodePort
	switch {
	case exposure.Type == v1alpha1.ExposureLoadBalancer:
		hosts, port = loadBalancerAddresses(service), service.Spec.Ports[0].Port
	case exposure.Address != "":
		hosts = []string{exposure.Address}
	default:
		hosts = nodeAddresses(service, nodes)
	}
	for _, host := range hosts {
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		endpoints = append(endpoints, "https://"+host+":"+strconv.Itoa(int(port)))
	}
	return endpoints
}

func loadBalancerAddresses(service *corev1.Service) (hosts []string) {
	for _, ingress := range service.Status.LoadBalancer.Ingress {
		hosts = append(hosts, ingress.IP, ingress.Hostname)
	}
	return slices.DeleteFunc(hosts, func(host string) bool { return host == "" })
}

// nodeAddresses prefers internal addresses, which kube-proxy always serves. Their order
// depends on the Service, so that the loss of a node affects only some clusters.
func nodeAddresses(service *corev1.Service, nodes []corev1.Node) []string {
	byType := map[corev1.NodeAddressType][]string{}
	for _, node := range nodes {
		for _, address := range node.Status.Addresses {
			ip, err := netip.ParseAddr(address.Address)
			family := corev1.IPv4Protocol
			if ip.Is6() {
				family = corev1.IPv6Protocol
			}
			if err == nil && slices.Contains(service.Spec.IPFamilies, family) {
				byType[address.Type] = append(byType[address.Type], address.Address)
			}
		}
	}
	rank := func(address string) uint32 { return crc32.ChecksumIEEE([]byte(address + service.Name)) }
	for _, addresses := range byType {
		slices.SortFunc(addresses, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	}
	return slices.Concat(byType[corev1.NodeInternalIP], byType[corev1.NodeExternalIP])
}

// NodePortAddress returns the IPv4 address of a node for the node port of a named cluster, or "".
func NodePortAddress(name string, nodes []corev1.Node) string {
	service := &corev1.Service{Spec: corev1.ServiceSpec{IPFamilies: []corev1.IPFamily{corev1.IPv4Protocol}}}
	service.Name = name
	return cmp.Or(nodeAddresses(service, EndpointNodes(nodes))...)
}

// EndpointNodes returns the nodes whose address a new instance may get.
func EndpointNodes(nodes []corev1.Node) []corev1.Node {
	ready := func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n corev1.Node) bool {
		return n.Spec.Unschedulable || n.DeletionTimestamp != nil || !slices.ContainsFunc(n.Status.Conditions, ready)
	})
}
