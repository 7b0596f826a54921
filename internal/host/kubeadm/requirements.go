package kubeadm

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"opdev.io/guestcluster/internal/host/hostfit"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// demands has the fields of all kinds on which a host's fitness depends.
type demands struct {
	// InitConfiguration and JoinConfiguration
	NodeRegistration struct {
		KubeletExtraArgs      []argument
		IgnorePreflightErrors []string
	}
	SkipPhases []string
	Patches    struct{ Directory string }

	// KubeletConfiguration
	EvictionHard, EvictionSoft   hostfit.Eviction
	MergeDefaultEvictionSettings bool
	ResolvConf                   *string
	EnableServer                 *bool
	Address                      string
	Port                         int

	// KubeProxyConfiguration
	Mode string

	// ClusterConfiguration
	DNS, Proxy struct{ Disabled bool }
}

// HostNeeds returns what each role of a template needs from its hosts, as far as the template tells.
// It returns nil for a template that is not valid, or whose patches kubeadm will refuse.
func HostNeeds(t *v1alpha1.HostTemplate) map[v1alpha1.HostRole]hostfit.Needs {
	c, err := New(t)
	if err != nil {
		return nil
	}
	first, readable := c.demands(initKind, kubeletKind, proxyKind, clusterKind)
	joining, alsoReadable := c.demands(joinKind, kubeletKind)
	if !readable || !alsoReadable {
		return nil
	}
	controlPlanes, workers := max(1, replicas(t.ControlPlane)), replicas(t.Workers)
	shared := hostfit.Needs{Ranges: hostfit.Ranges{Pods: c.PodCIDR, Services: c.ServiceCIDR}}
	shared.Ranges.DropsServices = first.Mode == "nftables" && !first.Proxy.Disabled && !first.skips("addon/kube-proxy")
	if c.Bridge {
		shared.Ranges.LastSubnet = c.NodeCIDR(c.APIServers + workers - 1)
	}
	bootstrap, controlPlane, worker := shared, shared, shared
	bootstrap.Ports = []string{hostfit.APIServer, hostfit.EtcdClient, hostfit.EtcdPeer}
	bootstrap.RequireControlPlaneSize(first.NodeRegistration.IgnorePreflightErrors, first.SkipPhases)

	controlPlane.Ports = []string{hostfit.APIServer}
	if c.APIServers > 1 {
		controlPlane.Ports = slices.Clone(bootstrap.Ports)
	}
	// Any of the control planes may become the first host.
	var configurations []demands
	if !t.Pivots() {
		configurations = append(configurations, first)
	}
	if c.APIServers > 1 {
		configurations = append(configurations, joining)
	}
	ownDNS := first.DNS.Disabled || first.skips("addon/coredns")
	for _, d := range configurations {
		controlPlane.RequireControlPlaneSize(d.NodeRegistration.IgnorePreflightErrors, d.SkipPhases)
		d.addKubelet(&controlPlane, controlPlanes > 1, !ownDNS)
	}
	// CoreDNS starts on the first node that is Ready. With the built-in network that is the first host, unless it is temporary.
	joining.addKubelet(&worker, true, !ownDNS && (!c.Bridge || t.Pivots()))

	if c.Bridge && controlPlanes+workers > 1 {
		between := []string{hostfit.Forward}
		if c.VXLAN {
			between = append(between, hostfit.VXLAN)
		}
		controlPlane.Ports, worker.Ports = append(controlPlane.Ports, between...), append(worker.Ports, between...)
	}
	return map[v1alpha1.HostRole]hostfit.Needs{
		v1alpha1.HostRoleBootstrap: bootstrap, v1alpha1.HostRoleControlPlane: controlPlane, v1alpha1.HostRoleWorker: worker,
	}
}

// KubeletListens reports whether the patches let an API server connect to the kubelet of the first host, or of one that joins.
func (c *Cluster) KubeletListens(joins bool) bool {
	kind := initKind
	if joins {
		kind = joinKind
	}
	d, _ := c.demands(kind, kubeletKind) // kubeadm refuses what is not readable
	return d.kubeletListens()
}

func (c *Cluster) demands(patched ...string) (d demands, readable bool) {
	for _, kind := range patched {
		if len(c.patches[kind]) == 0 {
			continue
		}
		if merged, err := c.merge(document{kind: kind}); err != nil || json.Unmarshal(merged, &d) != nil {
			return d, false
		}
	}
	return d, true
}

// addKubelet adds the needs of a node's kubelet. Remote is true if an API server on another host connects to it.
func (d demands) addKubelet(n *hostfit.Needs, remote, runsDNS bool) {
	flags := map[string]string{}
	for _, a := range d.NodeRegistration.KubeletExtraArgs {
		flags[a.Name] = a.Value
	}
	given := func(flag string) bool { _, found := flags[flag]; return found }
	if remote && d.kubeletListens() && (d.Port == 0 || d.Port == 10250) && !given("port") {
		n.Ports = append(n.Ports, hostfit.Kubelet)
	}
	// Files on the host may change the rest.
	if (d.Patches.Directory != "" && d.Patches.Directory != PatchesDir) || given("config") || given("config-dir") {
		return
	}
	n.Resolver = n.Resolver || (runsDNS && !d.ownResolver())

	hard, soft := d.EvictionHard.WithDefaults(d.MergeDefaultEvictionSettings), d.EvictionSoft
	if given("eviction-hard") {
		hard = hostfit.EvictionFlag(flags["eviction-hard"])
	}
	if given("eviction-soft") {
		soft = hostfit.EvictionFlag(flags["eviction-soft"])
	}
	// A soft threshold sets DiskPressure at once; its grace period delays only the evictions.
	for _, threshold := range slices.Concat(hard.Disks(), soft.Disks()) {
		if !given("root-dir") || !strings.HasPrefix(threshold, "nodefs.") {
			n.EvictionHard = append(n.EvictionHard, threshold)
		}
	}
}

// ownResolver reports whether a flag or the configuration names another resolver file than the default.
func (d demands) ownResolver() bool {
	_, flagged := lastFlag(d.NodeRegistration.KubeletExtraArgs, "resolv-conf")
	configured := d.ResolvConf != nil && *d.ResolvConf != ResolvConf
	return flagged || configured
}

// kubeletListens is false if the kubelet's server is off, or on loopback. Flags override the configuration file.
func (d demands) kubeletListens() bool {
	enabled, address := d.EnableServer == nil || *d.EnableServer, d.Address
	for _, a := range d.NodeRegistration.KubeletExtraArgs {
		switch a.Name {
		case "enable-server":
			enabled, _ = strconv.ParseBool(a.Value)
		case "address":
			address = a.Value
		}
	}
	ip, _ := netip.ParseAddr(address)
	return enabled && !ip.IsLoopback()
}

func (d demands) skips(addon string) bool {
	return slices.Contains(d.SkipPhases, addon) || slices.Contains(d.SkipPhases, "addon")
}
