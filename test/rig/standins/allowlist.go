package standins

import (
	"cmp"
	"net"
	"strings"
)

// allows admits a client that any supported router would. In openshift/router,
// images/router/haproxy/conf/haproxy-config.template reads ip_whitelist up to
// release-4.17, and prefers ip_allowlist from release-4.18.
func allows(annotations map[string]string, client net.IP) bool {
	old := annotations["haproxy.router.openshift.io/ip_whitelist"]
	return listAllows(old, client) || listAllows(cmp.Or(annotations["haproxy.router.openshift.io/ip_allowlist"], old), client)
}

// listAllows follows parseIPList of release-4.16 (pkg/router/template/template_helper.go):
// surrounding space or one invalid entry disables the whole list.
func listAllows(list string, client net.IP) bool {
	for entry := range strings.FieldsSeq(list) {
		if address := net.ParseIP(entry); address != nil {
			if address.Equal(client) {
				return true
			}
		} else if _, network, err := net.ParseCIDR(entry); err != nil || network.Contains(client) {
			return true
		}
	}
	return list == "" || list != strings.TrimSpace(list)
}
