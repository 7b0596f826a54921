package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	certutil "k8s.io/client-go/util/cert"
)

// proxiedPort is where kube-apiserver listens behind the front proxy.
const proxiedPort = 6444

// runFrontProxy adds what Kubernetes' API server lacks: OAuth discovery and OAuth
// tokens. It takes over the API port only in a guest whose issuer has changed.
func (c *Cluster) runFrontProxy(ctx context.Context) {
	for pause(ctx, tick) {
		if c.installed().OAuthMetadata != "" {
			c.logf("front proxy: %v", c.serveFrontProxy(ctx))
		}
	}
}

func (c *Cluster) serveFrontProxy(ctx context.Context) error {
	roots, err := certutil.NewPool(c.root.Bundle(serverCA))
	if err != nil {
		return err
	}
	target := &url.URL{Scheme: "https", Host: fmt.Sprint("localhost:", proxiedPort)}
	proxy := func(config *tls.Config) http.Handler {
		return &httputil.ReverseProxy{
			Transport:    &http.Transport{TLSClientConfig: config, MaxIdleConnsPerHost: 20},
			Rewrite:      func(p *httputil.ProxyRequest) { p.SetURL(target) },
			ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		}
	}
	plain := proxy(&tls.Config{RootCAs: roots})
	authenticated := proxy(&tls.Config{RootCAs: roots, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return c.root.keyPair(aggregatorClient)
	}})
	config := &tls.Config{ClientAuth: tls.RequestClientCert, GetCertificate: c.apiCertificate}
	return serveTLS(ctx, DefaultPorts.API, config, func(w http.ResponseWriter, r *http.Request) {
		switch user, groups, err := c.authenticate(r); {
		case err != nil:
			http.Error(w, "Unauthorized", http.StatusUnauthorized)
		case r.URL.Path == "/.well-known/oauth-authorization-server":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, c.installed().OAuthMetadata)
		case user == "":
			plain.ServeHTTP(w, r)
		default:
			r.Header["X-Remote-User"], r.Header["X-Remote-Group"] = []string{user}, groups
			authenticated.ServeHTTP(w, r)
		}
	})
}

// authenticate returns no user for requests that kube-apiserver can authenticate itself.
func (c *Cluster) authenticate(r *http.Request) (user string, groups []string, err error) {
	if name, ok := c.tokens.Load(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")); ok {
		return name.(string), []string{"system:authenticated:oauth"}, nil
	}
	if len(r.TLS.PeerCertificates) == 0 {
		return "", nil, nil
	}
	leaf := r.TLS.PeerCertificates[0]
	roots, err := certutil.NewPool(c.root.Bundle(clientCA))
	if err == nil {
		_, err = leaf.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	}
	return leaf.Subject.CommonName, leaf.Subject.Organization, err
}

func (c *Cluster) apiCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	var names []string
	for i, named := range c.installed().Named {
		if len(named.Names) == 0 || slices.Contains(named.Names, hello.ServerName) {
			names = append(names, userServing(i))
		}
	}
	for _, name := range append(names, external, internal, serviceNetwork) {
		if pair, err := c.root.keyPair(name); err == nil && pair.Leaf.VerifyHostname(hello.ServerName) == nil {
			return pair, nil
		}
	}
	return c.root.keyPair(localhost)
}

func (r Root) keyPair(name string) (*tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(r.Secret(name), "tls.crt"), filepath.Join(r.Secret(name), "tls.key"))
	return &pair, err
}
