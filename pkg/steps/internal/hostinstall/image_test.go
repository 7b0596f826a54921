package hostinstall

import (
	"net/url"
	"testing"

	"golang.org/x/net/http/httpproxy"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

func TestNodePodsReachServicesWithoutTheProxy(t *testing.T) {
	outside := egress.Config{Proxy: v1alpha1.Proxy{HTTPSProxy: "http://proxy.example.com:3128", NoProxy: ".example.org"}}
	vars := ConfigureImage(Node{Facts: &sshhost.Facts{}}, outside).Vars
	// containerd chooses a proxy with this package.
	proxyFor := (&httpproxy.Config{HTTPSProxy: vars["https_proxy"], NoProxy: vars["no_proxy"]}).ProxyFunc()
	for mirror, wantDirect := range map[string]bool{
		"cache.images.svc.cluster.local:5000": true,
		"cache.images.svc:5000":               true,
		"cache.example.org":                   true,
		"cache.example.com":                   false,
	} {
		proxy, err := proxyFor(&url.URL{Scheme: "https", Host: mirror})
		if err != nil || (proxy == nil) != wantDirect {
			t.Errorf("%s has the proxy %v: %v", mirror, proxy, err)
		}
	}
}
