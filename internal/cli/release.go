package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// releaseConfirmation is how long a release waits for the lease to leave phase Bound. The release holds regardless.
const releaseConfirmation = 2 * time.Second

type releaser struct {
	*options
	diagnostics    diagnosticsFlags
	ignoreNotFound bool
	output         outputFormat
}

func newReleaseCommand(o *options) *cobra.Command {
	r := &releaser{options: o}
	command := &cobra.Command{
		Use:   "release LEASE...",
		Short: "End leases and destroy their clusters",
		Long: `End leases, whether they are waiting, bound or held. Their clusters are destroyed.

Releasing an ended lease succeeds. An unreachable API server is retried for three
minutes. Diagnostics that fail or are interrupted do not prevent the release.`,
		Example: `  kubectl guestcluster release dev -n ci

  # In a job's clean-up step
  kubectl guestcluster release "job-$CI_JOB_ID" -n ci --ignore-not-found --diagnostics artifacts`,
		ValidArgsFunction: o.completeNames("clusterleases"),
		RunE: func(command *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return usageError(command, errors.New("the name of a lease is missing"))
			case len(args) > 1 && (r.diagnostics.dir != "" || r.output != ""):
				return usageError(command, errors.New("--diagnostics and --output take one lease at a time"))
			}
			s, err := o.session()
			if err != nil {
				return err
			}
			ctx, _, stop := trapSignals(command.Context())
			defer stop()
			for _, arg := range args {
				err = errors.Join(err, r.run(ctx, s, arg))
			}
			return err
		},
	}
	r.output.addFlag(command)
	r.diagnostics.addFlags(command)
	command.Flags().BoolVar(&r.ignoreNotFound, "ignore-not-found", false, "Succeed if a lease does not exist")
	return command
}

func (r *releaser) run(ctx context.Context, s *session, arg string) error {
	key, err := s.qualify(arg)
	if err != nil {
		return err
	}
	var lease *v1alpha1.ClusterLease
	limited, cancel := context.WithTimeout(ctx, outageLimit)
	defer cancel()
	err = s.retry(limited, "get lease "+key.String(), func(ctx context.Context) (err error) {
		lease, err = s.guest.ClusterLeases(key.Namespace).Get(ctx, key.Name, metav1.GetOptions{})
		return err
	})
	switch {
	case apierrors.IsNotFound(err) && r.ignoreNotFound:
		return nil
	case apierrors.IsNotFound(err):
		return leaseNotFound(key)
	case err != nil:
		return err
	case !lease.Wanted():
		s.printf("Nothing to release: %v", requireBound(lease))
	default:
		s.collectOrWarn(ctx, lease, r.diagnostics)
		if lease, err = s.release(ctx, lease); err != nil {
			return err
		}
	}
	return r.printLease(r.output, lease)
}

// release sets spec.release, even if ctx was cancelled.
func (s *session) release(ctx context.Context, lease *v1alpha1.ClusterLease) (*v1alpha1.ClusterLease, error) {
	ctx, stop := cleanupContext(ctx)
	defer stop()
	patched, err := s.patchWithRetry(ctx, "release", lease, leaseChange{Release: true})
	switch {
	case apierrors.IsNotFound(err), apierrors.IsInvalid(err) && strings.Contains(err.Error(), "metadata.uid"): // deleted, or replaced
		return lease, nil
	case err != nil:
		return nil, err
	case patched.Ending() && patched.Status.BoundReason() != v1alpha1.ReasonReleased:
		s.printf("Lease %s had already ended: %s", leaseKey(lease), patched.Status.BoundReason())
		return patched, nil
	}
	ctx, cancel := context.WithTimeout(ctx, releaseConfirmation)
	defer cancel()
	patched, _ = s.watch(ctx, patched, patched.ResourceVersion, (*v1alpha1.ClusterLease).Ending)
	s.printf("Released lease %s", leaseKey(lease))
	return patched, nil
}

// releaseOrWarn is for commands whose exit status is already decided.
func (s *session) releaseOrWarn(ctx context.Context, lease *v1alpha1.ClusterLease) {
	if !lease.Wanted() {
		return
	}
	if _, err := s.release(ctx, lease); err != nil {
		advice := "run: " + s.leaseCommand("release", lease)
		if timeout := lease.Spec.HeartbeatTimeout; timeout != nil {
			advice = fmt.Sprintf("the controller ends it after %s without a heartbeat", shortDuration(timeout.Duration.Duration))
		}
		s.printf("warning: %v; %s", err, advice)
	}
}
