package formcluster

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/hostfit"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

const resolveScript = `for name; do timeout 10 getent ahostsv4 "$name" | sed -n '1s/ .*//p' || true; done`

// checkNetworks refuses what the allocation could not judge: the resolvers of a template with
// manifests, the tunnels that the hosts' subnets call for, and a proxy that is given by name.
func (p *provisioner) checkNetworks(ctx context.Context) error {
	byRole := kubeadm.HostNeeds(&p.job.Template)
	var layout []kubeadm.Node
	for _, n := range p.nodes {
		layout = append(layout, n.layout())
	}
	tunnels := p.cluster.Tunnels(layout) && len(p.controlPlanes())+len(p.workers()) > 1
	configuresDNS := slices.ContainsFunc(p.manifests, func(o manifest.Object) bool { return o.Namespace == "kube-system" && o.Name == "coredns" })
	for _, n := range p.nodes {
		if n.facts.Claim != nil { // an earlier attempt passed, and has changed the host
			return nil
		}
		needs := hostfit.Needs{Ranges: byRole[n.role].Ranges}
		needs.Resolver = byRole[n.role].Resolver && !configuresDNS
		if tunnels && !n.isBootstrap() {
			needs.Ports = []string{hostfit.VXLAN}
		}
		if lacks := needs.Lacks(&n.facts.HostNodeInfo); len(lacks) > 0 {
			return p.hostError(n, step.UserError("%s", strings.Join(lacks, "; ")))
		}
		p.warnOfOverlaps(n, needs.Ranges)
	}
	return p.each(p.nodes[:1], func(ctx context.Context, n *node) error { return p.checkProxy(ctx, n, byRole[n.role].Ranges) })(ctx)
}

// warnOfOverlaps reports the networks of a host that lie in a range without keeping the cluster from working.
func (p *provisioner) warnOfOverlaps(n *node, ranges hostfit.Ranges) {
	if n.facts.Network == nil {
		return
	}
	for _, text := range slices.Concat(n.facts.Network.Addresses, n.facts.Network.Routes) {
		if network, err := netip.ParsePrefix(text); err == nil && ranges.HidesFromPods(network.Addr()) {
			p.report(fmt.Sprintf("warning: pods cannot reach the network %s of host %s, which %s", network, n.Name, ranges.Overlap(network)))
		}
	}
}

func (p *provisioner) checkProxy(ctx context.Context, n *node, ranges hostfit.Ranges) error {
	names := hostfit.ProxyHosts(p.job.Software.Proxy)
	if len(names) == 0 {
		return nil
	}
	out, err := n.shell.Run(ctx, sshconn.Command{Name: "resolve the proxy", Script: resolveScript, Args: names})
	if err != nil {
		return err
	}
	for text := range strings.FieldsSeq(out) {
		if problem := ranges.ProxyProblem(text); problem != "" {
			return step.UserError("%s", problem)
		}
		if address, err := netip.ParseAddr(text); err == nil && ranges.HidesFromPods(address) {
			p.report(fmt.Sprintf("warning: pods cannot reach the proxy %s, which %s", address, ranges.Overlap(netip.PrefixFrom(address, 32))))
		}
	}
	return nil
}
