package pod

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// This file evaluates NetworkPolicies in two ways: by Kubernetes' specification, and as Amazon's VPC CNI does.

// party is one end of a connection. Only a pod has namespace labels.
type party struct {
	address         netip.Addr
	namespace, tags labels.Set
}

// service is the protocol and the port of a connection.
type service struct {
	protocol corev1.Protocol
	port     int
}

// policyRule is an ingress or egress rule of a policy in the namespace of instance().
type policyRule struct {
	peers []networkingv1.NetworkPolicyPeer
	ports []networkingv1.NetworkPolicyPort
}

// rulesOf returns the rules of one direction from the policies that select a pod.
func rulesOf(policies []*networkingv1.NetworkPolicy, pod party, direction networkingv1.PolicyType) []policyRule {
	var rules []policyRule
	for _, policy := range policies {
		if !selects(&policy.Spec.PodSelector, pod.tags) {
			continue
		}
		if direction == networkingv1.PolicyTypeIngress {
			for _, rule := range policy.Spec.Ingress {
				rules = append(rules, policyRule{rule.From, rule.Ports})
			}
			continue
		}
		for _, rule := range policy.Spec.Egress {
			rules = append(rules, policyRule{rule.To, rule.Ports})
		}
	}
	return rules
}

func selects(selector *metav1.LabelSelector, set labels.Set) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	if err != nil {
		panic(err)
	}
	return parsed.Matches(set)
}

func selectsPod(peer networkingv1.NetworkPolicyPeer, p party) bool {
	if peer.IPBlock != nil || p.namespace == nil {
		return false
	}
	if peer.PodSelector != nil && !selects(peer.PodSelector, p.tags) {
		return false
	}
	if peer.NamespaceSelector == nil {
		return p.namespace[corev1.LabelMetadataName] == instance().Namespace
	}
	return selects(peer.NamespaceSelector, p.namespace)
}

func (r policyRule) opens(s service) bool {
	return len(r.ports) == 0 || slices.ContainsFunc(r.ports, func(p networkingv1.NetworkPolicyPort) bool {
		protocol := corev1.ProtocolTCP
		if p.Protocol != nil {
			protocol = *p.Protocol
		}
		return s == service{protocol, p.Port.IntValue()}
	})
}

func inRanges(address netip.Addr, cidrs ...string) bool {
	return slices.ContainsFunc(cidrs, func(cidr string) bool { return netip.MustParsePrefix(cidr).Contains(address) })
}

// specificationAdmits takes the union of the rules.
func specificationAdmits(rules []policyRule, other party, s service) bool {
	matches := func(peer networkingv1.NetworkPolicyPeer) bool {
		if peer.IPBlock == nil {
			return selectsPod(peer, other)
		}
		return inRanges(other.address, peer.IPBlock.CIDR) && !inRanges(other.address, peer.IPBlock.Except...)
	}
	return slices.ContainsFunc(rules, func(r policyRule) bool {
		return r.opens(s) && (len(r.peers) == 0 || slices.ContainsFunc(r.peers, matches))
	})
}

// agentTable models the table of Amazon's network policy agent, which has one entry for each range. It is written from
// pkg/resolvers of aws/amazon-network-policy-controller-k8s (ecc7e6a), and from pkg/fwruleprocessor and pkg/ebpf/c of
// aws/aws-network-policy-agent. It leaves out IPv6, the addresses of Services, and that the agent keeps only 24 ports
// of an entry.
type agentTable map[netip.Prefix]agentEntry

// agentVersion is a version of the agent's source.
type agentVersion string

const (
	// oldAgent, of VPC CNI 1.20.0, gives a range the ports of every wider one, even if that one excepts the range.
	oldAgent agentVersion = "v1.2.3"
	newAgent agentVersion = "c8619c0"
)

type agentEntry struct {
	prefix netip.Prefix
	except []string
	// rules are those whose ports are open in the range.
	rules []policyRule
}

// agentEntries replaces each peer by its addresses, as Amazon's controller does.
func agentEntries(rules []policyRule, pods []party) []agentEntry {
	var entries []agentEntry
	for _, rule := range rules {
		add := func(prefix netip.Prefix, except ...string) {
			entries = append(entries, agentEntry{prefix, except, []policyRule{rule}})
		}
		if len(rule.peers) == 0 {
			add(netip.MustParsePrefix("0.0.0.0/0"))
		}
		for _, peer := range rule.peers {
			if peer.IPBlock != nil {
				add(netip.MustParsePrefix(peer.IPBlock.CIDR), peer.IPBlock.Except...)
			}
			for _, pod := range pods {
				if selectsPod(peer, pod) {
					add(netip.PrefixFrom(pod.address, 32))
				}
			}
		}
	}
	return entries
}

func newAgentTable(version agentVersion, rules []policyRule, pods []party) agentTable {
	entries := agentEntries(rules, pods)
	slices.SortStableFunc(entries, func(a, b agentEntry) int { return a.prefix.Bits() - b.prefix.Bits() })
	table := agentTable{}
	for _, entry := range entries {
		same, exists := table[entry.prefix]
		if exists {
			// The exceptions of one rule thereby apply to all other rules for that range.
			entry.except, entry.rules = slices.Concat(entry.except, same.except), slices.Concat(entry.rules, same.rules)
		} else {
			entry.rules = slices.Concat(entry.rules, table.inherited(version, entry.prefix.Addr()))
		}
		table[entry.prefix] = entry
	}
	// An exception that no rule names becomes an entry without ports.
	for _, entry := range entries {
		for _, cidr := range entry.except {
			prefix := netip.MustParsePrefix(cidr)
			_, named := table[prefix]
			if !named {
				table[prefix] = agentEntry{prefix: prefix}
			}
		}
	}
	return table
}

// inherited returns the rules that a new range takes from the wider ones. Only its first address is compared.
func (t agentTable) inherited(version agentVersion, first netip.Addr) []policyRule {
	var rules []policyRule
	for prefix, wider := range t {
		excepted := version == newAgent && inRanges(first, wider.except...)
		if prefix.Contains(first) && !excepted {
			rules = append(rules, wider.rules...)
		}
	}
	return rules
}

// admits asks only the entry with the longest prefix.
func (t agentTable) admits(address netip.Addr, s service) bool {
	for bits := 32; bits >= 0; bits-- {
		entry, exists := t[netip.PrefixFrom(address, bits).Masked()]
		if exists {
			return slices.ContainsFunc(entry.rules, func(r policyRule) bool { return r.opens(s) })
		}
	}
	return false
}
