package kubeadm

// Tunnels reports whether the built-in pod network connects these nodes by VXLAN:
// the template asks for it, or a node has a peer outside its subnet, through which it cannot route.
func (c *Cluster) Tunnels(nodes []Node) bool {
	if !c.Bridge || len(nodes) < 2 {
		return false
	}
	for _, n := range nodes {
		for _, peer := range nodes {
			if !n.Address.Contains(peer.Address.Addr()) {
				return true
			}
		}
	}
	return c.VXLAN
}
