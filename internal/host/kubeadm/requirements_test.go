package kubeadm

import (
	"regexp"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// roomyHost suits every role.
func roomyHost() *v1alpha1.HostNodeInfo {
	disk := v1alpha1.HostFileSystem{CapacityMiB: 100000, AvailableMiB: 50000, Inodes: 1000000, InodesFree: 500000}
	return &v1alpha1.HostNodeInfo{CPUs: 2, MemoryMiB: 1700, NodeFS: new(disk), ImageFS: new(disk),
		Network: &v1alpha1.HostNetwork{Addresses: []string{"192.0.2.1/24"}, Resolvers: []string{"192.0.2.53"}}}
}

func TestHostNeeds(t *testing.T) {
	type host = func(*v1alpha1.HostNodeInfo)
	type template = v1alpha1.HostTemplate
	free := func(images, node int64) host {
		return func(h *v1alpha1.HostNodeInfo) { h.ImageFS.AvailableMiB, h.NodeFS.AvailableMiB = images, node }
	}
	closed := func(traffic string) host {
		return func(h *v1alpha1.HostNodeInfo) {
			h.Network.Blocked = []v1alpha1.BlockedTraffic{{Traffic: traffic, Firewall: "ufw"}}
		}
	}
	resolvers := func(servers ...string) host { return func(h *v1alpha1.HostNodeInfo) { h.Network.Resolvers = servers } }
	address := func(a string) host {
		return func(h *v1alpha1.HostNodeInfo) { h.Network.Addresses = append(h.Network.Addresses, a) }
	}
	route := func(r string) host { return func(h *v1alpha1.HostNodeInfo) { h.Network.Routes = []string{r} } }
	oneCPU, small := func(h *v1alpha1.HostNodeInfo) { h.CPUs = 1 }, func(h *v1alpha1.HostNodeInfo) { h.MemoryMiB = 1699 }

	single, pair := template{}, template{Workers: &v1alpha1.HostGroup{}}
	three := template{ControlPlane: &v1alpha1.HostGroup{Replicas: new(int32(3))}}
	pivot := template{Bootstrap: &v1alpha1.HostBootstrap{Mode: v1alpha1.HostBootstrapTemporary}}
	patched := func(t template, documents ...string) template {
		t.KubeadmPatches = strings.Join(documents, "\n---\n")
		return t
	}
	kubelet := func(fields string) template { return patched(pair, "{kind: KubeletConfiguration, "+fields+"}") }
	cni := func(t template, name v1alpha1.HostCNI) template { t.CNI = name; return t }
	const (
		initIgnores = "{kind: InitConfiguration, nodeRegistration: {ignorePreflightErrors: [numcpu]}}"
		joinIgnores = "{kind: JoinConfiguration, nodeRegistration: {ignorePreflightErrors: [all]}}"
		nftables    = "{kind: KubeProxyConfiguration, mode: nftables}"
	)
	for name, c := range map[string]struct {
		template template
		host     host
		// refused has the first letters of the roles that the host cannot have.
		refused, text string
	}{
		"missing facts": {three, func(h *v1alpha1.HostNodeInfo) { *h = v1alpha1.HostNodeInfo{} }, "", ""},

		"one CPU":                   {pair, oneCPU, "C", "1 of the 2 CPUs.*NumCPU"},
		"little memory":             {pivot, small, "BC", "1699 of the 1700 MiB.*Mem"},
		"NumCPU ignored":            {patched(pair, initIgnores), oneCPU, "", ""},
		"only NumCPU ignored":       {patched(pair, initIgnores), small, "C", "memory"},
		"ignored by the other kind": {patched(pair, joinIgnores), oneCPU, "C", "CPUs"},
		"ignored for the first":     {patched(three, initIgnores), oneCPU, "C", "CPUs"},
		"ignored for all":           {patched(three, initIgnores, joinIgnores), oneCPU, "", ""},
		"ignored for the permanent": {patched(pivot, joinIgnores), oneCPU, "B", "CPUs"},
		"no preflight":              {patched(single, "{kind: InitConfiguration, skipPhases: [preflight]}"), small, "", ""},

		"at the thresholds":      {pair, free(15000, 10000), "", ""},
		"images below":           {pair, free(14999, 50000), "CW", "/var/lib/containerd has 14999 of 100000 MiB.*imagefs.available<15%"},
		"node below":             {pivot, free(50000, 9999), "C", "/var/lib/kubelet.*nodefs.available<10%"},
		"few inodes":             {pair, func(h *v1alpha1.HostNodeInfo) { h.NodeFS.InodesFree = 49999 }, "CW", "49999 of 1000000 inodes"},
		"no limit on inodes":     {pair, func(h *v1alpha1.HostNodeInfo) { h.NodeFS.Inodes, h.NodeFS.InodesFree = 0, 0 }, "", ""},
		"lower thresholds":       {kubelet("evictionHard: {nodefs.available: 1%, imagefs.available: 1%}"), free(1000, 1000), "", ""},
		"higher threshold":       {kubelet("evictionHard: {nodefs.available: 60Gi}"), free(50000, 61439), "CW", "<60Gi"},
		"one ends the defaults":  {kubelet("evictionHard: {memory.available: 1Mi}"), free(1, 1), "", ""},
		"merged defaults":        {kubelet("evictionHard: {nodefs.available: 1%}, mergeDefaultEvictionSettings: true"), free(5000, 5000), "CW", "imagefs"},
		"an empty map":           {kubelet("evictionHard: {}"), free(1, 1), "CW", "15%"},
		"turned off":             {kubelet("evictionHard: {nodefs.available: 100%, imagefs.available: 0%}"), free(1, 1), "", ""},
		"soft":                   {kubelet("evictionSoft: {nodefs.available: 30%}"), free(50000, 20000), "CW", "30%"},
		"kubelet patches":        {patched(pair, "{kind: InitConfiguration, patches: {directory: /etc/own}}"), free(1, 1), "W", "15%"},
		"a flag replaces it all": {patched(pair, "{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: [{name: eviction-hard, value: nodefs.available<1%}]}}"), free(1, 5000), "C", "15%"},

		"API port":                  {pair, closed("6443/tcp"), "C", `firewall \(ufw\) blocks 6443/tcp`},
		"kubelet of a single node":  {single, closed("10250/tcp"), "", ""},
		"kubelet of a worker":       {pair, closed("10250/tcp"), "W", "10250/tcp"},
		"kubelet on another port":   {kubelet("port: 10251"), closed("10250/tcp"), "", ""},
		"kubelet without a server":  {kubelet("enableServer: false"), closed("10250/tcp"), "", ""},
		"kubelet of control planes": {three, closed("10250/tcp"), "C", "10250/tcp"},
		"one etcd":                  {pair, closed("2380/tcp"), "", ""},
		"two etcds":                 {pivot, closed("2380/tcp"), "BC", "2380/tcp"},
		"forwarding, single node":   {single, closed("forward"), "", ""},
		"forwarding":                {pair, closed("forward"), "CW", "forwarding"},
		"forwarding, own network":   {cni(pair, v1alpha1.HostCNINone), closed("forward"), "", ""},
		"no tunnel":                 {pair, closed("8473/udp"), "", ""},
		"tunnel":                    {cni(pair, v1alpha1.HostCNIVXLAN), closed("8473/udp"), "CW", "8473/udp"},

		"no resolver":               {pair, resolvers(), "C", "/etc/resolv.conf has no resolver"},
		"no resolver, own network":  {cni(pair, v1alpha1.HostCNINone), resolvers(), "CW", "/etc/resolv.conf"},
		"own resolver file":         {kubelet("resolvConf: /etc/pods.conf"), resolvers(), "", ""},
		"own DNS":                   {patched(single, "{kind: ClusterConfiguration, dns: {disabled: true}}"), resolvers(), "", ""},
		"IPv6 resolver":             {single, resolvers("2001:db8::53"), "C", "IPv4"},
		"resolver among Services":   {single, resolvers("10.100.0.53"), "C", "10.100.0.53.*serviceCIDR 10.96.0.0/12"},
		"resolver among pods":       {single, resolvers("10.244.200.53"), "C", "podCIDR 10.244.0.0/16"},
		"one good resolver":         {single, resolvers("10.100.0.53", "192.0.2.53"), "", ""},
		"other networks forward it": {cni(single, v1alpha1.HostCNINone), resolvers("10.100.0.53"), "", ""},
		"unless kube-proxy drops":   {patched(cni(single, v1alpha1.HostCNINone), nftables), resolvers("10.100.0.53"), "C", "serviceCIDR"},
		"other ranges":              {template{ServiceCIDR: "172.30.0.0/16"}, resolvers("10.100.0.53"), "", ""},

		"the Node's subnet":         {pair, func(h *v1alpha1.HostNodeInfo) { h.Network.Addresses = []string{"10.0.0.1/8"} }, "CW", "10.0.0.1/8 overlaps podCIDR"},
		"address in a node's range": {pair, address("10.244.1.7/24"), "CW", "10.244.1.7/24 overlaps podCIDR"},
		"address in an unused part": {single, address("10.244.1.7/24"), "", ""},
		"address among Services":    {pair, address("10.100.0.7/24"), "", ""},
		"route to a node's range":   {pair, route("10.244.0.0/25"), "CW", "route to 10.244.0.0/25"},
		"wider route":               {pair, route("10.244.0.0/16"), "", ""},
	} {
		info, needs := roomyHost(), HostNeeds(&c.template)
		c.host(info)
		var refused, text string
		for _, role := range []v1alpha1.HostRole{v1alpha1.HostRoleBootstrap, v1alpha1.HostRoleControlPlane, v1alpha1.HostRoleWorker} {
			absent := (role == v1alpha1.HostRoleBootstrap && !c.template.Pivots()) || (role == v1alpha1.HostRoleWorker && c.template.Workers == nil)
			if lacks := needs[role].Lacks(info); len(lacks) > 0 && !absent {
				refused, text = refused+string(role[:1]), strings.Join(lacks, "; ")
			}
		}
		if needs == nil || refused != c.refused || !regexp.MustCompile(c.text).MatchString(text) {
			t.Errorf("%s: refused as %q with %q, want %q with %q; template: %v", name, refused, text, c.refused, c.text, Validate(&c.template))
		}
	}
}

func TestProxyIsRefusedOnlyIfTheNodesLoseIt(t *testing.T) {
	for _, c := range []struct {
		proxy, patches string
		refused        bool
	}{
		{"10.244.0.9", "", true},
		{"10.244.1.9", "", false},
		{"10.100.0.9", "", false},
		{"10.100.0.9", "{kind: KubeProxyConfiguration, mode: nftables}", true},
		{"proxy.example.com", "", false},
	} {
		problem := HostNeeds(&v1alpha1.HostTemplate{KubeadmPatches: c.patches})[v1alpha1.HostRoleControlPlane].Ranges.ProxyProblem(c.proxy)
		if (problem != "") != c.refused {
			t.Errorf("%+v: %q", c, problem)
		}
	}
}

func FuzzHostNeeds(f *testing.F) {
	f.Add("{kind: KubeletConfiguration, evictionHard: {nodefs.available: 1e9%}, port: x}")
	f.Add("{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: [{name: eviction-hard, value: '<,nodefs.available<'}]}}")
	f.Fuzz(func(t *testing.T, patches string) {
		for _, needs := range HostNeeds(&v1alpha1.HostTemplate{KubeadmPatches: patches}) {
			needs.Lacks(roomyHost())
			if lacks := needs.Lacks(&v1alpha1.HostNodeInfo{}); len(lacks) > 0 {
				t.Errorf("a host without facts lacks %q", lacks)
			}
		}
	})
}
