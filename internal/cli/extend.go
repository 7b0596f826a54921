package cli

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func newExtendCommand(o *options) *cobra.Command {
	var by, ttl durationFlag
	var output outputFormat
	command := &cobra.Command{
		Use:   "extend LEASE (--by DURATION | --ttl DURATION)",
		Short: "Postpone the expiry of a lease",
		Long: `Postpone the expiry of a bound lease, or the end of its hold. Neither is ever shortened.

If the pool's maxTTL or maxHold allows only a part of the time, extend warns. If it
allows none, extend fails.`,
		Example: `  # Two more hours
  kubectl guestcluster extend dev -n ci --by 2h

  # Eight hours in all, counted from the binding
  kubectl guestcluster extend dev -n ci --ttl 8h`,
		Args:              oneLease,
		ValidArgsFunction: firstArgument(o.completeNames("clusterleases")),
		RunE: func(command *cobra.Command, args []string) error {
			if (by.Duration == 0) == (ttl.Duration == 0) {
				return usageError(command, errors.New("expected either --by DURATION or --ttl DURATION"))
			}
			s, lease, err := o.boundLease(command.Context(), args[0])
			if err != nil {
				return err
			}
			_, granted := leaseTerm(lease)
			if lease, err = s.extend(command.Context(), lease, max(ttl.Duration, granted+min(by.Duration, unlimited-granted))); err != nil {
				return err
			}
			if output != "" {
				return o.printLease(output, lease)
			}
			_, err = fmt.Fprintf(o.Out, "Lease %s %s\n", leaseKey(lease), expiryText(lease))
			return err
		},
	}
	output.addFlag(command)
	command.Flags().Var(&by, "by", "Time to add, such as 90m or 2d")
	command.Flags().Var(&ttl, "ttl", "New total time, counted from the binding or from the start of a hold")
	return command
}

const unlimited time.Duration = math.MaxInt64

// leaseTerm returns the requested and the granted length of a lease's hold, or else of its ttl.
func leaseTerm(lease *v1alpha1.ClusterLease) (requested, granted time.Duration) {
	spec, granted := lease.Spec.TTL, unlimited
	switch status := lease.Status; {
	case lease.Held() && status.HeldTime != nil:
		spec, granted = lease.Spec.HoldOnFailure, status.HeldUntil.Sub(status.HeldTime.Time)
	case status.EffectiveTTL != nil:
		granted = status.EffectiveTTL.Duration.Duration
	}
	if spec == nil {
		return 0, granted
	}
	return spec.Duration.Duration, granted
}

func (s *session) extend(ctx context.Context, lease *v1alpha1.ClusterLease, wanted time.Duration) (_ *v1alpha1.ClusterLease, err error) {
	requested, before := leaseTerm(lease)
	if wanted <= before {
		s.printf("Nothing changed: the lease already lasts at least that long")
		return lease, nil
	}
	// A capped lease may already request more, and the request cannot be lowered.
	if requested < wanted && lease.Status.ExtensionRefusal() == "" {
		if lease, err = s.requestTerm(ctx, lease, wanted); err != nil {
			return nil, err
		}
	}
	if _, granted := leaseTerm(lease); granted <= before {
		if cause := lease.Status.ExtensionRefusal(); cause != "" {
			return nil, fmt.Errorf("lease %s cannot be extended and still %s: %s", leaseKey(lease), expiryText(lease), cause)
		}
		return nil, fmt.Errorf("%s, so lease %s still %s: ask the pool's owner to raise the limit", capText(lease), leaseKey(lease), expiryText(lease))
	}
	s.warnIfCapped(lease)
	return lease, nil
}

// requestTerm returns the lease with the controller's answer.
func (s *session) requestTerm(ctx context.Context, lease *v1alpha1.ClusterLease, wanted time.Duration) (*v1alpha1.ClusterLease, error) {
	change := leaseChange{TTL: apiDuration(wanted)}
	if lease.Held() {
		change = leaseChange{HoldOnFailure: apiDuration(wanted)}
	}
	patched, err := s.patchWithRetry(ctx, "extend", lease, change)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	// Heartbeats raise the generation without a status update.
	lease, err = s.until(ctx, patched, func(l *v1alpha1.ClusterLease) bool {
		_, granted := leaseTerm(l)
		return granted >= wanted || l.Status.ObservedGeneration >= patched.Generation || !l.Wanted()
	})
	if err != nil {
		return nil, fmt.Errorf("the controller has not confirmed the extension: %w; try '%s check -n %s'", err, displayName, patched.Namespace)
	}
	return lease, requireBound(lease)
}

func (s *session) warnIfCapped(lease *v1alpha1.ClusterLease) {
	if requested, granted := leaseTerm(lease); granted < requested.Truncate(time.Second) {
		s.printf("warning: %s", capText(lease))
	}
}

func capText(lease *v1alpha1.ClusterLease) string {
	_, granted := leaseTerm(lease)
	if lease.Held() {
		return fmt.Sprintf("the maxHold or maxTTL of pool %s caps the hold at %s", lease.PoolKey(), shortDuration(granted))
	}
	return fmt.Sprintf("the maxTTL of pool %s caps the ttl at %s", lease.PoolKey(), shortDuration(granted))
}

func expiryText(lease *v1alpha1.ClusterLease) string {
	if lease.Status.ExpiresAt == nil {
		return "never expires"
	}
	return "expires at " + timestamp(lease.Status.ExpiresAt)
}
