package kubeadm

import (
	"encoding/binary"
	"fmt"
	"net/netip"
)

// Node is a host's place in the network.
type Node struct {
	Name string
	// Address is the Node's address, with the prefix length of its subnet.
	Address netip.Prefix
}

// CheckLayout returns the reason why the nodes cannot form the cluster, or nil.
func (c *Cluster) CheckLayout(nodes []Node) error {
	for i, n := range nodes {
		if n.Address.Overlaps(c.PodCIDR) {
			return fmt.Errorf("host %s (%s) overlaps podCIDR %s; set another podCIDR", n.Name, n.Address, c.PodCIDR)
		}
		if n.Address.Overlaps(c.ServiceCIDR) {
			return fmt.Errorf("host %s (%s) overlaps serviceCIDR %s; set another serviceCIDR", n.Name, n.Address, c.ServiceCIDR)
		}
		for _, other := range nodes[:i] {
			if err := c.checkPair(other, n); err != nil {
				return err
			}
		}
	}
	return c.checkSize(len(nodes))
}

func (c *Cluster) checkPair(a, b Node) error {
	if a.Address.Addr() == b.Address.Addr() {
		return fmt.Errorf("hosts %s and %s have the same address %s; list each by an address that the other can reach, or set nodeAddress in their entries of the inventory", a.Name, b.Name, a.Address.Addr())
	}
	return nil
}

// NodeCIDR is the part of the pod network that belongs to the node with this index.
func (c *Cluster) NodeCIDR(index int) netip.Prefix {
	address := c.PodCIDR.Addr().As4()
	binary.BigEndian.PutUint32(address[:], binary.BigEndian.Uint32(address[:])+uint32(index)<<(32-nodeBits))
	return netip.PrefixFrom(netip.AddrFrom4(address), nodeBits)
}
