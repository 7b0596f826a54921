// Package provisionhost is the step provision-host: it reads and validates an instance's job, and has package
// formcluster install the cluster on the job's SSH hosts.
package provisionhost

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/steps/internal/formcluster"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "provision-host",
		Short: "install Kubernetes on SSH hosts and publish its kubeconfig",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			p := &provisioner{}
			p.form = formcluster.OnHosts(flags, progress, p.load)
			step.Required(flags, &p.SSH.Credentials, "credentials", "where the SSH credentials are mounted")
			flags.DurationVar(&p.SSH.Reconnect, "reconnect", 0, "how long a host may be unreachable")
			return p
		},
	}
}

type provisioner struct {
	formcluster.Hosts
	form step.Runner
}

// Run provisions the cluster.
func (p *provisioner) Run(ctx context.Context) error { return p.withLoginAdvice(p.form.Run(ctx)) }

// load reads and validates the job.
func (p *provisioner) load(identityDir string, progress io.Writer) (*formcluster.Hosts, error) {
	if p.SSH.Reconnect <= 0 {
		return nil, errors.New("reconnect must be positive")
	}
	raw, err := os.ReadFile(filepath.Join(identityDir, hostjob.ProvisionKey))
	if err == nil {
		err = json.Unmarshal(raw, &p.Job)
	}
	if err != nil {
		return nil, fmt.Errorf("read the job from the identity Secret: %w", err)
	}
	if p.Cluster, err = kubeadm.New(&p.Job.Template); err != nil {
		return nil, err
	}
	for _, warning := range p.Cluster.HostWarnings() {
		fmt.Fprintln(progress, "warning: template.host."+warning)
	}
	if p.Software, err = hostinstall.New(&p.Job.Software, p.Job.Template.KubernetesVersion); err != nil {
		return nil, err
	}
	if len(p.Job.RegistryHosts) > 0 && hostsoftware.HidesRegistryHosts(p.Job.Software.ContainerdConfig) {
		fmt.Fprintln(progress, "warning: imageMirrors and pullSecretRef have no effect, "+
			"because the inventory's containerdConfig sets "+hostsoftware.HiddenBy)
	}
	if p.Manifests, err = manifest.Parse(p.Job.Manifests); err != nil {
		return nil, err
	}
	if !p.Cluster.Bridge && len(p.Manifests) == 0 {
		return nil, errors.New("cni is None and there are no manifests, so no node can become Ready; " +
			"install a pod network through manifestsRef")
	}
	if p.Job.Template.Pivots() {
		if p.RequiredPods, err = bootstrap.ParseRequiredPods(p.Job.Template.Bootstrap.RequiredPods); err != nil {
			return nil, fmt.Errorf("bootstrap.requiredPods: %w", err)
		}
	}
	if p.Cluster.APIServers > 1 && p.Job.Template.ControlPlaneEndpoint == "" {
		return nil, errors.New("the job has several API servers and no controlPlaneEndpoint")
	}
	return &p.Hosts, p.loadLogins(identityDir)
}
