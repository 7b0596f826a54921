// Package provisionhost is the step provision-host: it claims SSH hosts, has
// package hostinstall prepare them, forms a cluster with kubeadm and publishes
// its kubeconfig. Another attempt resumes where an interrupted one stopped.
// ImageCommand forms a cluster in the same way from nodes that need no installation.
package provisionhost

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "provision-host",
		Short: "install Kubernetes on SSH hosts and publish its kubeconfig",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			p := &provisioner{progress: &progressLog{to: progress}, clock: clock.RealClock{}}
			p.bind(flags)
			step.Required(flags, &p.credentialsDir, "credentials", "where the SSH credentials are mounted")
			flags.DurationVar(&p.reconnect, "reconnect", 0, "how long a host may be unreachable")
			return p
		},
	}
}

type options struct {
	instance, namespace, instanceUID, runUID string
	apiHost, kubeconfigSecret                string
	identityDir, credentialsDir              string
	timeout, readyTimeout, reconnect         time.Duration
	parallel                                 int
	apiEndpointPath, ocpVersionPath          string
}

func (o *options) bind(flags *flag.FlagSet) {
	step.Required(flags, &o.instance, "instance", "name of the ClusterInstance")
	step.Required(flags, &o.namespace, "namespace", "namespace of the ClusterInstance")
	step.Required(flags, &o.instanceUID, "instance-uid", "UID of the ClusterInstance")
	step.Required(flags, &o.runUID, "run-uid", "UID of the PipelineRun")
	step.Required(flags, &o.apiHost, "api-host", "external host of the guest API")
	step.Required(flags, &o.kubeconfigSecret, "kubeconfig-secret", "Secret to fill")
	step.Required(flags, &o.identityDir, "identity-dir", "where the identity Secret is mounted")
	flags.DurationVar(&o.timeout, "timeout", 0, "deadline of the step")
	flags.DurationVar(&o.readyTimeout, "ready-timeout", 0, "deadline of each wait for the cluster")
	flags.IntVar(&o.parallel, "parallel", 0, "number of nodes that are worked on at once")
	flags.StringVar(&o.apiEndpointPath, "api-endpoint-path", "", "result file")
	flags.StringVar(&o.ocpVersionPath, "ocp-version-path", "", "result file")
	step.BindFailure(flags)
}

func (o *options) endpoint() string { return "https://" + o.apiHost + ":443" }

func (o *options) check() error {
	if len(validation.IsDNS1123Subdomain(o.apiHost)) > 0 {
		return fmt.Errorf("api-host %q is not a host name", o.apiHost)
	}
	if min(o.timeout, o.readyTimeout) <= 0 || o.parallel <= 0 {
		return errors.New("timeout, ready-timeout and parallel must be positive")
	}
	return nil
}

// load reads and validates all input that needs no host.
func (p *provisioner) load() (err error) {
	if err := p.check(); err != nil {
		return err
	}
	if p.reconnect <= 0 {
		return errors.New("reconnect must be positive")
	}
	raw, err := os.ReadFile(filepath.Join(p.identityDir, hostjob.ProvisionKey))
	if err == nil {
		err = json.Unmarshal(raw, &p.job)
	}
	if err != nil {
		return fmt.Errorf("read the job from the identity Secret: %w", err)
	}
	if p.cluster, err = kubeadm.New(&p.job.Template); err != nil {
		return err
	}
	for _, warning := range p.cluster.HostWarnings() {
		fmt.Fprintln(p.progress, "warning: template.host."+warning)
	}
	if p.software, err = hostinstall.New(&p.job.Software, p.job.Template.KubernetesVersion); err != nil {
		return err
	}
	if len(p.job.RegistryHosts) > 0 && hostsoftware.HidesRegistryHosts(p.job.Software.ContainerdConfig) {
		fmt.Fprintln(p.progress, "warning: imageMirrors and pullSecretRef have no effect, "+
			"because the inventory's containerdConfig sets "+hostsoftware.HiddenBy)
	}
	if p.manifests, err = manifest.Parse(p.job.Manifests); err != nil {
		return err
	}
	if !p.cluster.Bridge && len(p.manifests) == 0 {
		return errors.New("cni is None and there are no manifests, so no node can become Ready; install a pod network through manifestsRef")
	}
	if err := p.addStorage(); err != nil {
		return err
	}
	if p.job.Template.Pivots() {
		if p.requiredPods, err = bootstrap.ParseRequiredPods(p.job.Template.Bootstrap.RequiredPods); err != nil {
			return fmt.Errorf("bootstrap.requiredPods: %w", err)
		}
	}
	if p.cluster.APIServers > 1 && p.job.Template.ControlPlaneEndpoint == "" {
		return errors.New("the job has several API servers and no controlPlaneEndpoint")
	}
	return cmp.Or(p.loadLogins(), p.loadNodes())
}

// roleAt returns the role that the template gives to a position in the job.
func (p *provisioner) roleAt(index int) v1alpha1.HostRole {
	switch {
	case index == 0 && p.job.Template.Pivots():
		return v1alpha1.HostRoleBootstrap
	case index < p.cluster.APIServers:
		return v1alpha1.HostRoleControlPlane
	}
	return v1alpha1.HostRoleWorker
}

func (p *provisioner) loadNodes() error {
	if len(p.job.Nodes) == 0 {
		return errors.New("the job lists no hosts")
	}
	for i, n := range p.job.Nodes {
		switch {
		case n.Role != p.roleAt(i) || len(p.job.Nodes) < p.cluster.APIServers:
			return errors.New("the job must list the bootstrap host, if any, then one control plane for each replica, then the workers")
		case n.Claim == nil:
			return fmt.Errorf("host %s has no claim in the job", n.Name)
		case len(validation.IsDNS1123Subdomain(n.Name))+len(validation.IsValidLabelValue(n.Name)) > 0:
			return fmt.Errorf("host name %q is not a valid Node name of at most 63 characters", n.Name)
		}
		p.nodes = append(p.nodes, &node{Target: n.Target, role: n.Role, index: i})
	}
	return nil
}
