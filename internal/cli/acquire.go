package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type acquirer struct {
	*cmdutil.Options
	order  session.OrderFlags
	file   string
	output cmdutil.OutputFormat
}

func newAcquireCommand(o *cmdutil.Options) *cobra.Command {
	a := &acquirer{Options: o}
	command := &cobra.Command{
		Use:   "acquire (--pool POOL | --selector LABELS)",
		Short: "Lease a cluster and keep it",
		Long: `Lease a cluster, wait until the lease is bound, and print the name of the lease.

The lease lasts until it is released or its ttl is over. If acquire fails or is
interrupted, it releases the lease. For a single command, prefer run.`,
		Example: `  # Keep a cluster for three hours
  kubectl guestcluster acquire -n ci --pool clusters/crc-pool --name dev --ttl 3h --file dev.kubeconfig

  # A Kubernetes cluster, for load and node-exec
  kubectl guestcluster acquire -n ci --pool pod-clusters/pod-pool --name pods --ttl 1h

  # In a script
  lease=$(kubectl guestcluster acquire -n ci --pool clusters/crc-pool --ttl 1h)`,
		Args: func(command *cobra.Command, args []string) error {
			if len(args) > 0 {
				return cmdutil.UsageError(command, fmt.Errorf("unexpected argument %q: name the pool with --pool and the lease with --name", args[0]))
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(command *cobra.Command, _ []string) error {
			ctx, _, stop := cmdutil.TrapSignals(command.Context())
			defer stop()
			return cmdutil.OrInterrupt(ctx, a.run(ctx))
		},
	}
	a.order.AddFlags(o, command)
	a.output.AddFlag(command)
	command.Flags().StringVar(&a.file, "file", "", "Write the leased cluster's kubeconfig to this file")
	return command
}

func (a *acquirer) run(ctx context.Context) error {
	err := a.order.Validate()
	if err != nil {
		return err
	}
	s, err := session.New(a.Options)
	if err != nil {
		return err
	}
	s.Lasting = a.order.Lasting()
	lease, err := a.order.Lease(s.Clients)
	if err != nil {
		return err
	}
	if err := a.preflight(ctx, s, lease); err != nil {
		return err
	}
	if lease, err = s.Create(ctx, lease); err != nil {
		return err
	}
	leases := []*v1alpha1.ClusterLease{lease}
	if err = s.AwaitBound(ctx, leases, func() {}); err == nil {
		err = a.deliver(ctx, s, leases[0])
	}
	if err != nil {
		s.ReleaseOrWarn(ctx, leases[0])
	}
	return err
}

func (a *acquirer) preflight(ctx context.Context, s *session.Session, lease *v1alpha1.ClusterLease) error {
	if err := s.AuthorizeLease(ctx, lease); err != nil || a.file == "" {
		return err
	}
	if err := cmdutil.CheckKubeconfigFile(a.file); err != nil {
		return err
	}
	return s.AuthorizeSecret(ctx, lease)
}

func (a *acquirer) deliver(ctx context.Context, s *session.Session, lease *v1alpha1.ClusterLease) error {
	s.ReportBound(lease)
	if a.file != "" {
		access, err := s.Credentials(ctx, lease)
		if err != nil {
			return err
		}
		if err := cmdutil.WriteKubeconfigFile(a.file, access.Kubeconfig); err != nil {
			return err
		}
	}
	s.ReportConnect(ctx, lease, a.file)
	s.Printf("  Release:  %s", s.LeaseCommand("release", lease))
	if lease.Status.ExpiresAt == nil {
		s.Printf("warning: the lease never expires, because neither --ttl nor the pool sets a limit")
	}
	if a.output != "" {
		return a.PrintLease(a.output, lease)
	}
	_, err := fmt.Fprintln(a.Out, lease.Name)
	return err
}
