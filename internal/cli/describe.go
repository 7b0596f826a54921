package cli

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/describe"
)

func newDescribeCommand(o *options) *cobra.Command {
	var output outputFormat
	var tail int64
	command := &cobra.Command{
		Use:   "describe [KIND/][NAMESPACE/]NAME",
		Short: "Show why a lease, pool or instance waits or failed",
		Long: `Show a lease, pool or instance and what it depends on, down to the step that waits
or failed and its last log lines. KIND is lease, pool or instance.`,
		Example: `  # Why is this lease still pending?
  kubectl guestcluster describe my-lease -n ci

  # A pool, with more of each log
  kubectl guestcluster describe pool/crc-pool -n clusters --tail=50`,
		ValidArgsFunction: firstArgument(o.completeDescribed),
		RunE: func(command *cobra.Command, args []string) error {
			if len(args) == 0 || len(args) > 2 {
				return usageError(command, errors.New("name one lease, pool or instance"))
			}
			if _, isKind := describe.Resource(args[0]); len(args) == 2 && !isKind {
				return usageError(command, errors.New("the first of two arguments must be lease, pool or instance"))
			}
			if tail < 0 {
				return usageError(command, errors.New("--tail is negative: give a number of lines, or 0 for none"))
			}
			c, err := o.clients()
			if err != nil {
				return err
			}
			tree, err := describe.Describer{Core: c.core, Tail: tail}.Describe(command.Context(), c.namespace, strings.Join(args, "/"))
			if err != nil {
				return err
			}
			tree.EditMessages(filterOf(o.Out).target.Rewrite)
			if output != "" {
				return printStructured(withoutFlags(o.Out), output, tree)
			}
			branches := describe.ASCII
			if terminalWidth(o.Out) > 0 {
				branches = describe.Unicode
			}
			_, err = io.WriteString(withoutFlags(o.Out), tree.Text(branches))
			return err
		},
	}
	command.Flags().Int64Var(&tail, "tail", 10, "Log lines of each step that runs or failed; 0 for none")
	output.addFlag(command)
	return command
}

func (o *options) completeDescribed(command *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	kind, rest, qualified := strings.Cut(typed, "/")
	resource, isKind := describe.Resource(kind)
	if !qualified || !isKind {
		return o.completeNames("clusterleases", "clusterpools", "clusterinstances")(command, args, typed)
	}
	names, directive := o.completeNames(resource.Resource)(command, args, rest)
	for i := range names {
		names[i] = kind + "/" + names[i]
	}
	return names, directive
}
