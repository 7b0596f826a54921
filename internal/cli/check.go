package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/internal/cli/check"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type checkOptions struct {
	*cmdutil.Options
	output       cmdutil.OutputFormat
	types, pools []string
	preset       string
	ci, strict   bool
}

func newCheckCommand(o *cmdutil.Options) *cobra.Command {
	s := &checkOptions{Options: o}
	command := &cobra.Command{
		Use:   "check",
		Short: "Check the prerequisites of the cluster and a namespace",
		Long: `Check that a namespace has what its pools and leases need, and print the command that
fixes each problem. Nothing is changed. The exit status is 1 if a check fails.`,
		Example: `  # Before creating the first crc pool
  kubectl guestcluster check -n clusters --type crc

  # The same for OKD, which needs no pull secret
  kubectl guestcluster check -n clusters --type crc --preset okd

  # Can this namespace lease from that pool?
  kubectl guestcluster check -n ci --pool clusters/crc-pool`,
		Args:              cmdutil.NoArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              s.run,
	}
	command.Flags().StringSliceVar(&s.types, "type", nil, "Also check for pools of these types: "+strings.Join(cmdutil.ClusterTypes, ", "))
	command.Flags().StringVar(&s.preset, "preset", "", "Also check for a crc pool with this crcPreset: openshift or okd")
	command.Flags().BoolVar(&s.ci, "ci", false, "Also check that pipelines in the namespace can lease clusters")
	command.Flags().StringSliceVar(&s.pools, "pool", nil, "Also check that these pools ([NAMESPACE/]NAME) accept the namespace's leases")
	command.Flags().BoolVar(&s.strict, "strict", false, "Also exit with 1 if a check has the result warn or unknown")
	cmdutil.CompleteFlag(command, "type", cobra.FixedCompletions(cmdutil.ClusterTypes, cobra.ShellCompDirectiveNoFileComp))
	cmdutil.CompleteFlag(command, "preset", cobra.FixedCompletions([]string{string(v1alpha1.PresetOpenShift), string(v1alpha1.PresetOKD)}, cobra.ShellCompDirectiveNoFileComp))
	cmdutil.CompleteFlag(command, "pool", o.CompleteNames("clusterpools"))
	s.output.AddFlag(command)
	return command
}

func (s *checkOptions) run(command *cobra.Command, _ []string) error {
	c, err := s.Clients()
	if err != nil {
		return err
	}
	if err := validateNamespace(c.Namespace); err != nil {
		return err
	}
	request := check.Request{Namespace: c.Namespace, CI: s.ci, Preset: v1alpha1.CRCPreset(s.preset), Clock: c.Clock}
	if problem := crcbundle.PresetProblem(request.Preset, "", ""); problem != "" {
		return cmdutil.UsageError(command, fmt.Errorf("--preset %s", problem))
	}
	if request.Types, err = parseTypes(s.types); err != nil {
		return cmdutil.UsageError(command, err)
	}
	if request.Pools, err = c.QualifyAll(s.pools); err != nil {
		return err
	}
	report, err := check.Run(command.Context(), c.Config, c.HTTP, request)
	if err != nil {
		return err
	}
	if s.output != "" {
		err = cmdutil.PrintStructured(s.Out, s.output, report)
	} else {
		_, err = io.WriteString(s.Out, report.Text())
	}
	if report.Failed(s.strict) {
		return &cmdutil.ExitError{Code: 1, Err: err}
	}
	return err
}

func parseTypes(names []string) (kinds []v1alpha1.ClusterType, err error) {
	for _, name := range names {
		if preset := v1alpha1.CRCPreset(name); preset == v1alpha1.PresetOKD || preset == v1alpha1.PresetOpenShift {
			return nil, fmt.Errorf("unknown --type %q: it is a preset of type crc, so use --type crc, and with check also --preset %s", name, name)
		}
		if !slices.Contains(cmdutil.ClusterTypes, name) {
			return nil, fmt.Errorf("unknown --type %q: use %s", name, strings.Join(cmdutil.ClusterTypes, ", "))
		}
		kinds = append(kinds, v1alpha1.ClusterType(name))
	}
	return kinds, nil
}
