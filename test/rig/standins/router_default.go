package standins

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"k8s.io/client-go/util/cert"
)

// unavailablePage has the status and headers of images/router/haproxy/conf/error-page-503.http in openshift/router.
const unavailablePage = "HTTP/1.0 503 Service Unavailable\r\nPragma: no-cache\r\nConnection: close\r\nContent-Type: text/html\r\n\r\n" +
	"<html><body><h1>Application is not available</h1></body></html>\n"

// defaultCertificate is a wildcard for the ingress domain from a CA of its own:
// openshift/cluster-ingress-operator, desiredRouterDefaultCertificateSecret.
type defaultCertificate struct {
	once sync.Once
	pair tls.Certificate
	err  error
}

func (d *defaultCertificate) get(domain string) (*tls.Certificate, error) {
	d.once.Do(func() {
		var chain, key []byte
		if chain, key, d.err = cert.GenerateSelfSignedCertKey("*."+domain, nil, nil); d.err == nil {
			d.pair, d.err = tls.X509KeyPair(chain, key)
		}
	})
	return &d.pair, d.err
}

// unavailable answers a client that no passthrough Route matches, and whose hello was already read:
// openshift/router, haproxy-config.template, frontends fe_sni and fe_no_sni with backend openshift_default.
func (r *router) unavailable(outside net.Conn, hello []byte) {
	conn := tls.Server(replayed{outside, io.MultiReader(bytes.NewReader(hello), outside)}, &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return r.fallback.get(r.domain) },
	})
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(helloTimeout)) // the read fails too
	if _, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
		_, _ = io.WriteString(conn, unavailablePage)
	}
}

// replayed is a connection whose first bytes are read again.
type replayed struct {
	net.Conn
	reader io.Reader
}

func (c replayed) Read(p []byte) (int, error) { return c.reader.Read(p) }
