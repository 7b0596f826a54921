package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type initOptions struct {
	*cmdutil.Options
	output   cmdutil.OutputFormat
	request  optin.Request
	allow    []string
	types    []string
	fromKind fromKindFlags
}

func newInitCommand(o *cmdutil.Options) *cobra.Command {
	s := &initOptions{Options: o}
	command := &cobra.Command{
		Use:   "init (--pools NAMESPACE | --ci NAMESPACE | --from-kind FILE)",
		Short: "Prepare a namespace for pools or for CI, or convert a kind configuration to a pool",
		Long: `Prepare a namespace to contain pools (--pools), or to lease clusters from pools (--ci).
A missing namespace is created. Labels and RoleBinding subjects that others added are kept.
After an upgrade, update the Tasks with --ci and --tasks-only. Without --tasks-only, init also
restores the ServiceAccounts and RoleBindings that you have deleted.

The steps that provision the types crc and hcp need extra permissions, as does a Pipeline that
names a ClusterRole. Everyone who can edit the namespace could use these permissions too, so
you must allow them with --type or --pipeline.

--type pod is for trusted jobs only. It lets the namespace run privileged pods, so anyone
who leases a cluster or creates pods there is root on the management cluster's nodes.

--from-kind converts a kind configuration file. It prints a pool of type pod, and a ConfigMap
with the files that the configuration mounts. It needs no cluster and changes nothing. Settings
that pools do not support are listed on stderr and in comments, and the exit status is still 0.`,
		Example: `  kubectl guestcluster init --pools clusters --type crc
  kubectl guestcluster init --pools clusters --pipeline single-pod-kubernetes
  kubectl guestcluster init --ci ci --allow-pool clusters/crc-pool

  # Print the manifests instead of applying them
  kubectl guestcluster init --ci ci --dry-run > ci.yaml

  # Create a pool from a kind configuration file
  kubectl guestcluster init --from-kind kind.yaml -n pod-clusters | kubectl apply -f -`,
		Args:              cmdutil.NoArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              s.run,
	}
	command.Flags().StringVar(&s.request.Pools, "pools", "", "Let the controller create instances in this `namespace`")
	command.Flags().StringSliceVar(&s.types, "type", nil, "Allow pools of these types in the namespace of --pools; only crc, hcp and pod need it")
	command.Flags().StringSliceVar(&s.request.Pipelines, "pipeline", nil, "Allow the ClusterRoles that these Pipelines name in the namespace of --pools")
	command.Flags().StringVar(&s.request.CI, "ci", "", "Install the ServiceAccounts, RoleBindings and Tasks for leasing in this `namespace`")
	command.Flags().StringSliceVar(&s.allow, "allow-pool", nil, "Add the CI namespace to allowedNamespaces of these pools ([NAMESPACE/]NAME)")
	command.Flags().BoolVar(&s.request.TasksOnly, "tasks-only", false, "Write only the Tasks in the namespace of --ci")
	command.Flags().BoolVar(&s.request.DryRun, "dry-run", false, "Print the manifests and change nothing")
	cmdutil.CompleteFlag(command, "pools", o.CompleteNamespaces)
	cmdutil.CompleteFlag(command, "type", cobra.FixedCompletions(cmdutil.ClusterTypes, cobra.ShellCompDirectiveNoFileComp))
	cmdutil.CompleteFlag(command, "pipeline", cobra.NoFileCompletions)
	cmdutil.CompleteFlag(command, "ci", o.CompleteNamespaces)
	cmdutil.CompleteFlag(command, "allow-pool", o.CompleteNames("clusterpools"))
	s.fromKind.addFlags(command)
	s.output.AddFlag(command)
	return command
}

func (s *initOptions) validate() (err error) {
	switch {
	case s.request.Pools == "" && s.request.CI == "":
		return errors.New("no namespace is named: use --pools NAMESPACE or --ci NAMESPACE")
	case len(s.allow) > 0 && s.request.CI == "":
		return errors.New("--allow-pool needs --ci NAMESPACE")
	case s.request.TasksOnly && s.request.CI == "":
		return errors.New("--tasks-only needs --ci NAMESPACE")
	case s.request.TasksOnly && len(s.request.Pools)+len(s.allow) > 0:
		return errors.New("--tasks-only cannot be combined with --pools or --allow-pool")
	case len(s.types)+len(s.request.Pipelines) > 0 && s.request.Pools == "":
		return errors.New("--type and --pipeline need --pools NAMESPACE")
	}
	s.request.Types, err = parseTypes(s.types)
	return cmp.Or(err, validateNamespace(s.request.Pools), validateNamespace(s.request.CI))
}

func (s *initOptions) run(command *cobra.Command, _ []string) error {
	if s.fromKind != (fromKindFlags{}) || command.Flags().Changed("from-kind") {
		return s.printKindPool(command)
	}
	if err := s.validate(); err != nil {
		return cmdutil.UsageError(command, err)
	}
	c, err := s.Clients()
	if err != nil {
		return err
	}
	if s.request.Allow, err = c.QualifyAll(s.allow); err != nil {
		return err
	}
	installer := optin.Installer{REST: c.Core.RESTClient(), Dynamic: c.Dynamic}
	results, err := installer.Run(command.Context(), s.request)
	err = errors.Join(err, s.print(results))
	// The advice names a command that restores deleted RoleBindings, which --tasks-only is meant to avoid.
	preparesCI := s.request.CI != "" && !s.request.DryRun && !s.request.TasksOnly
	if err == nil && preparesCI {
		fmt.Fprintln(s.ErrOut, strings.Join(installer.Advice(command.Context(), s.request.CI), "\n"))
	}
	if len(results) > 0 && slices.Contains(s.request.Types, v1alpha1.TypePod) {
		fmt.Fprintln(s.ErrOut, "Warning: "+optin.PodNodesWarning+".")
	}
	if err == nil && s.request.Pools != "" && len(s.types)+len(s.request.Pipelines) == 0 && !s.request.DryRun {
		fmt.Fprintln(s.ErrOut, "For pools of type crc, hcp or pod, add --type crc, --type hcp or --type pod. For a Pipeline that names a ClusterRole, add --pipeline NAME.")
	}
	return err
}

func (s *initOptions) print(results []optin.Result) (err error) {
	list := &unstructured.UnstructuredList{}
	list.SetAPIVersion("v1")
	list.SetKind("List")
	for _, result := range results {
		name := strings.ToLower(result.Object.GetKind()) + "/" + result.Object.GetName()
		if result.Action == optin.Unread {
			fmt.Fprintf(s.ErrOut, "Warning: you cannot read %s. If it exists, applying this manifest can remove what others added.\n", name)
		}
		switch {
		case s.output == cmdutil.OutputJSON:
			list.Items = append(list.Items, *result.Object)
		case s.output == cmdutil.OutputYAML || s.request.DryRun:
			fmt.Fprintln(s.Out, "---")
			err = cmp.Or(err, cmdutil.PrintStructured(cmdutil.WithoutFlags(s.Out), cmdutil.OutputYAML, result.Object))
		default:
			fmt.Fprintln(s.Out, name, result.Action)
		}
	}
	if len(list.Items) > 0 {
		return cmdutil.PrintStructured(cmdutil.WithoutFlags(s.Out), cmdutil.OutputJSON, list)
	}
	return err
}

func validateNamespace(name string) error {
	if name != "" && len(validation.IsDNS1123Label(name)) > 0 {
		return fmt.Errorf("%q is not a namespace name: use at most 63 lowercase letters, digits and inner dashes", name)
	}
	return nil
}
