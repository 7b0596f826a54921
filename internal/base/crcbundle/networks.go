package crcbundle

import "net/netip"

// MTU is that of a guest's pods. OpenShift measures it when the bundle is built, and never again.
const MTU = 1400

// These networks are fixed when a bundle is built. A guest sends no packet for one of their addresses to the outside.
var (
	PodNetwork     = netip.MustParsePrefix("10.217.0.0/22")
	ServiceNetwork = netip.MustParsePrefix("10.217.4.0/23")
	NodeNetwork    = netip.MustParsePrefix("192.168.126.0/24")
	// MasqueradeNetwork is on OVN's bridge in bundles from 4.17 on.
	MasqueradeNetwork = netip.MustParsePrefix("169.254.0.0/17")
)
