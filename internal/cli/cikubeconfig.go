package cli

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"time"

	"github.com/spf13/cobra"
	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	guestclient "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
)

type ciKubeconfigOptions struct {
	*cmdutil.Options
	file     string
	duration cmdutil.DurationFlag
}

func newCIKubeconfigCommand(o *cmdutil.Options) *cobra.Command {
	s := &ciKubeconfigOptions{Options: o, duration: cmdutil.DurationFlag{Duration: 30 * 24 * time.Hour}}
	command := &cobra.Command{
		Use:   "ci-kubeconfig",
		Short: "Write a kubeconfig that lets an external CI service lease clusters",
		Long: `Write a kubeconfig for the ServiceAccount guestcluster-ci, which init --ci creates,
and print when its token expires. The API server may shorten the duration.

The account can manage every lease, and get every Secret and TaskRun, in its namespace.
So give each team its own namespace. The command refuses a namespace that has pools or
is prepared for pools, because the Secrets there give access to all of the pools' clusters.

The file has the address and the CA of your own connection. If your CI service reaches
the API server at another address, pass --server and --certificate-authority.`,
		Example: `  kubectl guestcluster init --ci team-a --allow-pool clusters/crc-pool
  kubectl guestcluster ci-kubeconfig -n team-a --duration 90d`,
		Args:              cmdutil.NoArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(command *cobra.Command, _ []string) error { return s.run(command.Context()) },
	}
	command.Flags().StringVar(&s.file, "file", "ci.kubeconfig", "Write to this file")
	command.Flags().Var(&s.duration, "duration", "How long the token is valid, at least 10m")
	return command
}

func (s *ciKubeconfigOptions) run(ctx context.Context) error {
	c, err := s.Clients()
	if err != nil {
		return err
	}
	err = cmp.Or(cmdutil.CheckKubeconfigFile(s.file), kubeapi.Installed(ctx, c.Core.RESTClient()), refusePools(ctx, c))
	if err != nil {
		return err
	}
	token, err := ciToken(ctx, c, s.duration.Duration)
	if err != nil {
		return err
	}
	content, err := ciKubeconfig(ctx, c, token.Status.Token)
	if err != nil {
		return err
	}
	err = cmdutil.WriteKubeconfigFile(s.file, content)
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "Wrote %s for namespace %s at %s. Its token expires at %s.\n",
		s.file, c.Namespace, c.Config.Host, cmdutil.Timestamp(&token.Status.ExpirationTimestamp))
	granted := token.Spec.ExpirationSeconds
	if granted != nil && *granted < int64(s.duration.Seconds()) {
		fmt.Fprintln(s.ErrOut, "Warning: the API server has shortened the duration. "+
			"For a token that lasts, follow docs/use/other-ci.md#on-eks-and-gke")
	}
	if isLoopback(c.Config.Host) {
		fmt.Fprintln(s.ErrOut, "Warning: only this machine reaches that address. For another, pass --server.")
	}
	return nil
}

// refusePools also refuses instances without a pool, and hosts, whose Secrets are as valuable.
func refusePools(ctx context.Context, c *cmdutil.Clients) error {
	for _, resource := range []schema.GroupVersionResource{kubeapi.Pools, kubeapi.Instances, kubeapi.Inventories} {
		list, err := kubeapi.ListMetadata(ctx, c.Core.RESTClient(), resource, c.Namespace, "")
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("%w; ask an administrator of the namespace to run this command", err)
		}
		if len(list.Items) > 0 {
			return fmt.Errorf("namespace %s has %s, whose Secrets the kubeconfig could read; "+
				"prepare another: kubectl guestcluster init --ci OTHER_NAMESPACE", c.Namespace, resource.Resource)
		}
	}
	namespace, err := c.Core.Namespaces().Get(ctx, c.Namespace, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err): // ciToken names the command that creates it.
	case err != nil:
		return fmt.Errorf("%w; ask an administrator of the namespace to run this command", err)
	case namespace.Labels[guestcluster.EnabledLabel] == "true":
		return fmt.Errorf("namespace %s is enabled for pools, whose Secrets the kubeconfig could read; "+
			"prepare another: kubectl guestcluster init --ci OTHER_NAMESPACE", c.Namespace)
	}
	return nil
}

func ciToken(ctx context.Context, c *cmdutil.Clients, duration time.Duration) (*authenticationv1.TokenRequest, error) {
	request := &authenticationv1.TokenRequest{}
	request.Spec.ExpirationSeconds = new(int64(duration.Seconds()))
	accounts := c.Core.ServiceAccounts(c.Namespace)
	created, err := accounts.CreateToken(ctx, optin.ExternalAccount, request, metav1.CreateOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("namespace %[1]s has no ServiceAccount %[2]s; run: kubectl guestcluster init --ci %[1]s",
			c.Namespace, optin.ExternalAccount)
	case err != nil:
		return nil, fmt.Errorf("create a token: %w", err)
	}
	return created, nil
}

// ciKubeconfig returns a kubeconfig that the Tasks accept, and with which it has listed the leases.
func ciKubeconfig(ctx context.Context, c *cmdutil.Clients, token string) ([]byte, error) {
	ca, err := serverCA(ctx, c)
	if err != nil {
		return nil, err
	}
	const name = "management"
	cluster := &api.Cluster{Server: c.Config.Host, TLSServerName: c.Config.ServerName, CertificateAuthorityData: ca}
	content, err := clientcmd.Write(api.Config{
		Clusters:       map[string]*api.Cluster{name: cluster},
		AuthInfos:      map[string]*api.AuthInfo{optin.ExternalAccount: {Token: token}},
		Contexts:       map[string]*api.Context{name: {Cluster: name, AuthInfo: optin.ExternalAccount, Namespace: c.Namespace}},
		CurrentContext: name,
	})
	if err != nil {
		return nil, err
	}
	file, err := kubeconfig.Parse(content)
	if err != nil {
		return nil, fmt.Errorf("%w; pass --server with the API server's own address", err)
	}
	config := file.RESTConfig()
	config.Proxy, config.Timeout = c.Config.Proxy, c.Config.Timeout
	client, err := guestclient.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	_, err = client.ClusterLeases(c.Namespace).List(ctx, metav1.ListOptions{Limit: 1})
	switch {
	case apierrors.IsForbidden(err):
		return nil, fmt.Errorf("%w; run: kubectl guestcluster init --ci %s", err, c.Namespace)
	case err != nil:
		return nil, fmt.Errorf("the new kubeconfig does not work: %w; check --server and --certificate-authority", err)
	}
	return content, nil
}

// serverCA is empty for a public CA. A connection that skips verification has none, so the cluster's own is taken.
func serverCA(ctx context.Context, c *cmdutil.Clients) ([]byte, error) {
	if c.Config.Insecure {
		text, err := session.ReadConfigMap(ctx, c.Core.RESTClient(), c.Namespace, "kube-root-ca.crt", "ca.crt")
		return []byte(text), err
	}
	config := rest.CopyConfig(c.Config)
	err := rest.LoadTLSFiles(config)
	return config.CAData, err
}

func isLoopback(server string) bool {
	address, err := url.Parse(server)
	return err == nil && (address.Hostname() == "localhost" || net.ParseIP(address.Hostname()).IsLoopback())
}
