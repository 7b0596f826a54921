package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/kind"
	"opdev.io/guestcluster/internal/cli/suggest"
)

// NewCommand returns the root command. Its commands write through a filter, because they print text from pools, hosts and guests.
func NewCommand(streams genericiooptions.IOStreams) *cobra.Command {
	streams.Out, streams.ErrOut = printable.Writer{To: streams.Out}, printable.Writer{To: streams.ErrOut}
	o := &cmdutil.Options{IOStreams: streams, Kube: genericclioptions.NewConfigFlags(true)}
	o.Kube.CacheDir = nil // nothing is cached
	root := &cobra.Command{
		Use:           "kubectl-guestcluster",
		Short:         "Lease disposable Kubernetes and OpenShift clusters",
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: cmdutil.DisplayName},
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetIn(streams.In)
	root.SetOut(streams.Out)
	root.SetErr(streams.ErrOut)
	root.SetFlagErrorFunc(cmdutil.FlagError)
	o.Flags = root.PersistentFlags()
	o.Kube.AddFlags(o.Flags)
	cmdutil.CompleteFlag(root, "namespace", o.CompleteNamespaces)
	cmdutil.CompleteFlag(root, "context", o.CompleteContexts)
	addGroup(root, "Use a cluster", newRunCommand(o), newAcquireCommand(o), newKubeconfigCommand(o),
		newLoadCommand(o), newNodeExecCommand(o), newExtendCommand(o), newDiagnosticsCommand(o), newReleaseCommand(o))

	root.AddCommand(newVersionCommand(o))
	addGroup(root, "Inspect and set up", newStatusCommand(o), newDescribeCommand(o), newCheckCommand(o), newInitCommand(o),
		newCIKubeconfigCommand(o))
	addGroup(root, "Maintain hosts", newDrainCommand(o), newUncordonCommand(o), newRecoverCommand(o))
	return root
}

// addGroup adds commands under a heading of the help text.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, command := range commands {
		command.GroupID = title
		root.AddCommand(command)
	}
}

// Main runs a command line, whose first word is the program's name, and returns the exit status.
func Main(ctx context.Context, argv []string, streams genericiooptions.IOStreams) int {
	if kind.IsProgram(argv[0]) {
		return kind.Main(ctx, argv, streams)
	}
	args := argv[1:]
	// kubectl completes a plugin's arguments by running kubectl_complete-<plugin>, which can be a link to this program.
	// oc, and any other program that is built on kubectl, puts its own name first.
	if strings.Contains(strings.ToLower(filepath.Base(argv[0])), "_complete") {
		args = append([]string{cobra.ShellCompRequestCmd}, args...)
	}
	root := NewCommand(streams)
	root.SetArgs(args)
	command, err := root.ExecuteContextC(ctx)
	if err == nil {
		return 0
	}
	exit := &cmdutil.ExitError{Code: 1, Err: err}
	if !errors.As(err, &exit) && command.Name() == "run" {
		exit.Code = cmdutil.ExitRunFailed
	}
	if exit.Err != nil {
		defer cmdutil.TolerateBrokenPipes()()
		fmt.Fprintln(cmdutil.Filter{To: streams.ErrOut, Target: suggest.NewTarget(root.PersistentFlags())}, "error:", exit.Err)
	}
	return exit.Code
}
