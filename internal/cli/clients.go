package cli

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/version"
	guestclient "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
)

// clients share one connection to the management cluster.
type clients struct {
	// namespace comes from --namespace, the context or the pod's ServiceAccount.
	namespace string
	config    *rest.Config
	http      *http.Client

	guest         guestclient.GuestclusterV1alpha1Interface
	core          coreclient.CoreV1Interface
	authorization authorizationclient.AuthorizationV1Interface
	dynamic       dynamic.Interface
}

// clients reads the kubeconfig. It sends no request.
func (o *options) clients() (*clients, error) {
	if err := o.inherit(); err != nil {
		return nil, err
	}
	o.selectTarget()
	config, err := o.restConfig()
	if err != nil {
		return nil, err
	}
	c := &clients{config: config}
	if c.namespace, _, err = o.kube.ToRawKubeConfigLoader().Namespace(); err != nil {
		return nil, err
	}
	if c.http, err = rest.HTTPClientFor(config); err != nil {
		return nil, err
	}
	if c.guest, err = guestclient.NewForConfigAndClient(config, c.http); err != nil {
		return nil, err
	}
	if c.core, err = coreclient.NewForConfigAndClient(config, c.http); err != nil {
		return nil, err
	}
	if c.authorization, err = authorizationclient.NewForConfigAndClient(config, c.http); err != nil {
		return nil, err
	}
	c.dynamic, err = dynamic.NewForConfigAndClient(config, c.http)
	return c, err
}

func (o *options) restConfig() (*rest.Config, error) {
	config, err := o.kube.ToRESTConfig()
	if err != nil {
		return nil, err
	}
	// Without a context, client-go falls back to localhost:8080.
	raw, err := o.kube.ToRawKubeConfigLoader().RawConfig()
	if err == nil && config.Host == clientcmd.ClusterDefaults.Server && raw.CurrentContext+*o.kube.Context+*o.kube.APIServer == "" {
		return nil, errors.New("no cluster is configured: select the cluster that runs Guestcluster with KUBECONFIG, --kubeconfig or --context")
	}
	config.UserAgent = "kubectl-guestcluster/" + version.String()
	config.QPS, config.Burst = 50, 100
	config.WarningHandler = rest.NewWarningWriter(o.ErrOut, rest.WarningWriterOptions{Deduplicate: true})
	return config, nil
}

// qualify parses NAME or NAMESPACE/NAME.
func (c *clients) qualify(arg string) (types.NamespacedName, error) {
	namespace, name, qualified := strings.Cut(arg, "/")
	if !qualified {
		namespace, name = c.namespace, arg
	}
	if namespace == "" || name == "" || len(rest.IsValidPathSegmentName(namespace))+len(rest.IsValidPathSegmentName(name)) > 0 {
		return types.NamespacedName{}, fmt.Errorf("%q is not a name: write NAME or NAMESPACE/NAME", arg)
	}
	return types.NamespacedName{Namespace: namespace, Name: name}, nil
}
