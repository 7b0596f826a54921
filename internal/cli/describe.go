package cli

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/describe"
)

func newDescribeCommand(o *cmdutil.Options) *cobra.Command {
	var output cmdutil.OutputFormat
	var tail int64
	command := &cobra.Command{
		Use:        "describe [KIND/][NAMESPACE/]NAME",
		Short:      "Show why a lease, pool or instance waits or failed",
		SuggestFor: []string{"get"},
		Long: `Show a lease, pool or instance and what it depends on, down to the step that waits
or failed and its last log lines. KIND is lease, pool or instance.`,
		Example: `  # Why is this lease still pending?
  kubectl guestcluster describe my-lease -n ci

  # A pool, with more of each log
  kubectl guestcluster describe pool/crc-pool -n clusters --tail=50`,
		ValidArgsFunction: cmdutil.FirstArgument(completeDescribed(o)),
		RunE: func(command *cobra.Command, args []string) error {
			if len(args) == 0 || len(args) > 2 {
				return cmdutil.UsageError(command, errors.New("name one lease, pool or instance"))
			}
			if _, isKind := describe.Resource(args[0]); len(args) == 2 && !isKind {
				return cmdutil.UsageError(command, errors.New("the first of two arguments must be lease, pool or instance"))
			}
			if tail < 0 {
				return cmdutil.UsageError(command, errors.New("--tail is negative: give a number of lines, or 0 for none"))
			}
			c, err := o.Clients()
			if err != nil {
				return err
			}
			describer := describe.Describer{Core: c.Core, Clock: c.Clock, Tail: tail}
			tree, err := describer.Describe(command.Context(), c.Namespace, strings.Join(args, "/"))
			if err != nil {
				return err
			}
			tree.EditMessages(cmdutil.FilterOf(o.Out).Target.Rewrite)
			if output != "" {
				return cmdutil.PrintStructured(cmdutil.WithoutFlags(o.Out), output, tree)
			}
			branches := describe.ASCII
			if cmdutil.TerminalWidth(o.Out) > 0 {
				branches = describe.Unicode
			}
			_, err = io.WriteString(cmdutil.WithoutFlags(o.Out), tree.Text(branches))
			return err
		},
	}
	command.Flags().Int64Var(&tail, "tail", 10, "Log lines of each step that runs or failed; 0 for none")
	output.AddFlag(command)
	return command
}

func completeDescribed(o *cmdutil.Options) cobra.CompletionFunc {
	return func(command *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		kind, rest, qualified := strings.Cut(typed, "/")
		resource, isKind := describe.Resource(kind)
		if !qualified || !isKind {
			return o.CompleteNames("clusterleases", "clusterpools", "clusterinstances")(command, args, typed)
		}
		names, directive := o.CompleteNames(resource.Resource)(command, args, rest)
		for i := range names {
			names[i] = kind + "/" + names[i]
		}
		return names, directive
	}
}
