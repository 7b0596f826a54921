// Package router explains the errors that clients of a cluster get from a router in front of it.
package router

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
)

// Explain adds the likely cause to the rejection of a wildcard certificate, which our API servers never present.
// OpenShift's router answers with its own before it has loaded a Route, and after the Route is deleted.
func Explain(err error) error {
	rejected, ok := errors.AsType[*tls.CertificateVerificationError](err)
	if !ok || len(rejected.UnverifiedCertificates) == 0 {
		return err
	}
	for _, name := range rejected.UnverifiedCertificates[0].DNSNames {
		if strings.HasPrefix(name, "*.") {
			return fmt.Errorf("%w; the certificate is for %.100s, like that of a router that does not serve this host yet, or no longer", err, name)
		}
	}
	return err
}
