package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const kubeconfigRole = "guestcluster-lessee-kubeconfig"

func newKubeconfigCommand(o *options) *cobra.Command {
	var file string
	var password bool
	var output outputFormat
	command := &cobra.Command{
		Use:   "kubeconfig LEASE",
		Short: "Print or save the kubeconfig of a leased cluster",
		Long: `Print or save the kubeconfig of a leased cluster.

--file creates a file with mode 0600. It replaces only an empty file, or one that
this plugin wrote and that has not changed since.`,
		Example: `  # If the cluster has only an internal address, this prints how to forward a port
  kubectl guestcluster kubeconfig dev -n ci --file dev.kubeconfig
  kubectl --kubeconfig dev.kubeconfig get nodes

  # The password for the OpenShift console and oc login
  kubectl guestcluster kubeconfig dev -n ci --kubeadmin-password`,
		Args:              oneLease,
		ValidArgsFunction: firstArgument(o.completeNames("clusterleases")),
		RunE: func(command *cobra.Command, args []string) error {
			s, lease, err := o.boundLease(command.Context(), args[0])
			if err != nil {
				return err
			}
			s.reportInternal(command.Context(), lease)
			switch access, err := s.credentials(command.Context(), lease); {
			case err != nil:
				return err
			case file != "":
				return writeKubeconfigFile(file, access.kubeconfig)
			case !password:
				return printKubeconfig(o.Out, output, access.kubeconfig)
			case len(access.password) == 0:
				return fmt.Errorf("the cluster of lease %s has no kubeadmin password: use its kubeconfig", leaseKey(lease))
			default:
				_, err = fmt.Fprintf(o.Out, "%s\n", access.password)
				return err
			}
		},
	}
	output.addFlag(command)
	command.Flags().StringVar(&file, "file", "", "Write to this file instead of stdout")
	command.Flags().BoolVar(&password, "kubeadmin-password", false, "Print the password of user kubeadmin instead")
	command.MarkFlagsMutuallyExclusive("file", "kubeadmin-password", "output")
	return command
}

func printKubeconfig(w io.Writer, format outputFormat, kubeconfig []byte) error {
	if format == "" {
		_, err := unfiltered(w).Write(kubeconfig)
		return err
	}
	converted, err := yaml.YAMLToJSON(kubeconfig)
	if err != nil {
		return err
	}
	return printStructured(withoutFlags(w), format, json.RawMessage(converted))
}

// credentials give access to a leased cluster. Only OpenShift has a password.
type credentials struct{ kubeconfig, password []byte }

func (s *session) credentials(ctx context.Context, lease *v1alpha1.ClusterLease) (credentials, error) {
	ctx, cancel := context.WithTimeout(ctx, outageLimit)
	defer cancel()
	var secret *corev1.Secret
	err := s.retry(ctx, "get the kubeconfig of lease "+leaseKey(lease), func(ctx context.Context) (err error) {
		secret, err = s.core.Secrets(lease.Namespace).Get(ctx, lease.AccessSecretName(), metav1.GetOptions{})
		return err
	})
	switch {
	case apierrors.IsForbidden(err):
		return credentials{}, fmt.Errorf("%w; ask an administrator for a RoleBinding to ClusterRole %s", err, kubeconfigRole)
	case err != nil:
		return credentials{}, err
	}
	content, err := kubeconfig.OfLease(lease, secret)
	if err != nil {
		return credentials{}, err
	}
	return credentials{content, secret.Data[guestcluster.KubeadminPasswordKey]}, nil
}
