package kubeconfig

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ParseFor is Parse, and also checks that every cluster is at the endpoint.
// serverName is the DNS name of the instance's Service, if it has one, and is allowed as tls-server-name.
func ParseFor(raw []byte, endpoint, serverName string) (*File, error) {
	f, err := Parse(raw)
	if err != nil {
		return nil, err
	}
	if err := f.checkServers(endpoint, serverName); err != nil {
		return nil, err
	}
	return f, nil
}

func (f *File) checkServers(endpoint, serverName string) error {
	want, err := location(endpoint)
	if err != nil {
		return fmt.Errorf("the assigned endpoint %q is not an https URL", endpoint)
	}
	return checkEach(f.config.Clusters, func(c *api.Cluster) error {
		if got, _ := location(c.Server); got != want {
			return fmt.Errorf("the kubeconfig's server is %.256q, the assigned endpoint is %q", got.String(), want.String())
		}
		// A router selects its backend by this name.
		if name := c.TLSServerName; name != "" && name != want.host && name != serverName {
			return fmt.Errorf("the kubeconfig has another tls-server-name: %.256q", name)
		}
		return nil
	})
}

// OfInstance returns the kubeconfig in an instance's Secret, to be checked. An external cluster's is without its
// other servers, which instances of release 8c29f05 still have.
func OfInstance(i *v1alpha1.ClusterInstance, secret *corev1.Secret) []byte {
	raw := secret.Data[guestcluster.KubeconfigKey]
	if i.Status.Exposure != v1alpha1.ExposureExternal {
		return raw
	}
	// The kubeconfig is loaded without validation, because a user that is about to be removed may have an exec plugin.
	config, err := load(raw)
	if f := (&File{config}); err == nil && f.current() != nil && f.Cluster() != nil && f.RemoveOtherServers() {
		if fewer, err := f.Bytes(); err == nil {
			return fewer
		}
	}
	return raw
}

// Redirect makes clients dial the endpoint and verify serverName, for all clusters.
func (f *File) Redirect(endpoint, serverName string) {
	for _, cluster := range f.config.Clusters {
		cluster.Server, cluster.TLSServerName = endpoint, serverName
	}
}

// RemoveOtherServers removes the clusters whose server is not the current one's, with their
// contexts, and then every user that no context uses. It reports whether it has removed a cluster or user.
func (f *File) RemoveOtherServers() bool {
	config, own, before := f.config, f.Cluster(), len(f.config.Clusters)+len(f.config.AuthInfos)
	maps.DeleteFunc(config.Clusters, func(_ string, c *api.Cluster) bool {
		return c != own && (c == nil || !SameServer(c.Server, own.Server))
	})
	maps.DeleteFunc(config.Contexts, func(_ string, c *api.Context) bool { return c == nil || config.Clusters[c.Cluster] == nil })
	used := map[string]bool{}
	for _, c := range config.Contexts {
		used[c.AuthInfo] = true
	}
	maps.DeleteFunc(config.AuthInfos, func(name string, u *api.AuthInfo) bool { return u == nil || !used[name] })
	return len(config.Clusters)+len(config.AuthInfos) < before
}

// SameServer reports whether two https URLs have the same host, port and path.
func SameServer(a, b string) bool {
	left, leftErr := location(a)
	right, rightErr := location(b)
	return leftErr == nil && rightErr == nil && left == right
}

// serverLocation includes the path, by which a gateway selects a cluster and an API server a proxied pod.
type serverLocation struct{ host, port, path string }

func (l serverLocation) String() string { return net.JoinHostPort(l.host, l.port) + l.path }

func location(server string) (serverLocation, error) {
	u, err := url.Parse(server)
	switch {
	case err != nil || u.Scheme != "https" || u.User != nil:
		return serverLocation{}, errors.New("the kubeconfig's server is not an https URL")
	case u.Hostname() == "" || strings.ContainsAny(server, "?#"):
		return serverLocation{}, errors.New("the kubeconfig's server is invalid: write https://host[:port][/path]")
	}
	return serverLocation{u.Hostname(), cmp.Or(u.Port(), "443"), strings.TrimRight(u.EscapedPath(), "/")}, nil
}
