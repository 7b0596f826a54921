package bootstrapmachine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/internal/host/cloudconfig"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/redact"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// reportTime is how long before the step's deadline the commands are stopped, so that their output is reported.
const reportTime = 15 * time.Second

type bootstrapper struct {
	options
	progress io.Writer
	job      hostjob.Machine
	software *hostinstall.Software
	data     []byte
	host     *sshhost.Host
}

// Run implements step.Runner.
func (b *bootstrapper) Run(ctx context.Context) error {
	if err := b.load(); err != nil {
		return step.UserError("%w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, b.timeout)
	defer cancel()
	if err := b.bootstrap(ctx); err != nil {
		return fmt.Errorf("host %s (%s): %w", b.job.Host.Name, b.job.Host.Address, err)
	}
	return nil
}

func (b *bootstrapper) bootstrap(ctx context.Context) error {
	env, err := sshhost.EnvFrom(ctx)
	if err != nil {
		return err
	}
	store, err := sshhost.NewStore(env.Config, b.namespace)
	if err != nil {
		return err
	}
	passwords, err := sshhost.NewPasswordGuard(env.Config, b.namespace, b.progress)
	if err != nil {
		return err
	}
	ctx = passwords.For(ctx, b.job.Host)
	b.host, err = sshhost.New(b.job.Host, sshconn.Options{Credentials: b.credentialsDir, Dial: env.Dial, Reconnect: b.reconnect, Progress: b.progress})
	if err != nil {
		return err
	}
	defer b.host.Close()
	if err := hostinstall.CheckFirewall(ctx, b.host, b.job.PodCIDRs...); err != nil {
		return err
	}
	facts, err := b.host.Claim(ctx, store)
	if err != nil {
		return err
	}
	config, err := b.render(facts)
	if err != nil {
		return step.UserError("%w", err)
	}
	if err := b.install(ctx, facts, config); err != nil {
		return err
	}
	err = b.apply(ctx, config)
	if err := b.host.RecordData(ctx, store); err != nil {
		fmt.Fprintf(b.progress, "warning: %v\n", err)
	}
	return err
}

func (b *bootstrapper) instanceID() string { return string(b.job.Host.Claim.ConsumerUID) }

// render substitutes the Host's name for a hostname that cannot identify a Node.
func (b *bootstrapper) render(facts *sshhost.Facts) (*cloudconfig.Config, error) {
	name := strings.ToLower(facts.Hostname)
	unusable := b.job.DuplicateHostname || strings.HasPrefix(name+".", "localhost.") ||
		len(validation.IsDNS1123Subdomain(name))+len(content.IsLabelValue(name)) > 0
	if unusable {
		name = b.job.Host.Name
	}
	config, err := cloudconfig.Render(b.data, cloudconfig.Instance{
		ID: b.instanceID(), Hostname: name, IPv4: facts.InternalIP, ProviderID: hostjob.ProviderID(facts.MachineID),
	})
	if err == nil && unusable {
		err = config.DefaultNodeName(name)
	}
	if err == nil && b.canAdvertise(facts.InternalIP) {
		err = config.DefaultAdvertiseAddress(facts.InternalIP)
	}
	return config, err
}

// canAdvertise is false for an address that kubeadm or the API server would refuse:
// a link-local one, or one of another family than the first Service CIDR.
func (b *bootstrapper) canAdvertise(ipv4 string) bool {
	prefersIPv6 := len(b.job.ServiceCIDRs) > 0 && strings.Contains(b.job.ServiceCIDRs[0], ":")
	return net.ParseIP(ipv4).IsGlobalUnicast() && !prefersIPv6
}

// install does nothing once the cloud-config has started, which may have replaced installed files.
func (b *bootstrapper) install(ctx context.Context, facts *sshhost.Facts, config *cloudconfig.Config) error {
	if facts.Claim != nil {
		if started, err := b.host.Run(ctx, startedCommand()); err != nil || started != "" {
			return err
		}
	}
	fmt.Fprintf(b.progress, "%s: installing Kubernetes %s\n", b.job.Host.Name, b.job.KubernetesVersion.Tag())
	warnings, err := b.software.Install(ctx, b.host, hostinstall.Node{
		Facts: facts, ControlPlane: b.job.ControlPlane, Failover: true,
		Machine: &hostinstall.Machine{PodCIDRs: b.job.PodCIDRs, ServiceCIDRs: b.job.ServiceCIDRs, DropIns: namesDropIns(config)},
	})
	for _, warning := range warnings {
		fmt.Fprintf(b.progress, "warning: %s\n", warning)
	}
	return err
}

func (b *bootstrapper) apply(ctx context.Context, config *cloudconfig.Config) error {
	fmt.Fprintf(b.progress, "%s: applying the cloud-config\n", b.job.Host.Name)
	command := applyCommand(config, b.instanceID(), virtualIP(config, b.job.EndpointHost))
	deadline, _ := ctx.Deadline()
	command.Timeout = max(time.Until(deadline)-reportTime, time.Second)
	warnings, err := b.host.Unit(ctx, unit, command)
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code != exitNoSentinel {
		// The unit was stopped before it could report. Another run only reports.
		fmt.Fprintln(b.progress, exit)
		warnings, err = b.host.Unit(ctx, unit, command)
	}
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok {
		fmt.Fprintln(b.progress, redact.Text(strings.TrimSpace(exit.Stderr)))
		if exit.Code == exitNoSentinel {
			return step.UserError("the cloud-config did not create %s: %s", sentinel, exit.Excerpt())
		}
	}
	if err == nil {
		fmt.Fprintf(b.progress, "%s%s: bootstrapped\n", redact.Text(warnings), b.job.Host.Name)
	}
	return err
}
