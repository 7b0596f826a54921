//go:build e2e

package hosttests_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

func TestCheckSelectsTheNodeAddress(t *testing.T) {
	w := newWorldWith(t, hosts.Variants{76: hosts.TwoCards, 77: hosts.Ordinary})
	h, bastion := w.hosts[0], w.target(1).Server
	for name, c := range map[string]struct {
		change func(*hostjob.Target)
		want   string
	}{
		"name":       {func(*hostjob.Target) {}, h.IPv4()},
		"IPv6":       {func(t *hostjob.Target) { t.Address = h.IPv6() }, h.IPv4()},
		"bastion":    {func(t *hostjob.Target) { t.Bastion = &bastion }, h.IPv4()},
		"entry":      {func(t *hostjob.Target) { t.NodeAddress = h.SecondCardIPv4() }, h.SecondCardIPv4()},
		"older Host": {func(t *hostjob.Target) { t.NodeAddressSource = v1alpha1.NodeAddressFromDefaultRoute }, h.SecondCardIPv4()},
	} {
		w.run(name, func(t *testing.T) {
			target := w.target(0)
			target.Address, target.NodeAddressSource = h.DNSName(), v1alpha1.NodeAddressFromSSH
			c.change(&target)
			report := w.check(target)[0]
			if w.wantReport(report, ""); report.NodeInfo.InternalIP != c.want || report.NodeInfo.Network.SSHIP != h.IPv4() {
				t.Errorf("%s, want %s: %+v", report.NodeInfo.InternalIP, c.want, report.NodeInfo.Network)
			}
		})
	}

	target, _ := w.claim(0, "")
	target.NodeAddress = "192.0.2.99"
	if _, err := w.tryClaim(target); !strings.Contains(fmt.Sprint(err), "lacks the address 192.0.2.99") {
		t.Errorf("claim: %v", err)
	}
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
	w.wantReport(w.check(target)[0], v1alpha1.ReasonHostUnsupported, "nodeAddress", h.SecondCardIPv4())
}

func TestCheckFindsWhatAPoolWouldLack(t *testing.T) {
	w := newWorld(t, 78)
	needs := kubeadm.HostNeeds(&v1alpha1.HostTemplate{KubeadmPatches: "{kind: KubeletConfiguration, evictionHard: {imagefs.inodesFree: 5%}}"})
	const restore = "cat /run/resolv.saved >/etc/resolv.conf"
	w.sh(0, "cp /etc/resolv.conf /run/resolv.saved")
	for name, c := range map[string]struct{ do, undo, want string }{
		"nothing": {"", "", ""},
		"inodes": {"mkdir /var/lib/containerd; mount -t tmpfs -o size=3g,nr_inodes=40000 x /var/lib/containerd; cd /var/lib/containerd; seq 38500 | xargs mkdir",
			"umount /var/lib/containerd; rmdir /var/lib/containerd", "imagefs.inodesFree<5%"},
		"loopback resolver":       {"echo nameserver 127.0.0.1 >/etc/resolv.conf", restore, "/etc/resolv.conf has no resolver"},
		"resolver with upstream":  {"install -D /run/resolv.saved /run/dnsmasq/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf", restore + "; rm -r /run/dnsmasq", ""},
		"resolver among Services": {"echo nameserver 10.100.0.53 >/etc/resolv.conf; ip route add unreachable 10.100.0.53", restore + "; ip route del 10.100.0.53", "serviceCIDR"},
		"address among pods":      {"ip address add 10.244.0.7/24 dev eth0", "ip address del 10.244.0.7/24 dev eth0", "10.244.0.7/24 overlaps podCIDR"},
	} {
		w.run(name, func(t *testing.T) {
			w.sh(0, c.do)
			defer w.sh(0, c.undo)
			report := w.check(w.target(0))[0]
			w.wantReport(report, "")
			report.NodeInfo.CPUs, report.NodeInfo.MemoryMiB = 0, 0 // those of the machine
			lacks := strings.Join(needs[v1alpha1.HostRoleControlPlane].Lacks(report.NodeInfo), "; ")
			if !strings.Contains(lacks, c.want) || (lacks == "") != (c.want == "") {
				t.Errorf("the host lacks %q, want %q", lacks, c.want)
			}
		})
	}
	w.sh(0, "install -D /dev/null /var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db")
	w.wantReport(w.check(w.target(0))[0], v1alpha1.ReasonHostOccupied, "the folder /var/lib/containerd (", "Docker")
}

// The kernel decides what is blocked. These rules do not depend on the source, so the check must agree exactly.
func TestCheckAgreesWithTheFirewall(t *testing.T) {
	w := newWorld(t, 78, 79)
	ports := []string{"6443", "10250", "2379", "2380"}
	const input = `nft 'table inet owner { set open { type inet_service; elements = { 22, 2379 }; }; chain in { type filter hook input priority 0; %s; }; }'`
	for name, rules := range map[string]string{
		"none":     "",
		"only SSH": fmt.Sprintf(input, "policy drop; ct state vmap { established : accept, invalid : drop }; iif lo accept; tcp dport 22 accept"),
		"sets":     fmt.Sprintf(input, `tcp dport @open accept; iifname "eth*" tcp dport 6000-7000 accept; ct state new drop`),
		"iptables": "iptables -N own; iptables -A INPUT -j own; iptables -A own -p tcp -m multiport --dports 22,10250 -j RETURN; " +
			"iptables -A own -m conntrack --ctstate NEW -m comment --comment '-j ACCEPT' -j DROP",
		"a long list of banned addresses": `nft 'table ip filter { set banned { type ipv4_addr; }
  chain INPUT { type filter hook input priority 0; ip saddr @banned drop; tcp dport 6443 drop; }; }'
for n in {0..127}; do nft add element ip filter banned { 198.18.$n.{1..250}, }; done`,
	} {
		w.run(name, func(t *testing.T) {
			w.sh(0, "nft flush ruleset; "+rules)
			report := w.check(w.target(0))[0]
			w.wantReport(report, "")
			for _, port := range ports {
				// Nothing listens, so an open port refuses at once.
				probe := "timeout 1 bash -c ': </dev/tcp/" + w.hosts[0].IPv4() + "/" + port + "' 2>/dev/null || echo $?"
				dropped := w.sh(1, probe) == "124"
				if reported := slices.ContainsFunc(report.NodeInfo.Network.Blocked, func(b v1alpha1.BlockedTraffic) bool { return b.Traffic == port+"/tcp" }); reported != dropped {
					t.Errorf("%s is dropped: %t; the check reports %v", port, dropped, report.NodeInfo.Network.Blocked)
				}
			}
		})
	}
}

func TestProvisionWithALocalResolverAndTwoCards(t *testing.T) {
	w := newWorldWith(t, hosts.Variants{80: hosts.TwoCards})
	c := newCluster(w)
	c.job.Nodes[0].Address, c.job.Nodes[0].NodeAddressSource = w.hosts[0].DNSName(), v1alpha1.NodeAddressFromSSH
	upstream := w.sh(0, "grep -m1 ^nameserver /etc/resolv.conf")
	w.sh(0, "echo nameserver 127.0.0.1 >/etc/resolv.conf")
	c.wantFailure(step.ExitUser, "/etc/resolv.conf")
	w.sh(0, "test ! -e /var/lib/guestcluster; echo "+upstream+" >>/etc/resolv.conf")

	w.must(<-c.start(w.ctx))
	c.equal("the resolver of pods", w.sh(0, "cat "+kubeadm.ResolvConf), upstream)
	c.equal("the Node's address", w.sh(0, "source /etc/guestcluster/kubelet.env; echo $NODE_IP"), w.hosts[0].IPv4())
	c.release()
}
