package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/cli/recovery"
)

func newDrainCommand(o *options) *cobra.Command {
	r := &recoverOptions{options: o, request: recovery.Request{Change: recovery.Drain}}
	return r.drainCommand(&cobra.Command{
		Short: "Take hosts out of service for maintenance",
		Long: `Take hosts out of service, and wait until they are reset and can be changed. HOST is the name
or the address of a Host, or NAMESPACE/NAME.

A drained host gets no new cluster. A lease on it continues to its end. A pool's cluster without
a lease is deleted, and the pool replaces it on other hosts. A Machine, or an instance without a
pool, stays until you delete it.

The exit status is 1 if a host is not drained, for example because its reset failed.`,
		Example: `  # Update a host
  kubectl guestcluster drain 192.0.2.10 -n clusters
  ssh 192.0.2.10 sudo apt-get -y upgrade
  kubectl guestcluster uncordon 192.0.2.10 -n clusters

  # Start to drain a rack, and return at once
  kubectl guestcluster drain -l rack=b -n clusters --wait=false`,
	}, "How long to wait; the drain continues afterwards (default: no limit)")
}

func newUncordonCommand(o *options) *cobra.Command {
	r := &recoverOptions{options: o, request: recovery.Request{Change: recovery.Uncordon}, timeout: durationFlag{30 * time.Minute}}
	return r.drainCommand(&cobra.Command{
		Short: "Return drained hosts to service",
		Long: `Return drained hosts to service, and wait for the check that precedes their next use. HOST is the
name or the address of a Host, or NAMESPACE/NAME. A drain that still waits is cancelled.

The exit status is 1 if a named or drained host is left out of service, for example because its
check failed.`,
		Example: `  kubectl guestcluster uncordon 192.0.2.10 -n clusters`,
	}, "How long to wait; the checks continue afterwards")
}

// drainCommand adds what drain and uncordon share to a command.
func (r *recoverOptions) drainCommand(command *cobra.Command, timeoutUsage string) *cobra.Command {
	command.Use = string(r.request.Change) + " (HOST... | --selector SELECTOR | --all)"
	command.ValidArgsFunction = r.completeNames("hosts")
	command.RunE = func(command *cobra.Command, args []string) error {
		if err := r.validateSelection(args); err != nil {
			return usageError(command, err)
		}
		r.request.All = len(args) == 0
		return r.run(command.Context(), args)
	}
	flags := command.Flags()
	flags.BoolVar(&r.request.All, "all", false, "Select every host of the namespace")
	flags.StringVarP(&r.selector, "selector", "l", "", "Select the hosts that match this label `selector`")
	flags.BoolVar(&r.dryRun, "dry-run", false, "Show the hosts and what uses them, and change nothing")
	flags.BoolVar(&r.wait, "wait", true, "Wait until the hosts are "+r.request.Change.Goal())
	flags.Var(&r.timeout, "timeout", timeoutUsage)
	completeFlag(command, "selector", cobra.NoFileCompletions)
	r.output.addFlag(command)
	return command
}

func (r *recoverOptions) validateSelection(args []string) error {
	selector, err := labels.Parse(r.selector)
	if err != nil {
		return fmt.Errorf("--selector: %w", err)
	}
	ways := 0
	for _, used := range []bool{len(args) > 0, !selector.Empty(), r.request.All} {
		if used {
			ways++
		}
	}
	if ways != 1 {
		return errors.New("name the hosts, or use --selector or --all")
	}
	return nil
}
