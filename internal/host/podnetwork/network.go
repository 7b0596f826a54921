// Package podnetwork renders the part of the built-in pod network that connects
// nodes: routes or a VXLAN tunnel, and masquerading. It does no I/O.
//
// A node needs systemd, bash, iproute2, and iptables or nft. It may be a host or a
// pod. The caller turns on forwarding, and configures a CNI plugin that gives pods
// addresses of the node's subnet, with the first as their gateway.
package podnetwork

import (
	_ "embed"
	"fmt"
	"net/netip"
	"strings"
)

const (
	// Service applies the network at boot, and repairs it.
	Service = "guestcluster-pod-network.service"
	// Script is what Service runs. With the arguments remove and a subnet, it forgets the peer that had this subnet.
	Script = dir + "/pod-network.sh"
	// Link is the tunnel's network interface.
	Link = "guestcluster0"
	// Port is the tunnel's UDP port. Flannel and Cilium use 8472 and Calico uses 4789, perhaps around or inside the cluster.
	Port = 8473
	// Overhead is the size of the headers that the tunnel adds to a packet.
	Overhead = 50
	// RouteProtocol marks the routes to peers.
	RouteProtocol = 201
	// PolicyImage has the controller that enforces NetworkPolicies. That of v2.1.0 lacks a working iptables.
	PolicyImage = "docker.io/cloudnativelabs/kube-router:v2.1.3"

	dir = "/etc/guestcluster"
)

//go:embed scripts/pod-network.sh
var script string

const unit = `[Unit]
Description=Routes and masquerading of the pod network, installed by Guestcluster
Wants=network-online.target
After=network-online.target firewalld.service iptables.service nftables.service
StartLimitIntervalSec=0

[Service]
ExecStartPre=/bin/bash ` + Script + ` once
ExecStart=/bin/bash ` + Script + ` repeat
Restart=always
RestartSec=2

[Install]
WantedBy=multi-user.target
`

// Node is a node's address, and its /24 of the pod network.
type Node struct {
	Address netip.Addr
	Subnet  netip.Prefix
}

// Network is the pod network as one node sees it.
type Network struct {
	Node
	Peers                []Node
	PodCIDR, ServiceCIDR netip.Prefix
	// TunnelMTU is the MTU of the tunnel and of all pods: the smallest between two nodes, less Overhead.
	// With zero, pod traffic is routed, and the peers must be neighbours.
	TunnelMTU int
	// KeepNodeSource makes a node's connections through the tunnel come from its Address, and not from the pod
	// network, so that the ipBlock of a NetworkPolicy can tell nodes from pods. It needs iptables.
	// It also keeps a policy controller from passing on connections to Services that have no endpoints.
	KeepNodeSource bool
}

// Files maps the paths of the node's files to their content.
func (n Network) Files() map[string]string {
	var peers strings.Builder
	for _, peer := range n.Peers {
		fmt.Fprintln(&peers, peer.Address, peer.Subnet)
	}
	settings := fmt.Sprintf("POD_CIDR=%s\nSERVICE_CIDR=%s\nNODE_CIDR=%s\nNODE_IP=%s\nPROTOCOL=%d\nTUNNEL_MTU=%d\nLINK=%s\nPORT=%d\nKEEP_NODE_SOURCE=%t\n",
		n.PodCIDR, n.ServiceCIDR, n.Subnet, n.Address, RouteProtocol, n.TunnelMTU, Link, Port, n.KeepNodeSource)
	return map[string]string{Script: script, dir + "/pod-network.env": settings, dir + "/peers": peers.String(), "/etc/systemd/system/" + Service: unit}
}
