package formcluster

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/hostfit"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// resolvingShell answers with the address of the proxy.
type resolvingShell struct {
	Shell
	address string
}

func (s resolvingShell) Run(context.Context, sshconn.Command) (string, error) { return s.address, nil }

func TestCheckNetworks(t *testing.T) {
	noResolver := func(p *provisioner) { p.nodes[0].facts.Network.Resolvers = nil }
	noTunnel := func(p *provisioner) {
		p.nodes[1].facts.Network.Blocked = []v1alpha1.BlockedTraffic{{Traffic: hostfit.VXLAN, Firewall: "ufw"}}
	}
	proxyAt := func(address string) func(*provisioner) {
		return func(p *provisioner) {
			p.job.Software.Proxy, p.nodes[0].shell = &v1alpha1.Proxy{HTTPSProxy: "http://proxy.example.com"}, resolvingShell{address: address}
		}
	}
	for name, c := range map[string]struct {
		change           func(*provisioner)
		refusal, warning string
	}{
		"no resolver": {noResolver, "/etc/resolv.conf", ""},
		"own Corefile": {func(p *provisioner) {
			noResolver(p)
			p.manifests = []manifest.Object{{Namespace: "kube-system", Name: "coredns"}}
		}, "", ""},
		"second attempt":  {func(p *provisioner) { noResolver(p); p.nodes[0].facts.Claim = &v1alpha1.HostClaim{} }, "", ""},
		"one subnet":      {noTunnel, "", ""},
		"two subnets":     {func(p *provisioner) { noTunnel(p); p.nodes[1].facts.Prefix = netip.MustParsePrefix("198.51.100.1/24") }, "blocks " + hostfit.VXLAN, ""},
		"lost proxy":      {proxyAt("10.244.1.9\n"), "proxy 10.244.1.9 overlaps podCIDR", ""},
		"proxy for nodes": {proxyAt("10.100.0.9\n"), "", "pods cannot reach the proxy 10.100.0.9"},
		"other network":   {func(p *provisioner) { p.nodes[1].facts.Network.Routes = []string{"10.0.0.0/8", "10.100.0.0/16"} }, "", "pods cannot reach the network 10.100.0.0/16"},
	} {
		t.Run(name, func(t *testing.T) {
			var log strings.Builder
			p := newProvisioner()
			p.progress, p.job.Template.Workers = &log, &v1alpha1.HostGroup{}
			p.cluster, _ = kubeadm.New(&p.job.Template)
			for i, address := range []string{"192.0.2.1/24", "192.0.2.2/24"} {
				facts := &sshhost.Facts{Prefix: netip.MustParsePrefix(address)}
				facts.Network = &v1alpha1.HostNetwork{Resolvers: []string{"192.0.2.53"}}
				p.nodes = append(p.nodes, &node{role: p.roleAt(i), index: i, facts: facts, shell: resolvingShell{}})
			}
			c.change(p)
			if err := p.checkNetworks(t.Context()); c.refusal != "" {
				wantError(t, err, step.ExitUser, c.refusal)
			} else if err != nil || !strings.Contains(log.String(), c.warning) || (log.Len() == 0) != (c.warning == "") {
				t.Errorf("%v; log: %s", err, &log)
			}
		})
	}
}
