package cloudconfig

import (
	"regexp"
	"slices"

	"go.yaml.in/yaml/v3"
)

var mentionsAPIEndpoint = regexp.MustCompile(`(?i)advertise.?address|localAPIEndpoint`)

// DefaultAdvertiseAddress makes a control plane advertise its API server and etcd at the Node's
// address. kubeadm would take that of the default route, at which other nodes may not reach it.
// Data that chooses either address stays as it is, and so does data whose commands or files may do so.
func (c *Config) DefaultAdvertiseAddress(address string) error {
	maySet := func(f File) bool { return !f.isKubeadmConfig() && mentionsAPIEndpoint.MatchString(f.Content) }
	if mentionsAPIEndpoint.MatchString(c.BootScript+c.RunScript) || slices.ContainsFunc(c.Files, maySet) {
		return nil
	}
	for i, f := range c.Files {
		if !f.isKubeadmConfig() {
			continue
		}
		node, found := findKubeadmNode(f.Content)
		if !found || !node.leavesAddressOpen(address) {
			continue
		}
		err := c.Files[i].editKubeadmNode("advertiseAddress", func(kind string, parent *yaml.Node) {
			if kind != node.Kind {
				return
			}
			if kind == "JoinConfiguration" {
				parent = ensureKey(parent, "controlPlane", yaml.MappingNode)
			}
			ensureKey(ensureKey(parent, "localAPIEndpoint", yaml.MappingNode), "advertiseAddress", yaml.ScalarNode).SetString(address)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// leavesAddressOpen says whether this is a control plane that has no advertiseAddress, and whose Node gets the given address.
func (n kubeadmNode) leavesAddressOpen(address string) bool {
	if own := n.NodeRegistration.KubeletExtraArgs["node-ip"]; own != "" && own != address {
		return false
	}
	if n.Kind == "InitConfiguration" {
		return n.LocalAPIEndpoint.AdvertiseAddress == ""
	}
	return n.ControlPlane != nil && n.ControlPlane.LocalAPIEndpoint.AdvertiseAddress == ""
}
