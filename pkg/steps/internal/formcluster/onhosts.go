package formcluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"time"

	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Hosts is a cluster that is to be installed on SSH hosts.
type Hosts struct {
	Job          hostjob.Provision
	Cluster      *kubeadm.Cluster
	Software     *hostinstall.Software
	Manifests    []manifest.Object
	RequiredPods []bootstrap.RequiredPod
	SSH          SSH
}

// SSH has the settings for connections to the hosts.
type SSH struct {
	// Credentials is the directory of the keys and passwords.
	Credentials string
	// Reconnect is how long a host may be unreachable.
	Reconnect time.Duration
}

// LoadHosts reads a cluster from the directory of the identity Secret, and writes its warnings to progress.
type LoadHosts func(identityDir string, progress io.Writer) (*Hosts, error)

// OnHosts declares the common flags, and returns a runner that installs the cluster that load returns.
func OnHosts(flags *flag.FlagSet, progress io.Writer, load LoadHosts) step.Runner {
	p := &hostProvisioner{loadHosts: load}
	p.progress, p.clock = &progressLog{to: progress}, clock.RealClock{}
	p.bind(flags)
	return p
}

type hostProvisioner struct {
	provisioner
	loadHosts LoadHosts
}

// Run provisions the cluster.
func (p *hostProvisioner) Run(ctx context.Context) error { return p.run(ctx, p.load, p.provision) }

// load reads and validates all input that needs no host.
func (p *hostProvisioner) load() error {
	if err := p.check(); err != nil {
		return err
	}
	hosts, err := p.loadHosts(p.identityDir, p.progress)
	if err != nil {
		return err
	}
	p.job, p.cluster, p.software, p.ssh = hosts.Job, hosts.Cluster, hosts.Software, hosts.SSH
	p.manifests, p.requiredPods = hosts.Manifests, hosts.RequiredPods
	if err := p.addStorage(); err != nil {
		return err
	}
	return p.loadNodes()
}

func (p *hostProvisioner) loadNodes() error {
	if len(p.job.Nodes) == 0 {
		return errors.New("the job lists no hosts")
	}
	for i, n := range p.job.Nodes {
		switch {
		case n.Role != p.roleAt(i) || len(p.job.Nodes) < p.cluster.APIServers:
			return errors.New("the job must list the bootstrap host, if any, then one control plane for each replica, then the workers")
		case n.Claim == nil:
			return fmt.Errorf("host %s has no claim in the job", n.Name)
		case len(validation.IsDNS1123Subdomain(n.Name))+len(content.IsLabelValue(n.Name)) > 0:
			return fmt.Errorf("host name %q is not a valid Node name of at most 63 characters", n.Name)
		}
		p.nodes = append(p.nodes, &node{Target: n.Target, role: n.Role, index: i})
	}
	return nil
}

func (p *hostProvisioner) provision(ctx context.Context) error {
	passwords, err := sshhost.NewPasswordGuard(p.env.Config, p.namespace, p.progress)
	if err != nil {
		return err
	}
	var targets []hostjob.Target
	for _, n := range p.nodes {
		targets = append(targets, n.Target)
	}
	ctx = passwords.For(ctx, targets...)
	if err := p.loadStatus(ctx); err != nil {
		return err
	}
	permanent := append(p.controlPlanes(), p.workers()...)
	err = inOrder(
		p.enter(v1alpha1.HostStageInstalling),
		p.each(p.nodes, p.inspect),
		p.checkLayout,
		p.checkNetworks,
		p.findEndpoint,
		p.planTunnel,
		p.each(p.nodes, p.claim),
	)(ctx)
	if err != nil {
		return err
	}
	defer p.recordData(ctx)
	return inOrder(
		p.formCluster(),
		p.enter(v1alpha1.HostStageWaitingForNodes),
		p.waitForNodes,
		together(p.each(permanent, p.verifyNode), p.waitForDNSReplicas, p.waitForStorage, p.deleteTokens),
		p.publish,
	)(ctx)
}

// formCluster ends with all permanent nodes joined, the manifests applied and no bootstrap host.
// The first host has the download bandwidth to itself; the others install during its start.
func (p *provisioner) formCluster() phase {
	first, others := p.nodes[:1], p.nodes[1:]
	prepare := inOrder(p.each(first, p.install), p.enter(v1alpha1.HostStageStartingControlPlane))
	switch {
	case !p.job.Template.Pivots():
		return inOrder(prepare,
			together(p.each(first, p.initControlPlane), p.each(others, p.install)),
			together(p.joinNodes, p.applyManifests))
	case p.status.BootstrapReleased():
		return p.each(first, p.connectAPI)
	}
	return inOrder(prepare, p.watchBootstrapHost(p.pivot), p.removeBootstrapHost)
}
