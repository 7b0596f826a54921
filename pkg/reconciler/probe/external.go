package probe

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// maxEndpoint is the bound of status.apiEndpoint.
const maxEndpoint = 512

// ExternalEndpoint returns the server of a kubeconfig for a cluster that has its own address.
// It checks every cluster and user, because lessees get the whole file. The error holds no secret.
func ExternalEndpoint(kubeconfig []byte) (string, error) {
	config, err := load(kubeconfig)
	if err != nil {
		return "", err
	}
	cluster, _, err := current(config)
	if err != nil {
		return "", err
	}
	for _, name := range slices.Sorted(maps.Keys(config.Clusters)) {
		if err := checkCluster(config.Clusters[name], config.Clusters[name].Server); err != nil {
			return "", fmt.Errorf("%w; use a direct https address, with certificate-authority-data or a public CA", err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(config.AuthInfos)) {
		if err := checkUser(config.AuthInfos[name]); err != nil {
			return "", fmt.Errorf("%w; embed a token or a client certificate", err)
		}
	}
	server, err := url.Parse(cluster.Server)
	if err != nil || server.Hostname() == "" || strings.ContainsAny(cluster.Server, "?#") || len(cluster.Server) > maxEndpoint {
		return "", fmt.Errorf("the kubeconfig's server is invalid: write https://host[:port][/path] in at most %d bytes", maxEndpoint)
	}
	if isLocal(server.Hostname()) {
		return "", errors.New("the kubeconfig's server is a local address: use one that the controller and CI can reach")
	}
	return strings.TrimRight(cluster.Server, "/"), nil
}

// isLocal matches the addresses that tools such as kind and k3s write by default.
func isLocal(host string) bool {
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	ip, err := netip.ParseAddr(host)
	return strings.HasSuffix("."+host, ".localhost") || (err == nil && !ip.IsGlobalUnicast())
}
