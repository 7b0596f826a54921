package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
)

func newExtendCommand(o *cmdutil.Options) *cobra.Command {
	var by, ttl cmdutil.DurationFlag
	var output cmdutil.OutputFormat
	command := &cobra.Command{
		Use:   "extend LEASE (--by DURATION | --ttl DURATION)",
		Short: "Postpone the expiry of a lease",
		Long: `Postpone the expiry of a bound lease. If the lease is held after a failed test, postpone
the end of the hold. extend never shortens a lease or a hold.

If the pool's maxTTL or maxHold allows only a part of the time, extend warns. If the pool
allows no more time, extend fails.`,
		Example: `  # Two more hours
  kubectl guestcluster extend dev -n ci --by 2h

  # Eight hours in all, counted from the binding
  kubectl guestcluster extend dev -n ci --ttl 8h`,
		Args:              cmdutil.OneLease,
		ValidArgsFunction: cmdutil.FirstArgument(o.CompleteNames("clusterleases")),
		RunE: func(command *cobra.Command, args []string) error {
			if (by.Duration == 0) == (ttl.Duration == 0) {
				return cmdutil.UsageError(command, errors.New("expected either --by DURATION or --ttl DURATION"))
			}
			s, lease, err := session.ForBoundLease(command.Context(), o, args[0])
			if err != nil {
				return err
			}
			_, granted := session.LeaseTerm(lease)
			if lease, err = s.Extend(command.Context(), lease, max(ttl.Duration, granted+min(by.Duration, session.Unlimited-granted))); err != nil {
				return err
			}
			if output != "" {
				return o.PrintLease(output, lease)
			}
			_, err = fmt.Fprintf(o.Out, "Lease %s %s\n", session.LeaseKey(lease), session.ExpiryText(lease))
			return err
		},
	}
	output.AddFlag(command)
	command.Flags().Var(&by, "by", "Time to add, such as 90m or 2d")
	command.Flags().Var(&ttl, "ttl", "New total time, counted from the binding or from the start of a hold")
	return command
}
