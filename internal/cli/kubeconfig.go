package cli

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
)

func newKubeconfigCommand(o *cmdutil.Options) *cobra.Command {
	var file string
	var password bool
	var output cmdutil.OutputFormat
	command := &cobra.Command{
		Use:   "kubeconfig LEASE",
		Short: "Print or save the kubeconfig of a leased cluster",
		Long: `Print or save the kubeconfig of a leased cluster.

--file creates a file with mode 0600. It replaces only an empty file, or one that
this plugin wrote and that has not changed since.`,
		Example: `  # If the cluster has only an internal address, use run --lease instead
  kubectl guestcluster kubeconfig dev -n ci --file dev.kubeconfig
  kubectl --kubeconfig dev.kubeconfig get nodes

  # The password for the OpenShift console and oc login
  kubectl guestcluster kubeconfig dev -n ci --kubeadmin-password`,
		Args:              cmdutil.OneLease,
		ValidArgsFunction: cmdutil.FirstArgument(o.CompleteNames("clusterleases")),
		RunE: func(command *cobra.Command, args []string) error {
			s, lease, err := session.ForBoundLease(command.Context(), o, args[0])
			if err != nil {
				return err
			}
			s.ReportInternal(command.Context(), lease)
			switch access, err := s.Credentials(command.Context(), lease); {
			case err != nil:
				return err
			case file != "":
				return cmdutil.WriteKubeconfigFile(file, access.Kubeconfig)
			case !password:
				return printKubeconfig(o.Out, output, access.Kubeconfig)
			case len(access.Password) == 0:
				return fmt.Errorf("the cluster of lease %s has no kubeadmin password: use its kubeconfig", session.LeaseKey(lease))
			default:
				_, err = fmt.Fprintf(o.Out, "%s\n", access.Password)
				return err
			}
		},
	}
	output.AddFlag(command)
	command.Flags().StringVar(&file, "file", "", "Write to this file instead of stdout")
	command.Flags().BoolVar(&password, "kubeadmin-password", false, "Print the password of user kubeadmin instead")
	command.MarkFlagsMutuallyExclusive("file", "kubeadmin-password", "output")
	return command
}

func printKubeconfig(w io.Writer, format cmdutil.OutputFormat, kubeconfig []byte) error {
	if format == "" {
		_, err := cmdutil.Unfiltered(w).Write(kubeconfig)
		return err
	}
	converted, err := yaml.YAMLToJSON(kubeconfig)
	if err != nil {
		return err
	}
	return cmdutil.PrintStructured(cmdutil.WithoutFlags(w), format, json.RawMessage(converted))
}
