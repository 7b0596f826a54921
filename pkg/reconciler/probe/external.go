package probe

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"opdev.io/guestcluster/internal/base/kubeconfig"
)

// maxEndpoint is the bound of status.apiEndpoint.
const maxEndpoint = 512

// ExternalEndpoint returns the server of a kubeconfig for a cluster that has its own address.
// The error holds no secret.
func ExternalEndpoint(raw []byte) (string, error) {
	file, err := kubeconfig.Parse(raw)
	if err != nil {
		return "", err
	}
	endpoint := strings.TrimRight(file.Cluster().Server, "/")
	server, err := url.Parse(endpoint)
	if err != nil || len(endpoint) > maxEndpoint {
		return "", fmt.Errorf("the kubeconfig's server is invalid: write https://host[:port][/path] in at most %d bytes", maxEndpoint)
	}
	if isLocal(server.Hostname()) {
		return "", errors.New("the kubeconfig's server is a local address: use one that the controller and CI can reach")
	}
	if _, err := kubeconfig.ParseFor(raw, endpoint, ""); err != nil {
		return "", err
	}
	return endpoint, nil
}

// isLocal matches the addresses that tools such as kind and k3s write by default.
func isLocal(host string) bool {
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	ip, err := netip.ParseAddr(host)
	return strings.HasSuffix("."+host, ".localhost") || (err == nil && !ip.IsGlobalUnicast())
}
