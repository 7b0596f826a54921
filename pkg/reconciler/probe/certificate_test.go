package probe

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/client-go/util/cert"
	"k8s.io/utils/clock"
)

// kube-apiserver serves /version to anonymous clients, and answers 401 to a certificate that it does not trust.
func TestProbeFailsWithAnUntrustedClientCertificate(t *testing.T) {
	pair := func(name string) (certificate, key []byte) {
		certificate, key, err := cert.GenerateSelfSignedCertKey(name, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		return certificate, key
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.TLS.PeerCertificates) > 0 {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprint(w, `{"gitVersion": "v1.33.0"}`)
	}))
	signer, _ := pair("current")
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert, ClientCAs: x509.NewCertPool()}
	server.TLS.ClientCAs.AppendCertsFromPEM(signer)
	server.StartTLS()
	defer server.Close()

	old := &Credentials{CA: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})}
	old.Cert, old.Key = pair("previous")
	g, err := newGuest(old, server.URL, nil, clock.RealClock{})
	if err != nil {
		t.Fatal(err)
	}
	defer g.close()
	if err := g.version(t.Context()); err == nil || !strings.Contains(err.Error(), "401") {
		t.Errorf("got %v, want status 401", err)
	}
}

func TestProbeNamesARouterThatDoesNotServeTheHost(t *testing.T) {
	for name, router := range map[string]bool{"*.apps.test": true, "api.apps.test": false} {
		certificate, key, err := cert.GenerateSelfSignedCertKey(name, nil, nil)
		pair, pairErr := tls.X509KeyPair(certificate, key)
		if err != nil || pairErr != nil {
			t.Fatal(err, pairErr)
		}
		server := httptest.NewUnstartedServer(nil)
		server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		server.StartTLS()
		defer server.Close()
		g, err := newGuest(&Credentials{ServerName: "api.apps.test"}, server.URL, nil, clock.RealClock{})
		if err != nil {
			t.Fatal(err)
		}
		if err := g.version(t.Context()); err == nil || strings.Contains(err.Error(), "a router that does not serve this host") != router {
			t.Errorf("a certificate for %s gives: %v", name, err)
		}
	}
}
