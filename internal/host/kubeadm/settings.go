package kubeadm

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// kubeletSettings are what the patches say of one node's kubelet.
type kubeletSettings struct {
	// InitConfiguration or JoinConfiguration
	NodeRegistration struct{ KubeletExtraArgs []argument }
	Patches          struct{ Directory string }

	// KubeletConfiguration
	Authentication                             struct{ X509 struct{ ClientCAFile string } }
	TLSCertFile, TLSPrivateKeyFile, ResolvConf string
	SystemReserved                             map[string]string
}

// controlPlaneSettings are what the patches of ClusterConfiguration say of the static pods.
type controlPlaneSettings struct {
	APIServer, ControllerManager, Scheduler staticPod
	Etcd                                    struct {
		Local    staticPod
		External *struct{ CAFile, CertFile, KeyFile string }
	}
}

// settingsOf decodes the patches of some kinds as far as it can. kubeadm refuses what is not readable.
func settingsOf[T kubeletSettings | controlPlaneSettings](c *Cluster, patched ...string) (s T) {
	for _, kind := range patched {
		if merged, err := c.merge(document{kind: kind}); err == nil {
			_ = json.Unmarshal(merged, &s)
		}
	}
	return s
}

func (c *Cluster) kubeletOf(joins bool) kubeletSettings {
	if joins {
		return settingsOf[kubeletSettings](c, joinKind, kubeletKind)
	}
	return settingsOf[kubeletSettings](c, initKind, kubeletKind)
}

func (c *Cluster) controlPlane() controlPlaneSettings {
	return settingsOf[controlPlaneSettings](c, clusterKind)
}

// LeavesEtcdFlag reports whether etcd runs on the control plane and no patch sets this flag of it.
func (c *Cluster) LeavesEtcdFlag(name string) bool {
	etcd := c.controlPlane().Etcd
	_, set := lastFlag(etcd.Local.ExtraArgs, name)
	return etcd.External == nil && !set
}

// SystemReserved returns what the patches reserve on a node, as the value of the kubelet's flag.
func (c *Cluster) SystemReserved(name string, worker bool) string {
	k := c.For(name).kubeletOf(worker)
	if value, set := lastFlag(k.NodeRegistration.KubeletExtraArgs, "system-reserved"); set {
		return strings.Join(strings.Fields(value), "")
	}
	var pairs []string
	for _, resource := range slices.Sorted(maps.Keys(k.SystemReserved)) {
		pairs = append(pairs, resource+"="+k.SystemReserved[resource])
	}
	return strings.Join(pairs, ",")
}

func lastFlag(flags []argument, name string) (value string, set bool) {
	for _, a := range flags {
		if a.Name == name {
			value, set = a.Value, true
		}
	}
	return value, set
}

// SetsResolvConf reports whether the patches give the kubelet of a node a resolver file of their own.
func (c *Cluster) SetsResolvConf(name string, worker bool) bool {
	kind := initKind
	if worker {
		kind = joinKind
	}
	d, _ := c.For(name).demands(kind, kubeletKind) // kubeadm refuses what is not readable
	return d.ownResolver()
}
