package formcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// certificateBackdate is how long before their creation kubeadm's certificates become valid.
const certificateBackdate = 5 * time.Minute

// lateRecordTime is how long recordData may run after the step's deadline, which is a minute before Tekton's timeout.
const lateRecordTime = 15 * time.Second

// Shell runs commands on a node. See sshhost.Host.
type Shell interface {
	Run(context.Context, sshconn.Command) (string, error)
	Change(context.Context, sshconn.Command) (string, error)
	Unit(context.Context, string, sshconn.Command) (string, error)
}

type node struct {
	hostjob.Target
	role v1alpha1.HostRole
	// index is the position in the job.
	index int
	shell Shell
	host  *sshhost.Host
	facts *sshhost.Facts
	// ahead is the host's clock minus the step's.
	ahead time.Duration
	// pod is set if the node is a pod, and not a host.
	pod string
}

func (n *node) title() string {
	if n.pod != "" {
		return "node " + n.Name
	}
	return "host " + n.Name
}

func (n *node) layout() kubeadm.Node { return kubeadm.Node{Name: n.Name, Address: n.facts.Prefix} }

func (n *node) isWorker() bool { return n.role == v1alpha1.HostRoleWorker }

func (n *node) isBootstrap() bool { return n.role == v1alpha1.HostRoleBootstrap }

func (p *provisioner) withRole(role v1alpha1.HostRole) []*node {
	return slices.DeleteFunc(slices.Clone(p.nodes), func(n *node) bool { return n.role != role })
}

// controlPlanes returns the permanent ones. They and the bootstrap host stay connected.
func (p *provisioner) controlPlanes() []*node { return p.withRole(v1alpha1.HostRoleControlPlane) }

func (p *provisioner) workers() []*node { return p.withRole(v1alpha1.HostRoleWorker) }

func (n *node) disconnect() {
	if n.host != nil {
		n.host.Close()
		n.host, n.shell = nil, nil
	}
}

// each works on a bounded number of hosts at once. The first error cancels the others and names its host.
func (p *provisioner) each(nodes []*node, work func(context.Context, *node) error) phase {
	return func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(p.parallel)
		for _, n := range nodes {
			group.Go(func() error {
				if n.isWorker() && n.index >= p.parallel { // open connections are bounded too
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
	if n.shell != nil || ctx.Err() != nil {
		return ctx.Err()
	}
	n.host, err = sshhost.New(n.Target, sshconn.Options{
		Credentials: p.ssh.Credentials, Dial: p.env.Dial, Reconnect: p.ssh.Reconnect,
		Progress: p.progress, Bastions: &p.bastions,
	})
	if err == nil {
		n.shell = n.host
	}
	return err
}

// attempt runs a command within a poll. A script that fails can be repeated; a host that stays unreachable ends the poll.
func (n *node) attempt(ctx context.Context, command sshconn.Command) (string, error) {
	out, err := n.shell.Change(ctx, command)
	if _, ran := errors.AsType[*sshconn.ExitError](err); err == nil || ran || ctx.Err() != nil {
		return out, err
	}
	return "", step.InfraError("%w", err)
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
			code, cause = step.ExitUser, "kubeadm refuses the kubeadmPatches: "+manifest.Plain(output[last:])
		}
	}
	title, where := n.title(), n.Address
	if n.isBootstrap() {
		title = "bootstrap " + title
	} else if n.pod != "" {
		where = "pod " + n.pod
	}
	return &step.Error{Code: code, Err: fmt.Errorf("%s (%s): %s", title, where, redact.Text(cause))}
}

func (p *provisioner) inspect(ctx context.Context, n *node) (err error) {
	if n.facts, err = n.host.Inspect(ctx); err != nil {
		return err
	}
	n.ahead = n.facts.Time.Sub(p.clock.Now())
	if !n.facts.Prefix.IsValid() {
		return step.UserError("no IPv4 address was found; a Node needs one")
	}
	return hostinstall.CheckFirewall(ctx, n.host, p.cluster.PodCIDR.String())
}

func (p *provisioner) checkLayout(context.Context) error {
	layout := make([]kubeadm.Node, len(p.nodes))
	for i, n := range p.nodes {
		if !n.isWorker() {
			if err := p.checkClock(n); err != nil {
				return err
			}
		}
		layout[i] = n.layout()
	}
	if err := p.cluster.CheckLayout(layout); err != nil {
		return step.UserError("%w", err)
	}
	return nil
}

// checkClock compares the clock of a host that issues certificates with those of their readers.
func (p *provisioner) checkClock(issuer *node) error {
	if issuer.ahead > certificateBackdate {
		return clockError(issuer, "the management cluster", issuer.ahead)
	}
	for _, n := range p.nodes {
		if ahead := issuer.ahead - n.ahead; ahead > certificateBackdate {
			return clockError(issuer, "host "+n.Name, ahead)
		}
	}
	return nil
}

func clockError(n *node, other string, ahead time.Duration) error {
	return step.UserError("the clock of host %s is %s ahead of %s, which would reject its certificates; synchronize the clocks", n.Name, ahead.Round(time.Second), other)
}

func (p *provisioner) claim(ctx context.Context, n *node) error {
	_, err := n.host.Claim(ctx, p.store)
	return err
}

// recordData records on each host where the cluster's data is. It runs even after the step's deadline, but ends in time
// for the step to report its failure.
func (p *provisioner) recordData(ctx context.Context) {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), lateRecordTime)
		defer cancel()
	}
	// This fails only if the step is being stopped. Another attempt or the reset then writes the records.
	_ = p.each(p.nodes, func(ctx context.Context, n *node) error {
		if err := n.host.RecordData(ctx, p.store); err != nil {
			fmt.Fprintf(p.progress, "warning: host %s: %v\n", n.Name, err)
		}
		return nil
	})(ctx)
}

func (p *provisioner) peer(n *node) podnetwork.Node {
	return podnetwork.Node{Address: n.facts.Prefix.Addr(), Subnet: p.cluster.NodeCIDR(n.index)}
}

// peers returns all nodes but one.
func (p *provisioner) peers(n *node) (peers []podnetwork.Node) {
	for _, other := range p.nodes {
		if other != n {
			peers = append(peers, p.peer(other))
		}
	}
	return peers
}

func (p *provisioner) installSpec(n *node) hostinstall.Node {
	spec := hostinstall.Node{Facts: n.facts, ControlPlane: !n.isWorker(), PodCIDR: p.cluster.PodCIDR, ServiceCIDR: p.cluster.ServiceCIDR, RegistryHosts: p.job.RegistryHosts}
	spec.Joins, spec.Failover = n.index > 0, p.cluster.APIServers > 1
	if p.cluster.Bridge {
		spec.Subnet = p.cluster.NodeCIDR(n.index)
	}
	spec.Peers, spec.TunnelMTU = p.peers(n), p.tunnelMTU
	return spec
}

func (p *provisioner) install(ctx context.Context, n *node) error {
	p.report("host " + n.Name + ": installing")
	warnings, err := p.software.Install(ctx, n.host, p.installSpec(n))
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		fmt.Fprintf(p.progress, "warning: host %s: %s\n", n.Name, warning)
	}
	p.report("host " + n.Name + ": installed")
	return nil
}
