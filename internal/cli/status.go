package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/status"
)

type statusOptions struct {
	*cmdutil.Options
	output     cmdutil.OutputFormat
	all, watch bool
	style      status.Style
	// clock is the API server's, which has set the times in the report.
	clock clock.PassiveClock
}

func newStatusCommand(o *cmdutil.Options) *cobra.Command {
	s := &statusOptions{Options: o}
	command := &cobra.Command{
		Use:        "status",
		Short:      "Show pools, leases, the queue and hosts",
		SuggestFor: []string{"list", "get", "ls"},
		Long: `Show the pools, leases and hosts of a namespace. Pools and leases of other namespaces
are included if they serve this namespace's leases, or use this namespace's pools.

With --all-namespaces, or if the namespace has a crc pool, also show the size of each
CRCBundle and whether it is in use.`,
		Example: `  # Follow the leases of a CI namespace
  kubectl guestcluster status -n ci --watch

  # Every lease in the cluster
  kubectl guestcluster status -A --limit=0`,
		Args:              cmdutil.NoArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              s.run,
	}
	command.Flags().BoolVarP(&s.all, "all-namespaces", "A", false, "Show all namespaces")
	command.Flags().BoolVarP(&s.watch, "watch", "w", false, "Update the output on every change")
	command.Flags().IntVar(&s.style.Limit, "limit", 10, "Rows in each table of leases and hosts; 0 for all. JSON and YAML are always complete")
	s.output.AddFlag(command)
	return command
}

func (s *statusOptions) run(command *cobra.Command, _ []string) error {
	if s.style.Limit < 0 {
		return cmdutil.UsageError(command, errors.New("--limit is negative: use 0 for all rows"))
	}
	c, err := s.Clients()
	if err != nil {
		return err
	}
	s.clock = c.Clock
	if !s.all {
		s.style.Namespace = c.Namespace
	}
	s.style.Blocks = s.output == "" && cmdutil.TerminalWidth(s.Out) > 0
	if s.watch {
		var tick <-chan time.Time
		if s.style.Blocks {
			tick = time.Tick(time.Second)
		}
		return status.Watch(command.Context(), c.Core.RESTClient(), s.style.Namespace, tick, s.show)
	}
	report, err := status.Read(command.Context(), c.Core.RESTClient(), s.style.Namespace)
	if err != nil {
		return err
	}
	return s.show(report)
}

func (s *statusOptions) show(report *status.Report) error {
	if s.watch && s.output == cmdutil.OutputYAML {
		fmt.Fprintln(s.Out, "---")
	}
	if s.output != "" {
		return cmdutil.PrintStructured(s.Out, s.output, report)
	}
	s.style.Now = s.clock.Now()
	text := report.Text(s.style)
	if terminal, ok := cmdutil.Unfiltered(s.Out).(*os.File); ok && s.watch && s.style.Blocks {
		width, height, err := term.GetSize(int(terminal.Fd()))
		if err != nil {
			return err
		}
		_, err = terminal.WriteString(screenFrame(cmdutil.FilterOf(s.Out).Apply(text), width, height))
		return err
	}
	if s.watch {
		text = "--- " + s.style.Now.UTC().Format(time.RFC3339) + "\n" + text
	}
	_, err := io.WriteString(s.Out, text)
	return err
}

// screenFrame overwrites the screen without scrolling. It keeps the last line, which reports a lost connection.
func screenFrame(text string, width, height int) string {
	const home, eraseLine, eraseBelow = "\x1b[H", "\x1b[K", "\x1b[J"
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if height > 3 && len(lines) >= height {
		lines = append(lines[:height-3], "...", lines[len(lines)-1])
	}
	for i, line := range lines {
		lines[i] = printable.Shorten(line, width-1) + eraseLine + "\n"
	}
	return home + strings.Join(lines, "") + eraseBelow
}
