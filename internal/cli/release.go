package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type releaser struct {
	*cmdutil.Options
	diagnostics    session.DiagnosticsFlags
	ignoreNotFound bool
	output         cmdutil.OutputFormat
}

func newReleaseCommand(o *cmdutil.Options) *cobra.Command {
	r := &releaser{Options: o}
	command := &cobra.Command{
		Use:        "release LEASE...",
		Short:      "End leases and destroy their clusters",
		SuggestFor: []string{"delete"},
		Long: `End leases, whether they are waiting, bound or held. Their clusters are destroyed.

Releasing an ended lease succeeds. An unreachable API server is retried for three
minutes. Diagnostics that fail or are interrupted do not prevent the release.`,
		Example: `  kubectl guestcluster release dev -n ci

  # In a job's clean-up step
  kubectl guestcluster release "job-$CI_JOB_ID" -n ci --ignore-not-found --diagnostics artifacts`,
		ValidArgsFunction: o.CompleteNames("clusterleases"),
		RunE: func(command *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return cmdutil.UsageError(command, errors.New("the name of a lease is missing"))
			case len(args) > 1 && (r.diagnostics.Dir != "" || r.output != ""):
				return cmdutil.UsageError(command, errors.New("--diagnostics and --output take one lease at a time"))
			}
			s, err := session.New(o)
			if err != nil {
				return err
			}
			ctx, _, stop := cmdutil.TrapSignals(command.Context())
			defer stop()
			for _, arg := range args {
				err = errors.Join(err, r.run(ctx, s, arg))
			}
			return err
		},
	}
	r.output.AddFlag(command)
	r.diagnostics.AddFlags(command)
	command.Flags().BoolVar(&r.ignoreNotFound, "ignore-not-found", false, "Succeed if a lease does not exist")
	return command
}

func (r *releaser) run(ctx context.Context, s *session.Session, arg string) error {
	key, err := s.Qualify(arg)
	if err != nil {
		return err
	}
	var lease *v1alpha1.ClusterLease
	limited, cancel := context.WithTimeout(ctx, session.OutageLimit)
	defer cancel()
	err = s.Retry(limited, "get lease "+key.String(), func(ctx context.Context) (err error) {
		lease, err = s.Guest.ClusterLeases(key.Namespace).Get(ctx, key.Name, metav1.GetOptions{})
		return err
	})
	switch {
	case apierrors.IsNotFound(err) && r.ignoreNotFound:
		return nil
	case apierrors.IsNotFound(err):
		return session.LeaseNotFound(key)
	case err != nil:
		return err
	case !lease.Wanted():
		s.Printf("Nothing to release: %v", session.RequireBound(lease))
	default:
		s.CollectOrWarn(ctx, lease, r.diagnostics)
		if lease, err = s.Release(ctx, lease); err != nil {
			return err
		}
	}
	return r.PrintLease(r.output, lease)
}
