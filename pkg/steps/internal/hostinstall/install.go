package hostinstall

import (
	"context"
	_ "embed"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

var (
	//go:embed scripts/download.sh
	downloadScript string
	//go:embed scripts/configure.sh
	configureScript string
	//go:embed scripts/install.sh
	installScript string
	//go:embed scripts/remove-peer.sh
	removePeerScript string
)

// Node is a host and its place in the cluster.
type Node struct {
	*sshhost.Facts
	ControlPlane         bool
	PodCIDR, ServiceCIDR netip.Prefix
	// Joins is true if another node runs the first control plane.
	Joins bool
	// Failover is true if the cluster's endpoint has several API servers behind it.
	Failover bool
	// Subnet is this node's part of PodCIDR. The zero value installs no pod network.
	Subnet netip.Prefix
	Peers  []podnetwork.Node
	// TunnelMTU and KeepNodeSource are those of podnetwork.Network.
	TunnelMTU      int
	KeepNodeSource bool
	// EtcHosts has lines for /etc/hosts. Only ConfigureImage adds them.
	EtcHosts string
	// RegistryHosts maps a registry to containerd's hosts.toml for it.
	RegistryHosts map[string]string
	// Machine is set under Cluster API, instead of PodCIDR, ServiceCIDR and Peers.
	Machine *Machine
}

// Machine describes a node whose user configures kubeadm, and whose peers are not known in advance.
type Machine struct {
	PodCIDRs, ServiceCIDRs []string
	// DropIns makes containerd import the files in /etc/containerd/conf.d.
	DropIns bool
}

// Install leaves containerd running and kubelet waiting for its configuration. It may be repeated.
// It returns warnings for the step's log.
func (s *Software) Install(ctx context.Context, host *sshhost.Host, node Node) (warnings []string, err error) {
	out, err := host.Unit(ctx, "install", sshconn.Command{
		Name: "install", Script: downloadScript + configureScript + installScript, Vars: s.variables(node), Args: node.podNetworkFiles(),
	})
	for line := range strings.Lines(out) {
		warning, found := strings.CutPrefix(line, "warning: ")
		if found {
			warnings = append(warnings, sshconn.Printable(warning))
		}
	}
	return warnings, err
}

// podNetworkFiles returns pairs of a path and its content.
func (n Node) podNetworkFiles() (pairs []string) {
	if !n.Subnet.IsValid() {
		return nil
	}
	files := podnetwork.Network{
		Node:  podnetwork.Node{Address: n.Prefix.Addr(), Subnet: n.Subnet},
		Peers: n.Peers, PodCIDR: n.PodCIDR, ServiceCIDR: n.ServiceCIDR, TunnelMTU: n.TunnelMTU, KeepNodeSource: n.KeepNodeSource,
	}.Files()
	for _, path := range slices.Sorted(maps.Keys(files)) {
		pairs = append(pairs, path, files[path])
	}
	return pairs
}

// RemovePeer returns the change that deletes a node's route and firewall rule for a peer that has left.
func RemovePeer(peer podnetwork.Node) sshconn.Command {
	return sshconn.Command{Name: "remove a peer", Script: removePeerScript, Vars: map[string]string{
		"address": peer.Address.String(), "subnet": peer.Subnet.String(), "pod_network": podnetwork.Script,
	}}
}

// variables are the input of the scripts.
func (s *Software) variables(n Node) map[string]string {
	var peers strings.Builder
	for _, p := range n.Peers {
		peers.WriteString(p.Address.String() + "\n")
	}
	pods, services := []string{n.PodCIDR.String()}, []string{n.ServiceCIDR.String()}
	if n.Machine != nil {
		pods, services = n.Machine.PodCIDRs, n.Machine.ServiceCIDRs
	}
	noProxy := egress.Config{Proxy: s.proxy}.NoProxy(slices.Concat([]string{"localhost", "127.0.0.1", n.InternalIP}, pods, services)...)
	vars := map[string]string{
		"origin": "https:/", "arch": n.Architecture, "image_repository": s.imageRepository,
		"kubernetes_version": s.kubernetes, "containerd_version": s.containerd, "runc_version": s.runc, "cni_version": s.cniPlugins,
		"http_proxy": s.proxy.HTTPProxy, "https_proxy": s.proxy.HTTPSProxy, "no_proxy": noProxy,
		"trusted_ca": s.ca, "drop_in": s.dropIn, "resolv_conf": kubeadm.ResolvConf,
		"node_ip": n.Prefix.Addr().String(), "interface": n.Interface, "provider_id": hostjob.ProviderID(n.MachineID),
		"resolver_file": n.ResolvConf, "resolver_text": strings.TrimSpace(n.ResolvConfText), "ssh_interface": n.SSHInterface,
		"control_plane": strconv.FormatBool(n.ControlPlane), "api_port": strconv.Itoa(kubeadm.APIPort),
		"joins": strconv.FormatBool(n.Joins), "failover": strconv.FormatBool(n.Failover), "machine": strconv.FormatBool(n.Machine != nil),
		"pod_cidr": strings.Join(pods, " "), "service_cidr": strings.Join(services, " "), "peers": peers.String(), "subnet": "",
		"tunnel_mtu": strconv.Itoa(n.TunnelMTU), "config_path": hostsoftware.ConfigPath(s.dropIn),
		"drop_ins": strconv.FormatBool(n.Machine != nil && n.Machine.DropIns),
	}
	registries := slices.Sorted(maps.Keys(n.RegistryHosts))
	vars["registries"] = strings.Join(registries, " ")
	for i, registry := range registries {
		vars["registry_hosts_"+strconv.Itoa(i)] = n.RegistryHosts[registry]
	}
	if s.mirror != "" {
		vars["origin"] = s.mirror
	}
	if n.Subnet.IsValid() {
		vars["subnet"], vars["pod_network_service"] = n.Subnet.String(), podnetwork.Service
	}
	return vars
}
