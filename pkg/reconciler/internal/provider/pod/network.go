package pod

import (
	"cmp"
	"context"
	"net/netip"
	"net/url"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// linkLocal holds the metadata services of clouds.
const linkLocal = "169.254.0.0/16"

var privateRanges = []string{"10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16"}

// publicRanges lists the remaining IPv4 addresses, because Amazon's network policy agent mishandles exceptions.
// Depending on its version, it closes an excepted range to other rules, or opens all its ports if a rule names it.
var publicRanges = without(netip.MustParsePrefix("0.0.0.0/0"), append([]string{linkLocal}, privateRanges...))

// EnsureNetwork isolates the nodes and exposes the API. It is first called before the pods exist.
func (p *Provider) EnsureNetwork(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if err := p.EnsurePolicy(ctx, i, isolation(i)); err != nil {
		return err
	}
	api := p.Target(ctx, i)
	api.IgnoreReadiness = true
	return api.Ensure(ctx)
}

// isolation keeps others from the nodes' unauthenticated VXLAN, and the guest's
// pods, which use their node's address, from the management cluster's networks.
func isolation(i *v1alpha1.ClusterInstance) *networkingv1.NetworkPolicy {
	allNodes := metav1.LabelSelector{
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: guestcluster.NodeLabel, Operator: metav1.LabelSelectorOpExists}},
	}
	nodes := allNodes
	nodes.MatchLabels = map[string]string{guestcluster.InstanceUIDLabel: string(i.UID)}
	peers := []networkingv1.NetworkPolicyPeer{{PodSelector: &nodes}}
	// A spoke connects to the API of its hub, which is another cluster of this namespace.
	otherAPIs := networkingv1.NetworkPolicyEgressRule{
		To: []networkingv1.NetworkPolicyPeer{{PodSelector: &allNodes}}, Ports: ports(corev1.ProtocolTCP, kubeadm.APIPort),
	}
	egress := append([]networkingv1.NetworkPolicyEgressRule{{To: peers}, otherAPIs}, outsideRules(&i.Spec.Template)...)
	return &networkingv1.NetworkPolicy{
		ObjectMeta: i.ChildMeta(i.DerivedName()),
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: nodes,
			PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress, networkingv1.PolicyTypeEgress},
			Ingress:     []networkingv1.NetworkPolicyIngressRule{{From: peers}, provider.StepsRule(i), provider.ServiceRule(i, resources.Service(i))},
			Egress:      egress,
		},
	}
}

// outsideRules are for connections that leave the cluster.
func outsideRules(t *v1alpha1.ClusterTemplate) []networkingv1.NetworkPolicyEgressRule {
	// Under Cilium no block matches a pod.
	allPods := []networkingv1.NetworkPolicyPeer{{NamespaceSelector: &metav1.LabelSelector{}}}
	inside := slices.Concat(allPods, blocks(privateRanges...))
	// OpenShift's DNS pods listen on 5353.
	dns := networkingv1.NetworkPolicyEgressRule{
		Ports: slices.Concat(ports(corev1.ProtocolUDP, 53, 5353), ports(corev1.ProtocolTCP, 53, 5353)),
	}
	var rules []networkingv1.NetworkPolicyEgressRule
	if t.Pod.PublicEgress == v1alpha1.PublicEgressDeny {
		dns.To = slices.Concat(inside, blocks(linkLocal)) // for a DNS cache on each node
		rules = append(rules, dns)
	} else {
		public := slices.Concat(blocks(publicRanges...), blocks("2000::/3"))
		rules = append(rules, dns, networkingv1.NetworkPolicyEgressRule{To: public})
	}
	// A policy cannot name a host, so these ports are open on all of them.
	proxyPorts := ports(corev1.ProtocolTCP, egressPorts(t)...)
	if len(proxyPorts) > 0 {
		rules = append(rules, networkingv1.NetworkPolicyEgressRule{To: inside, Ports: proxyPorts})
	}
	ranges, _ := plan.SourceRanges(ptr.Deref(t.Pod.AllowedEgressRanges, nil)) // an invalid template gets no nodes
	// A rule without peers would allow everything.
	if len(ranges) > 0 {
		rules = append(rules, networkingv1.NetworkPolicyEgressRule{To: blocks(ranges...)})
	}
	return rules
}

// egressPorts returns the ports of a template's proxies, mirrors and registries.
func egressPorts(t *v1alpha1.ClusterTemplate) (numbers []int32) {
	addresses := podnode.RegistryURLs(t.Pod)
	if t.Proxy != nil {
		addresses = append(addresses, t.Proxy.HTTPProxy, t.Proxy.HTTPSProxy)
	}
	for _, entry := range egress.Mirrors(t) {
		for _, mirror := range entry.Mirrors {
			addresses = append(addresses, "https://"+string(mirror))
		}
	}
	defaults := map[string]string{"http": "80", "https": "443"}
	for _, address := range addresses {
		if u, err := url.Parse(address); err == nil {
			if n, err := strconv.ParseUint(cmp.Or(u.Port(), defaults[u.Scheme]), 10, 16); err == nil && n > 0 {
				numbers = append(numbers, int32(n))
			}
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// without returns the fewest ranges that have all addresses of an IPv4 range, except those of the excluded ranges.
func without(whole netip.Prefix, excluded []string) []string {
	overlaps := func(cidr string) bool { return netip.MustParsePrefix(cidr).Overlaps(whole) }
	switch {
	case slices.Contains(excluded, whole.String()):
		return nil
	case !slices.ContainsFunc(excluded, overlaps):
		return []string{whole.String()}
	}
	bits, middle := whole.Bits(), whole.Addr().As4()
	middle[bits/8] |= 0x80 >> (bits % 8)
	lower, upper := netip.PrefixFrom(whole.Addr(), bits+1), netip.PrefixFrom(netip.AddrFrom4(middle), bits+1)
	return slices.Concat(without(lower, excluded), without(upper, excluded))
}

func blocks(cidrs ...string) (peers []networkingv1.NetworkPolicyPeer) {
	for _, cidr := range cidrs {
		peers = append(peers, networkingv1.NetworkPolicyPeer{IPBlock: &networkingv1.IPBlock{CIDR: cidr}})
	}
	return peers
}

func ports(protocol corev1.Protocol, numbers ...int32) (list []networkingv1.NetworkPolicyPort) {
	for _, n := range numbers {
		list = append(list, networkingv1.NetworkPolicyPort{Protocol: &protocol, Port: new(intstr.FromInt32(n))})
	}
	return list
}
