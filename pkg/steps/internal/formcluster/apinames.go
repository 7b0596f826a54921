package formcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// loadAPINames finds the names and addresses, besides api-host, at which lessees reach the API server: those of a
// forwarded port, and those of the identity's serving certificate, which has a node port's or a load balancer's.
func (p *provisioner) loadAPINames() error {
	text, err := os.ReadFile(filepath.Join(p.identityDir, guestcluster.ServingCertKey))
	if err != nil {
		return fmt.Errorf("read the identity Secret: %w", err)
	}
	chain, err := cert.ParseCertsPEM(text)
	if err != nil {
		return fmt.Errorf("read %s from the identity Secret: %w", guestcluster.ServingCertKey, err)
	}
	names := append([]string{"127.0.0.1", "localhost"}, chain[0].DNSNames...)
	for _, address := range chain[0].IPAddresses {
		names = append(names, address.String())
	}
	slices.Sort(names)
	p.apiNames = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == p.apiHost })
	return nil
}
