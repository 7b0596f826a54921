// Package bootstrapmachine is the step bootstrap-machine: it claims an SSH host,
// has package hostinstall prepare it and applies a Cluster API Machine's
// cloud-config, at most once per claim.
package bootstrapmachine

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/cloudconfig"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "bootstrap-machine",
		Short: "install Kubernetes on an SSH host and apply a Machine's cloud-config",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			b := &bootstrapper{progress: progress}
			b.bind(flags)
			return b
		},
	}
}

type options struct {
	namespace, jobJSON      string
	credentialsDir, dataDir string
	timeout, reconnect      time.Duration
}

func (o *options) bind(flags *flag.FlagSet) {
	step.Required(flags, &o.namespace, "namespace", "namespace of the host's state ConfigMap")
	step.Required(flags, &o.jobJSON, "job", "the job as JSON")
	step.Required(flags, &o.credentialsDir, "credentials", "where the SSH credentials are mounted")
	step.Required(flags, &o.dataDir, "bootstrap-data", "where the bootstrap Secret is mounted")
	flags.DurationVar(&o.timeout, "timeout", 0, "deadline of the step")
	flags.DurationVar(&o.reconnect, "reconnect", 0, "how long the host may be unreachable")
	step.BindFailure(flags)
}

// load reads and validates all input that needs no host.
func (b *bootstrapper) load() (err error) {
	if min(b.timeout, b.reconnect) <= 0 {
		return errors.New("timeout and reconnect must be positive")
	}
	if err := json.Unmarshal([]byte(b.jobJSON), &b.job); err != nil {
		return fmt.Errorf("the job is not a machine in JSON: %w", manifest.Explain(err))
	}
	if h := b.job.Host; h.Name == "" || h.Address == "" || h.State == "" || h.Claim == nil {
		return errors.New("the job needs a host with a name, an address, a state and a claim")
	}
	for _, cidr := range slices.Concat(b.job.PodCIDRs, b.job.ServiceCIDRs) {
		if _, err := netip.ParsePrefix(cidr); err != nil {
			return fmt.Errorf("%q is not a CIDR; correct the Cluster's clusterNetwork", cidr)
		}
	}
	if b.software, err = hostinstall.New(&b.job.Software, b.job.KubernetesVersion); err != nil {
		return err
	}
	if b.data, err = os.ReadFile(filepath.Join(b.dataDir, hostjob.BootstrapDataKey)); err != nil {
		return fmt.Errorf("read the key %s of the bootstrap Secret: %w", hostjob.BootstrapDataKey, err)
	}
	_, err = cloudconfig.Parse(b.data)
	return err
}
