//go:build e2e

package podnetwork_test

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/host/podnetwork"
)

const (
	tunnelMTU = 1500 - podnetwork.Overhead
	// udpHeaders is the size of the IP and UDP headers.
	udpHeaders = 28
)

// exchange sends a packet of a size to an address and back, and returns the source that the receiver saw, or "nothing".
// The sender chooses its address unless source is set.
func (l *lab) exchange(from, source, to, address string, size int) string {
	l.t.Helper()
	var client, server *net.UDPConn
	l.in(to, func() (err error) {
		server, err = net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(address)})
		return err
	})
	defer server.Close()
	l.in(from, func() (err error) {
		client, err = net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(source)})
		return err
	})
	defer client.Close()
	packet, deadline := make([]byte, size-udpHeaders), time.Now().Add(2*time.Second)
	l.must(client.SetDeadline(deadline))
	l.must(server.SetDeadline(deadline))
	if _, err := client.WriteTo(packet, server.LocalAddr()); err != nil {
		return "nothing"
	}
	_, sender, err := server.ReadFromUDP(packet)
	if err != nil {
		return "nothing"
	}
	_, err = server.WriteTo(packet, sender)
	l.must(err)
	if n, err := client.Read(packet); err != nil || n != len(packet) {
		return "nothing"
	}
	return sender.IP.String()
}

func podIP(i int) string { return fmt.Sprintf("10.244.%d.2", i) }

func (l *lab) podsTalk(i, j int) bool {
	return l.exchange(pod(i), "", pod(j), podIP(j), 100) == podIP(i)
}

func (l *lab) equal(what, got, want string) {
	l.t.Helper()
	if got != want {
		l.t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func (l *lab) dropped() string {
	return l.sh("router", "nft list counter ip check dropped | grep -o 'packets [0-9]*'")
}

func TestTunnelCrossesARouterThatDropsPodAddresses(t *testing.T) {
	for _, firewall := range []string{"iptables", "nft"} {
		t.Run(firewall, func(t *testing.T) {
			l := newLab(t, firewall)
			for _, address := range []string{"192.0.2.10/24", "198.51.100.10/24", "203.0.113.10/32"} {
				l.addNode(address)
			}
			l.install(tunnelMTU)
			l.run(0, "once")
			if firewall == "iptables" {
				l.sh(node(0), "iptables -P FORWARD DROP")
			}
			for i, n := range l.nodes {
				for j, peer := range l.nodes {
					if i == j {
						continue
					}
					what := fmt.Sprintf("from %d to %d: ", i, j)
					l.equal(what+"pod to pod", l.exchange(pod(i), "", pod(j), podIP(j), tunnelMTU), podIP(i))
					l.equal(what+"pod to node", l.exchange(pod(i), "", node(j), peer.Address.String(), 100), n.Address.String())
					for _, source := range []string{"", n.Address.String()} {
						l.equal(what+"node to pod", l.exchange(node(i), source, pod(j), podIP(j), tunnelMTU), fmt.Sprintf("10.244.%d.1", i))
					}
				}
				l.equal("fragments of the largest packets", l.sh(node(i), "nstat -asz IpFragCreates | grep -o ' [0-9]* ' | xargs"), "0")
			}
			l.equal("dropped by the router", l.dropped(), "packets 0")

			t.Log("a narrower hop between the nodes fragments the tunnel's packets")
			l.sh("router", "ip route change 203.0.113.10 dev port2 mtu 1300")
			l.equal("pod to pod", l.exchange(pod(0), "", pod(2), podIP(2), tunnelMTU), podIP(0))

			t.Log("without the tunnel, the router drops pod traffic")
			l.sh(node(2), "ip link delete "+podnetwork.Link)
			if l.podsTalk(2, 0) || l.dropped() == "packets 0" {
				t.Error("the router has let a pod address through")
			}
		})
	}
}

// A NetworkPolicy admits the API server by its node's address.
func TestTunnelCanKeepTheAddressOfANode(t *testing.T) {
	l := newLab(t, "iptables")
	l.addNode("198.51.100.10/32")
	l.addNode("203.0.113.10/32")
	l.keepNodeSource = true
	l.install(tunnelMTU)
	l.run(0, "once")
	for i, n := range l.nodes {
		j, own := 1-i, n.Address.String()
		l.equal("node to pod", l.exchange(node(i), "", pod(j), podIP(j), tunnelMTU), own)
		l.equal("pod to pod", l.exchange(pod(i), "", pod(j), podIP(j), tunnelMTU), podIP(i))
		l.equal("pod to node", l.exchange(pod(i), "", node(j), l.nodes[j].Address.String(), 100), own)
		l.equal("routing rules", l.sh(node(i), "ip rule | grep -c fwmark"), "1")
	}
	l.equal("dropped by the router", l.dropped(), "packets 0")
}

// kube-router accepts what the policies allow, before kube-proxy's rules and ours.
func TestServiceWithoutRulesIsRefusedBehindAPolicyController(t *testing.T) {
	l := newLab(t, "iptables")
	l.addPrograms("nft")
	l.addNode("192.0.2.10/24")
	l.keepNodeSource = true
	l.install(0)
	l.run(0, "once")
	l.sh(node(0), "iptables -I FORWARD -j ACCEPT")
	var err error
	l.in(pod(0), func() error {
		_, err = net.DialTimeout("tcp", "10.96.0.1:443", 2*time.Second)
		return nil
	})
	if !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got %v, want a refused connection", err)
	}
}

// iptables can add a rule to a chain that has one of nft's own, but it cannot find it there.
func TestEachRuleIsAddedOnceBesideRulesThatIptablesCannotRead(t *testing.T) {
	l := newLab(t, "iptables")
	l.addPrograms("nft")
	l.addNode("192.0.2.10/24")
	l.addNode("192.0.2.11/24")
	l.sh(node(0), `nft 'table ip filter { chain FORWARD { type filter hook forward priority 0; policy drop; ct state invalid drop; }; }
		table ip nat { chain POSTROUTING { type nat hook postrouting priority 100; ct status dnat accept; }; }
		table ip mangle { chain PREROUTING { type filter hook prerouting priority -150; ct state invalid drop; }; }'`)
	l.keepNodeSource = true
	l.install(tunnelMTU)
	const ours = "nft --stateless list ruleset 2>/dev/null | grep ' counter ' | sort"
	first := l.sh(node(0), ours)
	l.equal("the number of rules", fmt.Sprint(strings.Count(first, " counter ")), "6")
	l.run(0, "once")
	l.equal("after another round", l.sh(node(0), ours), first)
	l.equal("pod to pod", l.exchange(pod(0), "", pod(1), podIP(1), 100), podIP(0))

	l.sh(node(0), "nft 'flush chain ip filter FORWARD; add rule ip filter FORWARD ct state invalid drop'")
	l.run(0, "once")
	l.equal("after the owner has reloaded the chain", l.sh(node(0), ours), first)
}

// neighbours returns three nodes on the switch.
func neighbours(t *testing.T, mtu int) *lab {
	l := newLab(t, "nft")
	for i := range 3 {
		l.addNode(fmt.Sprintf("192.0.2.1%d/24", i))
	}
	l.install(mtu)
	return l
}

func TestNeighboursAreRouted(t *testing.T) {
	l := neighbours(t, 0)
	l.equal("pod to pod", l.exchange(pod(0), "", pod(1), podIP(1), 1500), podIP(0))
	l.equal("route", l.sh(node(0), "ip route show 10.244.1.0/24; ip link show type vxlan"), "10.244.1.0/24 via 192.0.2.11 dev eth0 proto 201")
}

func TestServiceRepairsAtOnce(t *testing.T) {
	const state = "{ ip route show proto 201; ip -4 neighbour show nud permanent; bridge fdb | grep dst; } | sort"
	for mtu, faults := range map[int][]string{
		0: {
			"ip route flush proto 201",
			"ip link set eth0 down; sleep 0.2; ip link set eth0 up",
			"ip address flush dev eth0; sleep 0.2; ip address add 192.0.2.10/24 dev eth0",
		},
		tunnelMTU: {
			"ip route flush proto 201",
			"ip link set " + podnetwork.Link + " down",
			"ip address flush dev " + podnetwork.Link,
			"ip link delete " + podnetwork.Link,
		},
	} {
		t.Run(fmt.Sprint("tunnel MTU ", mtu), func(t *testing.T) {
			l := neighbours(t, mtu)
			want := l.sh(node(0), state)
			l.serve(0)
			for _, fault := range faults {
				l.sh(node(0), fault)
				l.eventually(fault, func() bool { return l.sh(node(0), state) == want && l.podsTalk(0, 1) })
			}
			// A service that reacted to its own changes would keep starting processes.
			l.eventually("rest", func() bool {
				return l.sh(node(0), "a=$(cat /proc/sys/kernel/ns_last_pid); sleep 0.3; echo $(($(cat /proc/sys/kernel/ns_last_pid) - a))") == "2"
			})
		})
	}
}

func TestRemovedPeerStaysRemoved(t *testing.T) {
	for _, mtu := range []int{0, tunnelMTU} {
		t.Run(fmt.Sprint("tunnel MTU ", mtu), func(t *testing.T) {
			l := neighbours(t, mtu)
			for range 2 {
				l.run(1, "remove", l.nodes[0].Subnet.String())
				left := l.sh(node(1), "ip route; ip neighbour show nud permanent; bridge fdb; cat "+l.roots[1]+"/etc/guestcluster/peers")
				if strings.Contains(left, "10.244.0.") || strings.Contains(left, "192.0.2.10") {
					t.Errorf("the peer remains:\n%s", left)
				}
				if !l.podsTalk(1, 2) {
					t.Error("another peer was removed")
				}
				l.run(1, "once")
			}
		})
	}
}
