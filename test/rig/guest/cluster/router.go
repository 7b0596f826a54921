package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
)

func serveTLS(ctx context.Context, port int, config *tls.Config, handler http.HandlerFunc) error {
	server := &http.Server{Addr: fmt.Sprint(":", port), TLSConfig: config, Handler: handler, ErrorLog: log.New(io.Discard, "", 0)}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	return server.ListenAndServeTLS("", "")
}

// runRouter serves the console, the OAuth server, and edge and reencrypt Routes by host.
// Upstream: openshift/router, haproxy-config.template, frontend fe_sni.
func (c *Cluster) runRouter(ctx context.Context) error {
	backends := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	return serveTLS(ctx, 443, &tls.Config{GetCertificate: c.routerCertificate}, func(w http.ResponseWriter, r *http.Request) {
		host, _, _ := strings.Cut(strings.ToLower(r.Host), ":")
		switch known := c.now().components; host {
		case known.oauth.host:
			c.serveOAuth(w, r, "https://"+host)
		case known.console.host:
			fmt.Fprintln(w, "<html><title>Simulated OpenShift console</title></html>")
		default:
			backend, err := c.backend(r.Context(), host)
			if err != nil {
				http.Error(w, "Application is not available: "+err.Error(), http.StatusServiceUnavailable)
				return
			}
			(&httputil.ReverseProxy{Transport: backends, Rewrite: func(p *httputil.ProxyRequest) { p.SetURL(backend) }}).ServeHTTP(w, r)
		}
	})
}

func (c *Cluster) routerCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	ctx, known := hello.Context(), c.now().components
	for _, route := range []component{known.console, known.oauth} {
		if route.host == hello.ServerName && route.secret != "" {
			return c.keyPair(ctx, configNamespace, route.secret)
		}
	}
	name, err := c.api.text(ctx, ingresses, ingressOperator, "default", "spec", "defaultCertificate", "name")
	if err != nil {
		return nil, err
	}
	return c.keyPair(ctx, routerNamespace, cmp.Or(name, routerSecret))
}

func (c *Cluster) secretValue(ctx context.Context, namespace, name, key string) ([]byte, error) {
	text, err := c.api.text(ctx, secrets, namespace, name, "data", key)
	if err != nil {
		return nil, err
	}
	return base64.StdEncoding.DecodeString(text)
}

func (c *Cluster) keyPair(ctx context.Context, namespace, name string) (*tls.Certificate, error) {
	cert, certErr := c.secretValue(ctx, namespace, name, "tls.crt")
	key, keyErr := c.secretValue(ctx, namespace, name, "tls.key")
	pair, err := tls.X509KeyPair(cert, key)
	return &pair, cmp.Or(certErr, keyErr, err)
}

type guestRoute struct {
	Metadata struct{ Namespace string }
	Spec     struct {
		Host string
		To   struct{ Name string }
		TLS  struct{ Termination string }
	}
}

// backend is the first endpoint of the Service that a host's Route names.
func (c *Cluster) backend(ctx context.Context, host string) (*url.URL, error) {
	routes, err := list[struct{ Items []guestRoute }](ctx, c.api, resource("route.openshift.io", "v1", "routes"), "", "")
	if err != nil {
		return nil, err
	}
	schemes := map[string]string{"edge": "http", "reencrypt": "https"}
	for _, route := range routes.Items {
		if route.Spec.Host != host || schemes[route.Spec.TLS.Termination] == "" {
			continue
		}
		all, err := list[discoveryv1.EndpointSliceList](ctx, c.api, discoveryv1.SchemeGroupVersion.WithResource("endpointslices"),
			route.Metadata.Namespace, discoveryv1.LabelServiceName+"="+route.Spec.To.Name)
		if err != nil {
			return nil, err
		}
		for _, s := range all.Items {
			if len(s.Endpoints) > 0 && len(s.Ports) > 0 && s.Ports[0].Port != nil {
				return &url.URL{Scheme: schemes[route.Spec.TLS.Termination], Host: net.JoinHostPort(s.Endpoints[0].Addresses[0], fmt.Sprint(*s.Ports[0].Port))}, nil
			}
		}
	}
	return nil, errors.New("no edge or reencrypt Route with an endpoint has this host")
}
