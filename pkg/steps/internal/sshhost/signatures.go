package sshhost

import (
	"regexp"
	"strings"
)

// The signatures of Kubernetes, Guestcluster, and common pod networks, meshes and
// storage systems. A reset deletes what has one and is not in the baseline.
var (
	clusterLink = anyOf(
		`cni0|kube-ipvs0|nodelocaldns|guestcluster0`,
		`flannel[-.\w]+`,
		`vxlan(-v6)?\.calico|(wireguard|wg-v6|bpfin|bpfout)\.cali|cali[0-9a-f]{11}`,
		`cilium_\w+|lxc_health|lxc[0-9a-f]{12}`,
		`kube-(bridge|dummy-if)|tun-[0-9a-f]{11}`, // kube-router
		`antrea-[-.\w]+|weave|vethwe[-\w]+`,
		`vip-[0-9a-f]{8}`, // kube-vip with DHCP
	)
	vethLink     = regexp.MustCompile(`^veth[0-9a-f]{8}$`)
	clusterTable = regexp.MustCompile(`^\w+ (kube-proxy|calico(-arp)?|guestcluster|(cni_|flannel-|kube-router-|kube_vip|istio-ambient-)[-\w]*)$`)
	clusterChain = regexp.MustCompile(`^(KUBE-|CNI-|FLANNEL-|(OLD_)?CILIUM_|cali-|ISTIO_|ANTREA-|WEAVE)[-\w.]*$`)
	// clusterRule matches rules in the built-in chains that jump to no clusterChain.
	clusterRule = anyOf(
		`.*comment (guestcluster|"guestcluster"|"flanneld (masq|forward)")( .*)?`,
		`.*comment "?(cali:|cilium(-feeder)?: |Antrea: |Block non-local access to Weave Net).*`,
		`.*comment "?[^"]*(=kube-vip| kube-vip load balancer IP).*`,
		// kube-router
		`.*comment "allow (outbound traffic from pods|inbound traffic to pods|outbound node port traffic on node interface)[^"]*".*`,
		`.*--match-set (inet6:)?kube-router-.*`,
		`.*-m ipvs --ipvs --vdir ORIGINAL --vmethod MASQ -m comment --comment "" .*`,
		`(.* )?-[io] weave .*`,
	)
	clusterIPSet       = regexp.MustCompile(`^(inet6:)?(KUBE-|kube-router-|cali[46]|cilium_|istio-inpod-|ANTREA-|weaver?-)\S*$`)
	clusterISCSITarget = regexp.MustCompile(`^iqn\.2019-10\.io\.longhorn:\S+$`)
	clusterFiles       = []string{"/etc/sysctl.d/99-zzz-override_cilium.conf", "/etc/sysctl.d/99-zzzz-antrea.conf"}
	// clusterTCFilter captures what tc needs to delete a program of Cilium or Calico.
	clusterTCFilter = regexp.MustCompile(`^(dev \S+ (?:ingress|egress)) filter (protocol \S+ pref \d+) bpf (?:chain 0 )?(handle \S+) (?:cil|cali|calico)_`)

	clusterRoutingRule = anyOf(
		`\d+: from all fwmark 0x[2abde]00/0xf00 lookup (200|201|2004|2005)`, // Cilium's proxy and encryption
		`99: not from all fwmark 0x100000/0x100000 lookup \d+`,              // Calico's WireGuard
		`\d+: from all (fwmark \S+ lookup kube-router-dsr|lookup external_ip)`,
	)
	// podRoutingRule is kube-router's if its source is a pod subnet.
	podRoutingRule = regexp.MustCompile(`^\d+: from \S+ lookup (77|kube-router)$`)
	// proxyRoute delivers marked packets locally, for Cilium and kube-router.
	proxyRoute = regexp.MustCompile(`^local default dev lo table (2004|kube-router-dsr) `)
	// directRoute is Cilium's route to another node's pods. The kernel itself adds no route with a gateway.
	directRoute = regexp.MustCompile(`^\S+/\d+ via \S+ dev \S+ proto kernel\b`)
	// plainRoute is in the table main, and has only the kernel's default attributes.
	plainRoute = regexp.MustCompile(`^(?:(\S+) via \S+ dev \S+|blackhole (\S+)(?: dev lo)?)(?: metric 1024 pref medium)?\s*$`)
	// throwRoute is Calico's, in its table for WireGuard, if it leads to a pod subnet.
	throwRoute = regexp.MustCompile(`^throw \S+( dev lo)? table \S+( metric 1024 pref medium)?\s*$`)

	firewalldSourcePair = regexp.MustCompile(`^nft inet firewalld \w+_POLICIES ip6? saddr \S+ ip6? daddr `)
)

// Cilium moves the kernel's first routing rule.
const (
	localRule      = "0: from all lookup local"
	movedLocalRule = "100: from all lookup local"
)

func anyOf(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile(`^(?:` + strings.Join(patterns, "|") + `)$`)
}
