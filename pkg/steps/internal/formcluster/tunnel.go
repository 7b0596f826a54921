package formcluster

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

//go:embed scripts/path-mtu.sh
var pathMTUScript string

// planTunnel sets tunnelMTU if the nodes need a tunnel. One MTU serves all pods, so any two can exchange their largest packets.
func (p *provisioner) planTunnel(ctx context.Context) error {
	layout := make([]kubeadm.Node, len(p.nodes))
	for i, n := range p.nodes {
		layout[i] = n.layout()
	}
	if !p.cluster.Tunnels(layout) {
		return nil
	}
	mtus := make([]int, len(p.nodes))
	err := p.each(p.nodes, func(ctx context.Context, n *node) (err error) {
		mtus[slices.Index(p.nodes, n)], err = p.pathMTU(ctx, n)
		return err
	})(ctx)
	if err != nil {
		return err
	}
	p.tunnelMTU = slices.Min(mtus) - podnetwork.Overhead
	p.report(fmt.Sprintf("the pod network uses VXLAN on UDP port %d, with an MTU of %d", podnetwork.Port, p.tunnelMTU))
	return nil
}

func (p *provisioner) pathMTU(ctx context.Context, n *node) (int, error) {
	command := sshconn.Command{Name: "find the routes to the other nodes", Script: pathMTUScript,
		Vars: map[string]string{"address": n.facts.Prefix.Addr().String(), "unsuitable": strconv.Itoa(exitUnsuitable)}}
	for _, peer := range p.peers(n) {
		command.Args = append(command.Args, peer.Address.String())
	}
	out, err := n.shell.Run(ctx, command)
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code == exitUnsuitable {
		return 0, step.UserError("%s", exit.Excerpt())
	}
	if err != nil {
		return 0, err
	}
	mtu, err := strconv.Atoi(out)
	if err != nil || mtu <= podnetwork.Overhead {
		return 0, fmt.Errorf("%s: %.40q is not a usable MTU", command.Name, out)
	}
	return mtu, nil
}
