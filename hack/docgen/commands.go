package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"opdev.io/guestcluster/internal/cli"
)

func newRoot() *cobra.Command {
	root := cli.NewCommand(genericiooptions.NewTestIOStreamsDiscard())
	root.InitDefaultCompletionCmd()
	return root
}

func writeCommands(w io.Writer) error {
	fmt.Fprint(w, "# Command reference\n\nEvery command also takes kubectl's connection flags, such as `--kubeconfig`, `--context` and `--namespace`.\n")
	for _, command := range newRoot().Commands() {
		if !command.IsAvailableCommand() {
			continue
		}
		help := strings.Join([]string{command.UseLine(), cmp.Or(command.Long, command.Short), command.Example}, "\n\n")
		fmt.Fprintf(w, "\n## %s\n\n```text\n%s\n```\n", command.Name(), strings.TrimSpace(help))
		var flags [][]string
		command.LocalFlags().VisitAll(func(flag *pflag.Flag) {
			value, usage := pflag.UnquoteUsage(flag)
			name := strings.TrimSpace("--" + flag.Name + " " + value)
			if flag.Shorthand != "" {
				name = "-" + flag.Shorthand + ", " + name
			}
			if !flag.Hidden {
				flags = append(flags, []string{code(name), code(flag.DefValue), prose(usage)})
			}
		})
		writeTable(w, flags, "Flag", "Default", "Description")
	}
	return nil
}
