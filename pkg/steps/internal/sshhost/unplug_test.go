package sshhost

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// address returns a line of ip -o address for a permanent address, which flags may follow.
func address(link, text string) string {
	return "2: " + link + "    inet " + text + " scope global " + link + `\       valid_lft forever preferred_lft forever`
}

// leftover is a line that a script prints, and the command that removes it.
type leftover struct{ section, line, removal string }

var clusterTraces = sections{"pod-cidrs": {"10.244.0.0/16\nfd00:10::/56"}, "containers": {"kube-vip\ncalico-node"}, "kube-vip": {"192.0.2.51"}}

var clusterLeftovers = []leftover{
	{"links", "7: guestcluster0: <>", "link delete dev guestcluster0"},
	{"links", "7: tun-0123456789a@NONE: <>", "link delete dev tun-0123456789a"},
	{"links", "7: veth5f1a22b7@if2: <> master cni0", "link delete dev veth5f1a22b7"},
	{"links", `7: veth0c4e81d9@if2: <> state UP\    link/ether 02:00:00:00:00:01 link-netns cni-1`, "link delete dev veth0c4e81d9"},
	{"links", "7: wireguard.cali: <>", "link delete dev wireguard.cali"},
	{"routes", "10.244.1.0/24 via 192.0.2.2 dev eth0", "route delete 10.244.1.0/24 via 192.0.2.2 dev eth0"},
	{"routes", "blackhole 10.244.2.0/24", "route delete blackhole 10.244.2.0/24"},
	{"routes", "fd00:10:0:1::/64 via fd00::2 dev eth0 metric 1024 pref medium", "route delete fd00:10:0:1::/64 via"},
	{"routes", "10.9.1.0/24 via 192.0.2.2 dev eth0 proto 17", "route delete 10.9.1.0/24 via"},
	{"routes", "blackhole fd00:10:0:3::/64 dev lo metric 1024 pref medium", "route delete blackhole fd00:10:0:3::/64"},
	{"all-routes", "throw 10.244.3.64/26 table 1", "route delete throw 10.244.3.64/26 table 1"},
	{"all-routes", "local default dev lo table 2004 proto kernel scope host", "route delete local default dev lo table 2004"},
	{"all-routes", "192.0.2.60 dev eth0 table 198 proto 248", "route delete 192.0.2.60 dev eth0 table 198"},
	{"routing-rules", "9:\tfrom all fwmark 0x200/0xf00 lookup 2004", "rule delete pref 9 from all fwmark 0x200/0xf00 lookup 2004"},
	{"routing-rules6", "10:\tfrom all fwmark 0xa00/0xf00 lookup 2005", "rule delete pref 10 from all fwmark 0xa00/0xf00 lookup 2005"},
	{"routing-rules", "99:\tnot from all fwmark 0x100000/0x100000 lookup 1", "rule delete pref 99 not from all"},
	{"routing-rules", "32765:\tfrom 10.244.0.0/24 lookup 77", "rule delete pref 32765 from 10.244.0.0/24 lookup 77"},
	{"all-addresses", address("eth0", "192.0.2.50/32 deprecated"), "address delete 192.0.2.50/32 dev eth0"},
	{"all-addresses", address("eth0", "192.0.2.51/32"), "address delete 192.0.2.51/32 dev eth0"},
	{"all-addresses", address("tunl0", "172.16.0.1/32"), "address delete 172.16.0.1/32 dev tunl0"},
	{"ipsec-policies", `src 10.244.0.0/24 dst 10.244.1.0/24 \	dir out priority 0 \	tmpl src 192.0.2.1 dst 192.0.2.2`, "xfrm policy delete src 10.244.0.0/24 dst 10.244.1.0/24 dir out"},
	{"iptables", "*nat\n:ISTIO_POSTRT - [0:0]", "-X ISTIO_POSTRT"},
	{"iptables", "*nat\n-A POSTROUTING -m set --match-set kube-router-pod-subnets src -j MASQUERADE", "-D POSTROUTING -m set"},
	{"iptables", "*filter\n-A FORWARD -i kube-bridge -m comment --comment \"allow outbound traffic from pods\" -j ACCEPT", "-D FORWARD -i kube-bridge"},
	{"iptables", "*filter\n-A FORWARD -s 10.244.0.0/16 -m comment --comment guestcluster -j ACCEPT", "-D FORWARD -s 10.244.0.0/16"},
	{"iptables", "*filter\n-A FORWARD -d 10.244.0.0/16 -m comment --comment \"flanneld forward\" -j ACCEPT", "-D FORWARD -d 10.244.0.0/16"},
	{"nft", "table ip guestcluster {\n}", "delete table ip guestcluster\n"},
	{"nft", "table inet istio-ambient-nat {\n}", "delete table inet istio-ambient-nat"},
	{"ipsets", "istio-inpod-probes-v4", "istio-inpod-probes-v4"},
	{"iscsi-targets", "10.244.0.5:3260,1 iqn.2019-10.io.longhorn:pvc-1", "iqn.2019-10.io.longhorn:pvc-1"},
	{"tc-filters", "dev eth0 ingress filter protocol all pref 1 bpf chain 0 handle 0x1 cil_from_netdev-eth0 direct-action", "filter delete dev eth0 ingress protocol all pref 1 handle 0x1 bpf"},
	{"ebpf-pins", "d /sys/fs/bpf/cilium\nf /sys/fs/bpf/cilium/link", "/sys/fs/bpf/cilium/link\n/sys/fs/bpf/cilium\n"},
	{"files", "1  /etc/sysctl.d/99-zzz-override_cilium.conf", "/etc/sysctl.d/99-zzz-override_cilium.conf"},
}

// ownerChanges resemble leftovers.
var ownerChanges = []leftover{
	{section: "links", line: "8: tun-office: <>"},
	{section: "links", line: `8: veth3fa91c07@if9: <> master lxdbr0 state UP\    link/ether 02:00:00:00:00:02 link-netnsid 0`},
	{section: "links", line: `8: veth9d01b2c4@if9: <> state UP\    link/ether 02:00:00:00:00:03 link-netnsid 1`},
	{section: "routes", line: "10.245.1.0/24 via 192.0.2.2 dev eth0"},
	{section: "routes", line: "10.244.0.0/16 via 192.0.2.2 dev eth0"},
	{section: "routes", line: "10.244.7.0/24 via 192.0.2.2 dev eth0 proto static"},
	{section: "routes", line: "default via 192.0.2.1 dev eth0 proto dhcp\n10.244.8.0/24 via 192.0.2.1 dev eth0"},
	{section: "routes", line: "10.244.9.0/24 dev eth1 scope link"},
	{section: "routes", line: "10.244.128.0/17 via 192.0.2.2 dev eth0\n10.244.10.8/29 via 192.0.2.2 dev eth0\nblackhole 10.244.64.0/18"},
	{section: "routes", line: "10.244.11.0/24 via 192.0.2.2 dev eth0 metric 50\n10.244.12.0/24 via 192.0.2.2 dev eth0 src 192.0.2.9"},
	{section: "routes", line: "fd00:10:0:2::/64 via fd00::2 dev eth0 metric 50 pref medium\nthrow 10.244.13.0/24"},
	{section: "all-routes", line: "10.244.14.0/24 via 192.0.2.2 dev eth0 table 7"},
	{section: "all-routes", line: "default via 192.0.2.2 dev eth0 table 77"},
	{section: "all-routes", line: "local default dev lo table 100 scope host"},
	{section: "all-routes", line: "10.8.0.0/24 via 192.0.2.2 dev eth0 proto kernel"},
	{section: "routing-rules", line: "32764:\tfrom 192.0.2.0/24 lookup 77"},
	{section: "routing-rules", line: "9:\tfrom all fwmark 0x1 lookup 200"},
	{section: "all-addresses", line: address("eth0", "192.0.2.52/32")},
	{section: "all-addresses", line: address("eth1", "198.51.100.2/24 deprecated")},
	{section: "ipsec-policies", line: `src 10.244.0.0/24 dst 172.16.0.0/12 \	dir out priority 0`},
	{section: "iptables", line: "*filter\n-A INPUT -i cni0 -j ACCEPT\n:OWNER - [0:0]"},
	{section: "iptables", line: "*filter\n-A INPUT -m comment --comment \"guestcluster API\" -j ACCEPT\n:GUESTCLUSTER-PORTS - [0:0]"},
	{section: "iptables", line: "*filter\n-A INPUT -m comment --comment \"cilium health\" -j ACCEPT\n-A INPUT -m comment --comment flanneld -j ACCEPT"},
	{section: "nft", line: "table inet guestcluster-ports {\n}"},
	{section: "ipsets", line: "blocklist"},
	{section: "iscsi-targets", line: "192.0.2.7:3260,1 iqn.2001-04.com.example:disk"},
	{section: "tc-filters", line: "dev eth0 egress filter protocol all pref 2 bpf chain 0 handle 0x1 shaper.o:[tc] direct-action"},
	{section: "files", line: "1  /etc/sysctl.d/99-owner.conf"},
}

// hostWith returns the output of a host that has all tools.
func hostWith(things ...leftover) sections {
	s := sections{"roots": {"/opt/cni"}}
	for _, section := range optionalKinds {
		s[section] = nil
	}
	for _, thing := range things {
		s[thing.section] = append(s[thing.section], thing.line)
	}
	return s
}

func TestUnplugRemovesExactlyTheNewLeftovers(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		var before, fresh, owner []leftover
		for _, l := range clusterLeftovers {
			switch random.IntN(3) {
			case 0:
				before = append(before, l)
			case 1:
				fresh = append(fresh, l)
			}
		}
		for _, l := range ownerChanges {
			if random.IntN(2) == 0 {
				owner = append(owner, l)
			}
		}
		baseline, traces := parseSnapshot(hostWith(before...)), parseTraces(clusterTraces)
		got := heal(baseline, hostWith(slices.Concat(before, fresh, owner)...), traces)
		for _, l := range clusterLeftovers {
			if removed := strings.Contains(strings.Join(got, "\n"), l.removal); removed != slices.Contains(fresh, l) {
				t.Fatalf("seed %d: %q is removed: %t, in %q", seed, l.line, removed, got)
			}
		}
		if alone := heal(baseline, hostWith(slices.Concat(before, fresh)...), traces); !slices.Equal(got, alone) {
			t.Fatalf("seed %d: the owner's changes turn %q into %q", seed, alone, got)
		}
	}
}

func TestUnplugNeedsTracesForWhatLooksLikeTheOwners(t *testing.T) {
	now := hostWith(
		leftover{section: "routes", line: "10.244.1.0/24 via 192.0.2.2 dev eth0"},
		leftover{section: "all-addresses", line: address("eth0", "192.0.2.50/32 deprecated") + "\n" + address("tunl0", "192.0.2.51/32")})
	if got := unplug(parseSnapshot(hostWith()), now, traces{}); len(got) > 0 {
		t.Errorf("%q", got)
	}
}

func TestFlannelsOwnSubnetTellsItsRoutes(t *testing.T) {
	const via = " via 192.0.2.2 dev eth0"
	flannel := parseTraces(sections{"pod-cidrs": {"10.244.0.0/16"}, "flannel-subnets": {"10.244.0.65/26\nfd00:10::1/80"}})
	for route, want := range map[string]bool{
		"10.244.0.128/26" + via: true, "blackhole 10.244.0.64/26": true,
		"10.244.1.0/24" + via: false, "blackhole 10.244.0.128/26": false, "10.244.0.64/26" + via: false,
	} {
		if got := unplug(parseSnapshot(hostWith()), hostWith(leftover{section: "routes", line: route}), flannel); (len(got) > 0) != want {
			t.Errorf("%s: %q", route, got)
		}
	}
}

func TestUnplugRestoresTheLocalRuleBeforeItDeletesCiliums(t *testing.T) {
	const add, remove = "rule add pref 0 table local protocol kernel\n", "rule delete pref 100 from all lookup local\n"
	for _, c := range []struct{ before, now, want string }{
		{localRule, movedLocalRule, "-4" + add + remove},
		{localRule, localRule + "\n" + movedLocalRule, "-4" + remove},
		{localRule, "1000: from all lookup local", ""},
		{"1000: from all lookup local", movedLocalRule, ""},
	} {
		if got := strings.Join(unplug(parseSnapshot(sections{"routing-rules": {c.before}}), sections{"routing-rules": {c.now}}, traces{}), ""); got != c.want {
			t.Errorf("from %q to %q: %q", c.before, c.now, got)
		}
	}
}

func TestUnplugKeepsTheMapsOfProgramsThatMayStayAttached(t *testing.T) {
	pins := leftover{section: "ebpf-pins", line: "d /sys/fs/bpf/calico\nf /sys/fs/bpf/tc/globals/cilium_calls"}
	withoutTC := hostWith(pins)
	delete(withoutTC, "tc-filters")
	for name, now := range map[string]sections{"no tc": withoutTC, "XDP": hostWith(pins, leftover{section: "links", line: "2: eth0: <UP> mtu 1500 xdp qdisc mq"})} {
		if got := unplug(parseSnapshot(hostWith()), now, traces{}); !slices.Equal(got, removals{"rm", "/sys/fs/bpf/calico\n"}) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestFirewalldIsReloadedOnlyAfterTheUndoAndForItsStaleRules(t *testing.T) {
	for rule, want := range map[string]removals{
		"ip saddr 192.0.2.11 ip daddr 10.244.0.0/16 accept": {"firewalld", ""},
		`iifname "eth0" ip daddr 198.51.100.0/24 accept`:    nil,
	} {
		table := func(rule string) sections {
			return sections{"nft": {"table inet firewalld {\n\tchain filter_FORWARD_POLICIES {\n\t\t" + rule + "\n\t}\n}"}}
		}
		before := parseSnapshot(table("reject"))
		if got := heal(before, table(rule), traces{}); !slices.Equal(got, want) || len(unplug(before, table(rule), traces{})) > 0 {
			t.Errorf("%s: %q", rule, got)
		}
	}
}

// The first release recorded none of the optional kinds.
func TestWhatABaselineDidNotRecordIsNeitherDeletedNorCompared(t *testing.T) {
	const stored = `{"claim":{"clusterUID":"","hostUID":"","consumerUID":""},"roots":["/opt/cni"],"mounts":["/"],"state":{"user":{"root":"0"}}}`
	now := hostWith(leftover{section: "users", line: "root:0"}, leftover{section: "packages", line: "a 1"}, leftover{section: "absent-directories", line: "/var/lib/rook"})
	for _, l := range slices.Concat(clusterLeftovers, ownerChanges) {
		if slices.Contains(slices.Collect(maps.Values(optionalKinds)), l.section) {
			now[l.section] = append(now[l.section], l.line)
		}
	}
	old := parseBaseline(stored, v1alpha1.HostClaim{})
	if found := append(texts(old.State.differences(parseSnapshot(now))), heal(old.State, now, parseTraces(clusterTraces))...); len(found) > 0 {
		t.Errorf("%q", found)
	}
	if got := newSurvey(old, now).planSweep(nil).args(old.Mounts); !slices.Equal(got, []string{"root", "/opt/cni", "mount", "/"}) {
		t.Errorf("%q", got)
	}

	// A kind that is recorded as empty must stay so in the ConfigMap.
	encoded, err := json.Marshal(newBaseline(v1alpha1.HostClaim{}, hostWith()))
	if got := parseBaseline(string(encoded), v1alpha1.HostClaim{}).State.added(parseSnapshot(now), kindPackage); err != nil || len(got) != 1 {
		t.Errorf("new packages: %q, %v", got, err)
	}
}
