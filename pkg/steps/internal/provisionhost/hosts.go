package provisionhost

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"opdev.io/guestcluster/internal/hostjob"
	"opdev.io/guestcluster/internal/kubeadm"
	"opdev.io/guestcluster/internal/sshconn"
	"opdev.io/guestcluster/internal/sshhost"
	"opdev.io/guestcluster/pkg/redact"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/step"
)

// certificateBackdate is how long before their creation kubeadm's certificates become valid.
const certificateBackdate = 5 * time.Minute

type node struct {
	hostjob.Target
	index int
	host  *sshhost.Host
	facts *sshhost.Facts
	// ahead is the host's clock minus the step's.
	ahead time.Duration
}

func (n *node) layout() kubeadm.Node { return kubeadm.Node{Name: n.Name, Address: n.facts.Prefix} }

func (n *node) disconnect() {
	if n.host != nil {
		n.host.Close()
		n.host = nil
	}
}

// each works on a bounded number of hosts at once. The first error cancels the others and names its host.
func (p *provisioner) each(nodes []*node, work func(context.Context, *node) error) phase {
	return func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(p.parallel)
		for _, n := range nodes {
			group.Go(func() error {
				if n.index >= p.parallel { // open connections are bounded too
					defer n.disconnect()
				}
				err := p.connect(ctx, n)
				if err == nil {
					err = work(ctx, n)
				}
				return p.hostError(n, err)
			})
		}
		return group.Wait()
	}
}

func (p *provisioner) connect(ctx context.Context, n *node) (err error) {
	if n.host != nil || ctx.Err() != nil {
		return ctx.Err()
	}
	n.host, err = sshhost.New(n.Target, sshconn.Options{Credentials: p.credentialsDir, Dial: p.env.Dial, Reconnect: p.reconnect, Progress: p.progress})
	return err
}

// hostError logs a failed script's output, whose last line is the cause.
func (p *provisioner) hostError(n *node, err error) error {
	if err == nil {
		return nil
	}
	code, cause := step.ExitCode(err), err.Error()
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && strings.TrimSpace(exit.Stderr) != "" {
		output := redact.Text(strings.TrimSpace(exit.Stderr))
		last := strings.LastIndexByte(output, '\n') + 1
		fmt.Fprint(p.progress, output[:last])
		cause = exit.Name + ": " + output[last:]
		if exit.Code == exitInvalidConfig {
			code, cause = step.ExitUser, "kubeadm refuses the kubeadmPatches: "+output[last:]
		}
	}
	return &step.Error{Code: code, Err: fmt.Errorf("host %s (%s): %s", n.Name, n.Address, redact.Text(cause))}
}

func (p *provisioner) inspect(ctx context.Context, n *node) (err error) {
	if n.facts, err = n.host.Inspect(ctx); err != nil {
		return err
	}
	n.ahead = n.facts.Time.Sub(p.clock.Now())
	if !n.facts.Prefix.IsValid() {
		return step.UserError("no IPv4 address was found; a Node needs one")
	}
	return nil
}

func (p *provisioner) checkLayout(context.Context) error {
	first := p.nodes[0]
	if first.ahead > certificateBackdate {
		return clockError(first, "the management cluster", first.ahead)
	}
	layout := make([]kubeadm.Node, len(p.nodes))
	for i, n := range p.nodes {
		if ahead := first.ahead - n.ahead; ahead > certificateBackdate {
			return clockError(first, "host "+n.Name, ahead)
		}
		layout[i] = n.layout()
	}
	if err := p.cluster.CheckLayout(layout); err != nil {
		return step.UserError("%w", err)
	}
	return nil
}

func clockError(n *node, other string, ahead time.Duration) error {
	return step.UserError("the clock of host %s is %s ahead of %s, which would reject its certificates; synchronize the clocks", n.Name, ahead.Round(time.Second), other)
}

func (p *provisioner) claimHosts(ctx context.Context) error {
	store, err := sshhost.NewStore(p.env.Config, p.namespace)
	if err != nil {
		return err
	}
	return p.each(p.nodes, func(ctx context.Context, n *node) error {
		_, err := n.host.Claim(ctx, store)
		return err
	})(ctx)
}

func (p *provisioner) install(ctx context.Context, n *node) error {
	spec := hostinstall.Node{Facts: n.facts, ControlPlane: n.index == 0, PodCIDR: p.cluster.PodCIDR, ServiceCIDR: p.cluster.ServiceCIDR, RegistryHosts: p.job.RegistryHosts}
	if p.cluster.Bridge {
		spec.Subnet = p.cluster.NodeCIDR(n.index)
	}
	for _, peer := range p.nodes {
		if peer != n {
			spec.Peers = append(spec.Peers, hostinstall.Peer{Address: peer.facts.Prefix.Addr(), Subnet: p.cluster.NodeCIDR(peer.index)})
		}
	}
	p.report("host " + n.Name + ": installing")
	if err := p.software.Install(ctx, n.host, spec); err != nil {
		return err
	}
	p.report("host " + n.Name + ": installed")
	return nil
}
