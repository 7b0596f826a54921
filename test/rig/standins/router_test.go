package standins

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	corelisters "k8s.io/client-go/listers/core/v1"
	discoverylisters "k8s.io/client-go/listers/discovery/v1"
	"k8s.io/client-go/tools/cache"
)

// handshake connects from loopback through a router to a TLS server behind the Route.
func handshake(t *testing.T, route *unstructured.Unstructured) error {
	t.Helper()
	backend := httptest.NewTLSServer(nil)
	defer backend.Close()
	holding := func(object metav1.Object) cache.Indexer {
		indexer := cache.NewIndexer(cache.MetaNamespaceKeyFunc, cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc})
		if err := indexer.Add(object); err != nil {
			t.Fatal(err)
		}
		return indexer
	}
	if err := unstructured.SetNestedField(route.Object, "api", "spec", "to", "name"); err != nil {
		t.Fatal(err)
	}
	meta := metav1.ObjectMeta{Namespace: "ns", Name: "api", Labels: map[string]string{discoveryv1.LabelServiceName: "api"}}
	r := &router{
		admitted: map[string]*unstructured.Unstructured{"example.com": route},
		services: corelisters.NewServiceLister(holding(&corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: "api"}}}})),
		slices: discoverylisters.NewEndpointSliceLister(holding(&discoveryv1.EndpointSlice{
			ObjectMeta: meta, Endpoints: []discoveryv1.Endpoint{{Addresses: []string{"127.0.0.1"}}},
			Ports: []discoveryv1.EndpointPort{{Name: new("api"), Port: new(int32(backend.Listener.Addr().(*net.TCPAddr).Port))}},
		})),
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go r.serve(listener)
	conn, err := tls.Dial("tcp", listener.Addr().String(), &tls.Config{ServerName: "example.com", InsecureSkipVerify: true})
	if err == nil {
		_ = conn.Close()
	}
	return err
}

func TestRouterEnforcesTheAllowlist(t *testing.T) {
	for _, row := range []struct {
		whitelist, allowlist string
		passes               bool
	}{
		{"", "", true},
		{"192.0.2.0/24 192.0.3.1", "", false},
		{"192.0.2.0/24", "192.0.2.0/24", false},
		{"192.0.2.0/24 127.0.0.0/8", "", true},
		{"192.0.2.0/24", "127.0.0.1", true},
		{"", "192.0.2.0/24", true},
		{"192.0.2.0/24 ", "", true},
		{"192.0.2.0/24,192.0.3.1", "", true},
	} {
		r := route("r", "example.com", "passthrough", 0)
		r.SetAnnotations(map[string]string{"haproxy.router.openshift.io/ip_whitelist": row.whitelist, "haproxy.router.openshift.io/ip_allowlist": row.allowlist})
		if err := handshake(t, r); (err == nil) != row.passes {
			t.Errorf("%+v: %v", row, err)
		}
	}
}

func TestRouterIgnoresOtherShardsAndRefusesInvalidHosts(t *testing.T) {
	other := route("other", "other.test", "passthrough", 0)
	other.SetLabels(map[string]string{"router-shard": "other"})
	got := decide([]*unstructured.Unstructured{other, route("long", strings.Repeat("a", 64)+".test", "passthrough", 0)}, "apps.test")
	if len(got) != 1 || got[0].reason != "InvalidHost" {
		t.Errorf("got %+v", got)
	}
}

func TestRouterAnswersForAHostThatItDoesNotServe(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go (&router{domain: "apps.test"}).serve(listener)
	get := func(config *tls.Config) (*http.Response, error) {
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}}
		return client.Get("https://" + listener.Addr().String() + "/version")
	}
	_, err = get(&tls.Config{ServerName: "api.apps.test", RootCAs: x509.NewCertPool()})
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); !unknown {
		t.Errorf("a client that verifies gets %v", err)
	}
	for _, name := range []string{"api.apps.test", ""} {
		response, err := get(&tls.Config{ServerName: name, InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if names := response.TLS.PeerCertificates[0].DNSNames; response.StatusCode != http.StatusServiceUnavailable || !slices.Equal(names, []string{"*.apps.test"}) {
			t.Errorf("server name %q: got %s with a certificate for %v", name, response.Status, names)
		}
	}
}
