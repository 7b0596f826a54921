package diagnostics

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/client-go/util/cert"
)

// After a release, OpenShift's router answers with its default certificate.
func TestSummaryNamesARouterThatDoesNotServeTheHost(t *testing.T) {
	certificate, key, err := cert.GenerateSelfSignedCertKey("*.apps.test", nil, nil)
	pair, pairErr := tls.X509KeyPair(certificate, key)
	if err != nil || pairErr != nil {
		t.Fatal(err, pairErr)
	}
	router := httptest.NewUnstartedServer(nil)
	router.TLS, router.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{pair}}, log.New(io.Discard, "", 0)
	router.StartTLS()
	defer router.Close()
	kubeconfig := fmt.Appendf(nil, `{current-context: c, contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: %q, tls-server-name: api.apps.test}}]}`, router.URL)
	summary, err := Collect(t.Context(), append([]byte("---\n"), kubeconfig...), t.TempDir(), Limits{})
	if err != nil || !strings.Contains(summary.String(), "a router that does not serve this host") {
		t.Errorf("got %v, %v", summary, err)
	}
}
