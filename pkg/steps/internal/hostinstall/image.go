package hostinstall

import (
	_ "embed"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

//go:embed scripts/image.sh
var imageScript string

// ConfigureImage returns the command that configures a node that has booted from kind's node image. That image already
// contains containerd and Kubernetes, so callers run this command instead of Software.Install.
func ConfigureImage(node Node, outside egress.Config) sshconn.Command {
	s := Software{ca: string(outside.TrustedCA), proxy: outside.Proxy}
	// The node resolves the management cluster's Services, and a mirror may be one.
	s.proxy.NoProxy += "," + egress.ServiceDomains
	vars := s.variables(node)
	vars["etc_hosts"] = node.EtcHosts
	return sshconn.Command{Name: "configure", Script: configureScript + imageScript, Vars: vars, Args: node.podNetworkFiles()}
}
