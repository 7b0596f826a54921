package formcluster

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Attempt is what a runner of OnImage knows before it has nodes.
type Attempt struct {
	Namespace, InstanceUID, IdentityDir string
	// Config is that of the management cluster.
	Config *rest.Config
	// Parallel bounds the nodes that are worked on at once.
	Parallel int
	Progress io.Writer
}

// Booted is a cluster whose nodes have booted from kind's node image.
type Booted struct {
	Cluster *kubeadm.Cluster
	// Nodes lists the control plane, then the workers.
	Nodes     []BootedNode
	Manifests []manifest.Object
	Egress    egress.Config
	// RegistryHosts maps a registry to containerd's hosts.toml for it.
	RegistryHosts map[string]string
	// EnforcePolicies runs a controller for NetworkPolicies. It needs the built-in pod network.
	EnforcePolicies bool
}

// BootedNode is a node of Booted.
type BootedNode struct {
	Name, Pod string
	// Address is that of the interface eth0.
	Address netip.Addr
	// Shell provides work_dir and put_file to each change, as a host's does.
	Shell Shell
}

// OnImage declares the common flags, and returns a runner that forms a cluster from the nodes that boot returns.
func OnImage(flags *flag.FlagSet, progress io.Writer, boot func(context.Context, Attempt) (*Booted, error)) step.Runner {
	p := &imageProvisioner{boot: boot}
	p.progress, p.clock = &progressLog{to: progress}, clock.RealClock{}
	p.bind(flags)
	return p
}

type imageProvisioner struct {
	provisioner
	boot   func(context.Context, Attempt) (*Booted, error)
	egress egress.Config
	// enforce is Booted.EnforcePolicies.
	enforce bool
}

// Run provisions the cluster.
func (p *imageProvisioner) Run(ctx context.Context) error { return p.run(ctx, p.check, p.provision) }

func (p *imageProvisioner) provision(ctx context.Context) error {
	booted, err := p.boot(ctx, Attempt{
		Namespace: p.namespace, InstanceUID: p.instanceUID, IdentityDir: p.identityDir, Config: p.env.Config, Parallel: p.parallel, Progress: p.progress,
	})
	if err != nil {
		return err
	}
	p.adopt(booted)
	if err := p.addPolicyController(); err != nil {
		return err
	}
	p.report("all nodes have booted with Kubernetes " + p.cluster.Version)
	first, others := p.nodes[:1], p.nodes[1:]
	return inOrder(
		p.planTunnel,
		together(inOrder(p.each(first, p.configure), p.each(first, p.startControlPlane)), p.each(others, p.configure)),
		p.joinAndApply(),
		p.waitForNodes,
		together(p.each(p.nodes, p.verifyNode), p.waitForPolicies, p.polled(p.allowLoadBalancers), p.deleteTokens),
		p.publish,
	)(ctx)
}

func (p *imageProvisioner) adopt(b *Booted) {
	p.cluster, p.manifests, p.egress, p.job.RegistryHosts = b.Cluster, b.Manifests, b.Egress, b.RegistryHosts
	p.enforce = b.EnforcePolicies
	for i, n := range b.Nodes {
		facts := &sshhost.Facts{Prefix: netip.PrefixFrom(n.Address, 32)}
		facts.InternalIP, facts.Interface = n.Address.String(), "eth0"
		p.nodes = append(p.nodes, &node{Target: hostjob.Target{Name: n.Name}, pod: n.Pod, role: p.roleAt(i), index: i, shell: n.Shell, facts: facts})
	}
	// The step does not wait for a router or a load balancer. The controller verifies that path.
	dial, direct := p.env.Dial, p.nodeEndpoint()
	p.env.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) { return dial(ctx, network, direct) }
}

func (p *imageProvisioner) configure(ctx context.Context, n *node) error {
	spec := p.installSpec(n)
	spec.EtcHosts, spec.KeepNodeSource = p.etcHosts(n), p.enforce
	_, err := n.shell.Change(ctx, hostinstall.ConfigureImage(spec, p.egress))
	return err
}

func (p *imageProvisioner) startControlPlane(ctx context.Context, n *node) error {
	if err := p.kubeadmInit(ctx, n, initWhole); err != nil {
		return err
	}
	p.report(n.title() + ": control plane started")
	if err := p.connectAPI(ctx, n); err != nil {
		return err
	}
	return p.waitForConnection(ctx, n)
}

// joinAndApply lets the manifests wait for the labels of the nodes, by which their pods may be scheduled.
func (p *imageProvisioner) joinAndApply() phase {
	if slices.ContainsFunc(p.nodes, func(n *node) bool { return len(p.cluster.Labels(n.Name)) > 0 }) {
		return inOrder(p.joinOthers, p.labelNodes, p.applyManifests)
	}
	return together(p.joinOthers, p.applyManifests)
}

// allowLoadBalancers removes a label of kubeadm's from a control plane that runs pods, and may be the only node.
func (p *imageProvisioner) allowLoadBalancers(ctx context.Context) error {
	if _, wanted := p.cluster.Labels(p.nodes[0].Name)[corev1.LabelNodeExcludeBalancers]; wanted || p.cluster.TaintControlPlane {
		return nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:null}}}`, corev1.LabelNodeExcludeBalancers)
	return p.api.Patch(types.MergePatchType).AbsPath(nodesPath, p.nodes[0].Name).Body(patch).Do(ctx).Error()
}
