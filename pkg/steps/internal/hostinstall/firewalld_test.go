package hostinstall

import (
	"net/netip"
	"testing"
)

const lan = "network 192.168.1.5/24 dev eth0\nroute default via 192.168.1.1 dev eth0\n"

var openedNetworks = []struct{ name, listing, pods, want string }{
	{"a separate range", lan, "10.244.0.0/16", ""},
	{"a range around the host's", lan, "192.168.0.0/16", "192.168.1.0/24"},
	{"a range within the host's", lan, "192.168.1.128/25", "192.168.1.0/24"},
	{"IPv6", "network fd00:1::5/64 dev eth0", "fd00::/16", "fd00:1::/64"},
	{"a network behind a router", lan + "route 10.244.7.0/24 via 192.168.1.1 dev eth0", "10.244.0.0/16", "10.244.7.0/24"},
	{"a route to one address", lan + "route 10.244.7.1 via 192.168.1.1 dev eth0", "10.244.0.0/16", "10.244.7.1/32"},
	{"a wider route through a router", lan + "route 10.0.0.0/8 via 192.168.1.1 dev eth0", "10.244.0.0/16", ""},
	{"a wider route through a tunnel", lan + "route 10.0.0.0/8 dev wg0 scope link", "10.244.0.0/16", ""},
	{"half of all IPv6 addresses through a tunnel", "route 8000::/1 dev wg0 metric 1024 pref medium", "fd00::/48", ""},
	{"a tunnel to a part of the range", lan + "route 10.244.7.0/24 dev wg0 scope link", "10.244.0.0/16", "10.244.7.0/24"},
	{"the range is trusted", lan + "  sources: ipset:a 192.168.0.0/16", "192.168.0.0/16", ""},
	{"the network is trusted", lan + "  sources: 192.168.1.0/24", "192.168.0.0/16", ""},
	{"one neighbor is trusted", lan + "  sources: 192.168.1.9", "192.168.0.0/16", "192.168.1.0/24"},
	{"the interface is trusted", lan + "  interfaces: eth1 eth0", "192.168.0.0/16", ""},
}

func TestOpenedNetwork(t *testing.T) {
	for _, tt := range openedNetworks {
		want, _ := netip.ParsePrefix(tt.want)
		if got := openedNetwork(tt.listing, netip.MustParsePrefix(tt.pods)); got != want {
			t.Errorf("%s: got %s, want %s", tt.name, got, want)
		}
	}
}

func FuzzOpenedNetwork(f *testing.F) {
	for _, tt := range openedNetworks {
		f.Add(tt.listing, tt.pods)
	}
	f.Fuzz(func(t *testing.T, listing, text string) {
		pods := parseNetwork(text)
		if got := openedNetwork(listing, pods); got.IsValid() && !got.Overlaps(pods) {
			t.Errorf("%s does not overlap %s", got, pods)
		}
	})
}
