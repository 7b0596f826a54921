package hostfit

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ProxyHosts returns the names or addresses of a proxy's servers.
func ProxyHosts(proxy *v1alpha1.Proxy) (hosts []string) {
	if proxy == nil {
		return nil
	}
	for _, text := range []string{proxy.HTTPProxy, proxy.HTTPSProxy} {
		if u, err := url.Parse(text); err == nil && u.Hostname() != "" {
			hosts = append(hosts, u.Hostname())
		}
	}
	return slices.Compact(hosts)
}

// ProxyProblem says why the nodes would lose their way to a proxy; empty if they do not, or if host is a name.
func (r Ranges) ProxyProblem(host string) string {
	if address, err := netip.ParseAddr(host); err == nil && r.HidesFromNodes(address) {
		return fmt.Sprintf("the nodes could pull no images, because the proxy %s %s", address, r.Overlap(netip.PrefixFrom(address, address.BitLen())))
	}
	return ""
}
