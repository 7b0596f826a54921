package cmdutil

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/base/serverclock"
	"opdev.io/guestcluster/internal/version"
	guestclient "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
)

// PodToken is where the kubelet mounts the token of a pod's ServiceAccount.
const PodToken = "/var/run/secrets/kubernetes.io/serviceaccount/token"

// Clients share one connection to the management cluster.
type Clients struct {
	// Namespace comes from --namespace, the context or the pod's ServiceAccount.
	Namespace string
	Config    *rest.Config
	HTTP      *http.Client
	// UsesPodAccount is set if client-go has used the pod's ServiceAccount for lack of a kubeconfig.
	UsesPodAccount bool
	login          *login
	// Clock is the API server's, from which that of this machine may differ.
	Clock *serverclock.Server
	// Lasting is how long the command expects to need its login. Only the value at the first request counts.
	Lasting time.Duration

	Guest         guestclient.GuestclusterV1alpha1Interface
	Core          coreclient.CoreV1Interface
	Authorization authorizationclient.AuthorizationV1Interface
	Dynamic       dynamic.Interface
}

// Clients reads the kubeconfig. It sends no request.
func (o *Options) Clients() (*Clients, error) {
	if err := o.Inherit(); err != nil {
		return nil, err
	}
	o.selectTarget()
	config, err := o.restConfig()
	if err != nil {
		return nil, err
	}
	c := &Clients{Config: config, UsesPodAccount: config.BearerTokenFile == PodToken && !o.selectsCluster()}
	if c.Namespace, _, err = o.Kube.ToRawKubeConfigLoader().Namespace(); err != nil {
		return nil, err
	}
	c.login, err = o.newLogin(config)
	if err != nil {
		return nil, err
	}
	c.Clock = serverclock.Exact()
	c.HTTP = &http.Client{Transport: o.warnOfToken(c, c.Clock.Wrap(c.login)), Timeout: config.Timeout}
	if c.Guest, err = guestclient.NewForConfigAndClient(config, c.HTTP); err != nil {
		return nil, err
	}
	if c.Core, err = coreclient.NewForConfigAndClient(config, c.HTTP); err != nil {
		return nil, err
	}
	if c.Authorization, err = authorizationclient.NewForConfigAndClient(config, c.HTTP); err != nil {
		return nil, err
	}
	c.Dynamic, err = dynamic.NewForConfigAndClient(config, c.HTTP)
	return c, err
}

// CurrentConfig is Config with the credentials that the clients use now, for a tunnel or an exec.
func (c *Clients) CurrentConfig() *rest.Config {
	if c.login == nil {
		return c.Config
	}
	config, _ := c.login.current()
	return config
}

func (o *Options) restConfig() (*rest.Config, error) {
	config, err := o.Kube.ToRESTConfig()
	flagNamesNoFile := *o.Kube.KubeConfig != "" && !IsFile(*o.Kube.KubeConfig)
	if err != nil && (flagNamesNoFile || strings.Contains(err.Error(), syscall.ENAMETOOLONG.Error())) {
		// client-go's error quotes the name, which has the token if a CI job has passed its secret as text.
		return nil, errors.New("the kubeconfig cannot be read: check its path and permissions; " +
			"KUBECONFIG and --kubeconfig take a path, not the file's content")
	}
	if err != nil {
		return nil, err
	}
	// Without a context, client-go falls back to localhost:8080.
	if config.Host == clientcmd.ClusterDefaults.Server && !o.selectsCluster() {
		return nil, errors.New("no cluster is configured: select the cluster that runs Guestcluster " +
			"with a file's path in KUBECONFIG or --kubeconfig, or with --context")
	}
	config.UserAgent = "kubectl-guestcluster/" + version.String()
	config.QPS, config.Burst = 50, 100
	config.WarningHandler = rest.NewWarningWriter(o.ErrOut, rest.WarningWriterOptions{Deduplicate: true})
	return config, nil
}

// selectsCluster reports whether the kubeconfig or a flag names a context or a server.
func (o *Options) selectsCluster() bool {
	raw, err := o.Kube.ToRawKubeConfigLoader().RawConfig()
	return err != nil || raw.CurrentContext+*o.Kube.Context+*o.Kube.APIServer != ""
}

// Qualify parses NAME or NAMESPACE/NAME.
func (c *Clients) Qualify(arg string) (types.NamespacedName, error) {
	namespace, name, qualified := strings.Cut(arg, "/")
	if !qualified {
		namespace, name = c.Namespace, arg
	}
	if namespace == "" || name == "" || len(rest.IsValidPathSegmentName(namespace))+len(rest.IsValidPathSegmentName(name)) > 0 {
		return types.NamespacedName{}, fmt.Errorf("%q is not a name: write NAME or NAMESPACE/NAME", arg)
	}
	return types.NamespacedName{Namespace: namespace, Name: name}, nil
}

func (c *Clients) QualifyAll(args []string) (names []types.NamespacedName, err error) {
	for _, arg := range args {
		name, err := c.Qualify(arg)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}
