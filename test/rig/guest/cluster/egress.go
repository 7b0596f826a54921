package cluster

import (
	"context"
	"fmt"
	"strings"

	configv1 "github.com/openshift/api/config/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// syncProxy publishes the proxy in its status, which the other operators read. Route hosts are not exempt by default.
// Upstream: openshift/cluster-network-operator, pkg/controller/proxyconfig/controller.go, Reconcile,
// and pkg/util/proxyconfig/no_proxy.go, MergeUserSystemNoProxy.
func (c *Cluster) syncProxy(ctx context.Context) error {
	o, err := c.api.get(ctx, proxies, "", "cluster")
	if o == nil {
		return err
	}
	var proxy configv1.Proxy
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &proxy); err != nil {
		return err
	}
	status, env := configv1.ProxyStatus{HTTPProxy: proxy.Spec.HTTPProxy, HTTPSProxy: proxy.Spec.HTTPSProxy}, ""
	if status != (configv1.ProxyStatus{}) {
		status.NoProxy = strings.TrimSuffix(".cluster.local,.svc,10.217.0.0/22,"+ServiceRange+",127.0.0.1,192.168.126.0/24,"+APIIntName+",localhost,"+proxy.Spec.NoProxy, ",")
		env = fmt.Sprintf("HTTP_PROXY=%s\nHTTPS_PROXY=%s\nNO_PROXY=%s\n", status.HTTPProxy, status.HTTPSProxy, status.NoProxy)
	}
	c.set(func(s *state) { s.proxy = env })
	if status == proxy.Status {
		return nil
	}
	return c.api.patch(ctx, proxies, "", "cluster", literal(`{status: {httpProxy: %q, httpsProxy: %q, noProxy: %q}}`, status.HTTPProxy, status.HTTPSProxy, status.NoProxy), "status")
}

func (c *Cluster) trustedCA(ctx context.Context) (string, error) {
	name, err := c.api.text(ctx, proxies, "", "cluster", "spec", "trustedCA", "name")
	if name == "" {
		return "", err
	}
	return c.api.text(ctx, configMaps, configNamespace, name, "data", "ca-bundle.crt")
}

// registries renders both kinds of mirror sets as registries.conf.
// Upstream: openshift/runtime-utils, pkg/registries/registries.go, EditRegistriesConfig.
func (c *Cluster) registries(ctx context.Context) (string, error) {
	var conf strings.Builder
	for _, by := range []string{"digest", "tag"} {
		list, err := c.api.Resource(resource("config.openshift.io", "v1", "image"+by+"mirrorsets")).List(ctx, metav1.ListOptions{})
		if err != nil {
			return "", err
		}
		for _, item := range list.Items {
			var set struct {
				Spec map[string][]configv1.ImageTagMirrors `json:"spec"`
			}
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.Object, &set); err != nil {
				return "", err
			}
			for _, entry := range append(set.Spec["imageDigestMirrors"], set.Spec["imageTagMirrors"]...) {
				fmt.Fprintf(&conf, "[[registry]]\n  location = %q\n", entry.Source)
				for _, mirror := range entry.Mirrors {
					fmt.Fprintf(&conf, "  [[registry.mirror]]\n    location = %q\n    pull-from-mirror = %q\n", mirror, by+"-only")
				}
			}
		}
	}
	return conf.String(), nil
}
