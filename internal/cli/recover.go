package cli

import (
	"time"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/maintain"
)

func newRecoverCommand(o *cmdutil.Options) *cobra.Command {
	r := &maintain.Options{Options: o, Timeout: cmdutil.DurationFlag{Duration: 30 * time.Minute}}
	command := &cobra.Command{
		Use:   "recover (HOST... | --all)",
		Short: "Show why hosts are out of service, and put them back in service",
		Long: `Show why hosts are Quarantined or Unavailable, repeat their reset or check, and wait for
the result. HOST is the name or the address of a Host, or NAMESPACE/NAME. A named host that
is Available, but not suitable for every role, is checked again too.

A host is Quarantined if a reset could not restore the state that the host had before its
cluster was installed. recover lists the differences. Repair them, or keep them with --accept.

--accept and --force-reset need named hosts and a confirmation. Type yes, or pass --confirm with
the IDs that --dry-run prints. If the differences change meanwhile, the host stays Quarantined.

The exit status is 1 if a host is left out of service. --all skips paused and drained hosts.`,
		Example: `  # After repairing the hosts
  kubectl guestcluster recover --all -n clusters

  # Keep the differences of two hosts
  kubectl guestcluster recover 192.0.2.10 192.0.2.11 -n clusters --accept

  # In a script: keep only the differences that a dry run showed
  kubectl guestcluster recover 192.0.2.10 -n clusters --accept --confirm 5f0c2e81b7d94a36`,
		ValidArgsFunction: o.CompleteNames("hosts"),
		RunE: func(command *cobra.Command, args []string) error {
			if err := r.Validate(args); err != nil {
				return cmdutil.UsageError(command, err)
			}
			return r.Run(command.Context(), args)
		},
	}
	flags := command.Flags()
	flags.BoolVar(&r.Request.All, "all", false, "Retry every Quarantined and Unavailable host of the namespace")
	flags.BoolVarP(&r.AllNamespaces, "all-namespaces", "A", false, "With --all, retry the hosts of all namespaces")
	flags.BoolVar(&r.Request.Accept, "accept", false, "Keep the differences that are shown, or accept a reinstalled host")
	flags.BoolVar(&r.Request.ForceReset, "force-reset", false, "Destroy a cluster that Guestcluster installed, and that no instance or Machine has released")
	flags.StringSliceVar(&r.Request.Fingerprints, "accept-host-key", nil, "Pin a changed host key that has one of these `fingerprints`")
	flags.StringSliceVar(&r.Confirmed, "confirm", nil, "Confirm these `IDs` instead of asking")
	flags.BoolVar(&r.DryRun, "dry-run", false, "Show the causes and actions, and change nothing")
	flags.BoolVar(&r.Wait, "wait", true, "Wait for the resets and checks")
	flags.Var(&r.Timeout, "timeout", "How long to wait; the resets and checks continue afterwards")
	cmdutil.CompleteFlag(command, "accept-host-key", cobra.NoFileCompletions)
	cmdutil.CompleteFlag(command, "confirm", cobra.NoFileCompletions)
	r.Output.AddFlag(command)
	return command
}
