package kubeadm

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestTunnels(t *testing.T) {
	for _, tt := range []struct {
		cni       v1alpha1.HostCNI
		addresses string
		want      bool
	}{
		{"", "192.0.2.10/24 192.0.2.11/24", false},
		{"Bridge", "192.0.2.10/24 192.0.2.11/25", false},
		{"", "192.0.2.10/24 192.0.2.200/25", true},
		{"Bridge", "192.0.2.10/24 192.0.2.11/24 198.51.100.1/24", true},
		{"", "192.0.2.10/32 192.0.2.11/32", true},
		{"", "192.0.2.10/32", false},
		{"VXLAN", "192.0.2.10/24 192.0.2.11/24", true},
		{"VXLAN", "192.0.2.10/24", false},
		{"None", "192.0.2.10/24 198.51.100.1/24", false},
	} {
		c, err := New(&template{CNI: tt.cni})
		if err != nil {
			t.Fatal(err)
		}
		var nodes []Node
		for address := range strings.FieldsSeq(tt.addresses) {
			nodes = append(nodes, Node{Name: address, Address: netip.MustParsePrefix(address)})
		}
		if err := c.CheckLayout(nodes); err != nil || c.Tunnels(nodes) != tt.want {
			t.Errorf("%+v: got %t, %v", tt, c.Tunnels(nodes), err)
		}
	}
}

// Nodes are routed exactly if the narrowest of their subnets holds them all.
func TestNeighboursStayRouted(t *testing.T) {
	c, random := Cluster{Bridge: true}, rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		nodes, narrowest, differing := make([]Node, 2+random.IntN(3)), 0, byte(0)
		for i := range nodes {
			last, bits := byte(random.IntN(64)), 24+random.IntN(5)
			nodes[i].Address = netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, last}), bits)
			narrowest, differing = max(narrowest, bits), differing|(last^nodes[0].Address.Addr().As4()[3])
		}
		if want := int(differing)>>(32-narrowest) != 0; c.Tunnels(nodes) != want {
			t.Fatalf("%v: want %t", nodes, want)
		}
	}
}
