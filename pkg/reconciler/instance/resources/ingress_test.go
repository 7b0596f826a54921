package resources

import (
	"crypto/tls"
	"crypto/x509"
	"testing"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

func TestTheServingCASignsTheIngressCertificate(t *testing.T) {
	secret, err := IdentitySecret(instance(), "gc.apps.example.org", &CRCInputs{}, now)
	if err != nil {
		t.Fatal(err)
	}
	cert := secret.Data[topology.IngressCertKey]
	if _, err := tls.X509KeyPair(cert, secret.Data[topology.IngressKeyKey]); err != nil {
		t.Fatal(err)
	}
	for host, valid := range map[string]bool{"oauth-openshift.apps-crc.testing": true, "gc.apps.example.org": false} {
		if err := verify(t, secret.Data[guestcluster.ServingCAKey], cert, x509.VerifyOptions{DNSName: host}); (err == nil) != valid {
			t.Errorf("%s: got %v, want valid=%t", host, err, valid)
		}
	}
}
