package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/plaintext"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type acquirer struct {
	*options
	order  orderFlags
	file   string
	output outputFormat
}

func newAcquireCommand(o *options) *cobra.Command {
	a := &acquirer{options: o}
	command := &cobra.Command{
		Use:   "acquire (--pool POOL | --selector LABELS)",
		Short: "Lease a cluster and keep it",
		Long: `Lease a cluster, wait until it is bound, and print the name of the lease.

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
				return usageError(command, fmt.Errorf("unexpected argument %q: name the pool with --pool and the lease with --name", args[0]))
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(command *cobra.Command, _ []string) error {
			ctx, _, stop := trapSignals(command.Context())
			defer stop()
			return orInterrupt(ctx, a.run(ctx))
		},
	}
	a.order.addFlags(o, command)
	a.output.addFlag(command)
	command.Flags().StringVar(&a.file, "file", "", "Write the leased cluster's kubeconfig to this file")
	return command
}

func (a *acquirer) run(ctx context.Context) error {
	s, err := a.session()
	if err != nil {
		return err
	}
	lease, err := a.order.lease(s.clients)
	if err != nil {
		return err
	}
	if err := a.preflight(ctx, s, lease); err != nil {
		return err
	}
	if lease, err = s.create(ctx, lease); err != nil {
		return err
	}
	if lease, err = s.awaitBound(ctx, lease); err == nil {
		err = a.deliver(ctx, s, lease)
	}
	if err != nil {
		s.releaseOrWarn(ctx, lease)
	}
	return err
}

func (a *acquirer) preflight(ctx context.Context, s *session, lease *v1alpha1.ClusterLease) error {
	if err := s.authorizeLease(ctx, lease); err != nil || a.file == "" {
		return err
	}
	if err := checkKubeconfigFile(a.file); err != nil {
		return err
	}
	return s.authorizeSecret(ctx, lease)
}

func (a *acquirer) deliver(ctx context.Context, s *session, lease *v1alpha1.ClusterLease) error {
	s.reportBound(lease)
	s.reportInternal(ctx, lease)
	connect := fmt.Sprintf("%s --file %s.kubeconfig", s.leaseCommand("kubeconfig", lease), lease.Name)
	if a.file != "" {
		access, err := s.credentials(ctx, lease)
		if err != nil {
			return err
		}
		if err := writeKubeconfigFile(a.file, access.kubeconfig); err != nil {
			return err
		}
		// With KUBECONFIG set to the file, the next command would look for the lease in the leased cluster.
		connect = "kubectl --kubeconfig " + plaintext.Quote(a.file) + " get nodes"
	}
	s.printf("  Connect:  %s\n  Release:  %s", connect, s.leaseCommand("release", lease))
	if lease.Status.ExpiresAt == nil {
		s.printf("warning: the lease never expires, because neither --ttl nor the pool sets a limit")
	}
	if a.output != "" {
		return a.printLease(a.output, lease)
	}
	_, err := fmt.Fprintln(a.Out, lease.Name)
	return err
}
