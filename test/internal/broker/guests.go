package broker

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Version is what every guest says it is.
const Version = "4.22.7"

// ExternalEndpoint is the address of guests with exposure External. It has a path, as Rancher's have.
const (
	ExternalEndpoint = "https://cloud." + Domain + externalPath
	externalPath     = "/k8s/clusters/c-1"
)

// Guests plays the API servers of all guests below Domain, over real TLS.
type Guests struct {
	// OperatorsDown leaves only the API servers running.
	OperatorsDown atomic.Bool
	// HaveNode gives each guest one Node.
	HaveNode atomic.Bool
	// Nodes serves the APIs that the controller of SSHMachines uses, if it is set.
	Nodes atomic.Pointer[httputil.ReverseProxy]

	server *httptest.Server
	ca     []byte
	dial   func(context.Context) (net.Conn, error)

	mu     sync.Mutex
	faults []*guestFault
	// responses has a response for some paths.
	responses sync.Map
}

type response struct {
	status int
	body   string
}

// Respond sets what all guests answer for a path.
func (g *Guests) Respond(path string, status int, body string) {
	g.responses.Store(path, response{status, body})
}

// NewGuests starts them on a local port; they stop with the test.
func NewGuests(t testing.TB) *Guests {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return startGuests(t, listener, func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", listener.Addr().String())
	})
}

// NewGuestsInMemory is for a synctest bubble, whose clock stops while a goroutine waits for a socket.
func NewGuestsInMemory(t testing.TB) *Guests {
	t.Helper()
	listener := newMemoryListener()
	return startGuests(t, listener, listener.DialContext)
}

func startGuests(t testing.TB, listener net.Listener, dial func(context.Context) (net.Conn, error)) *Guests {
	t.Helper()
	cert, ca := certificate(t, "*."+Domain)
	g := &Guests{ca: ca, dial: dial}
	g.server = &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(g.answer)}}
	// Each probe has a handshake, so they leave out the post-quantum key exchange.
	g.server.TLS = &tls.Config{Certificates: []tls.Certificate{cert}, GetCertificate: serviceCertificates(cert), CurvePreferences: []tls.CurveID{tls.X25519}}
	g.server.Config.ErrorLog = log.New(io.Discard, "", 0)
	g.server.StartTLS()
	t.Cleanup(g.server.Close)
	return g
}

// Dial leads every address to the guests.
func (g *Guests) Dial(ctx context.Context, _, _ string) (net.Conn, error) { return g.dial(ctx) }

// Address is where they answer.
func (g *Guests) Address() string { return g.server.Listener.Addr().String() }

var usedByMachines = regexp.MustCompile(`^/api/v1/(nodes|persistentvolumes|namespaces/[^/]+/(events|persistentvolumeclaims))`)

func (g *Guests) answer(w http.ResponseWriter, r *http.Request) {
	if rest, ok := strings.CutPrefix(r.URL.Path, externalPath); ok {
		r.Host, r.URL.Path = r.Host+externalPath, rest // the token is valid only below the path
	}
	set, isSet := g.responses.Load(r.URL.Path)
	switch {
	case g.Has(r.Host, Unreachable):
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.URL.Path == "/readyz" && r.Header.Get("Authorization") == "": // public, through system:public-info-viewer
	case r.Header.Get("Authorization") != "Bearer "+token(r.Host) && !(isService(r.TLS.ServerName) && r.Header.Get("Authorization") == "Bearer "+token(r.TLS.ServerName)):
		w.WriteHeader(http.StatusUnauthorized)
	case isSet:
		w.WriteHeader(set.(response).status)
		fmt.Fprint(w, set.(response).body)
	case usedByMachines.MatchString(r.URL.Path) && g.Nodes.Load() != nil:
		g.Nodes.Load().ServeHTTP(w, r)
	case r.URL.Path == "/api/v1/nodes" && g.HaveNode.Load():
		g.listNode(w, r.Host)
	case r.URL.Path == "/version":
		fmt.Fprint(w, `{"gitVersion": "v1.32.5"}`)
	case strings.HasSuffix(r.URL.Path, "/kube-node-lease/leases"):
		fmt.Fprintf(w, `{"items": [{"spec": {"renewTime": %q}}]}`, time.Now().Format(time.RFC3339Nano))
	case strings.HasSuffix(r.URL.Path, "/clusteroperators") && g.OperatorsDown.Load():
		fmt.Fprint(w, `{"items": [{"metadata": {"name": "network"}, "status": {"conditions": [{"type": "Available", "status": "False"}]}}]}`)
	default:
		fmt.Fprint(w, `{}`)
	}
}

func token(host string) string { return Canary + "token-of-" + host }

// Kubeconfig is what a guest's provisioning leaves behind.
func (g *Guests) Kubeconfig(endpoint string) []byte {
	config := clientcmdapi.NewConfig()
	config.Clusters["guest"] = &clientcmdapi.Cluster{Server: endpoint, CertificateAuthorityData: g.ca}
	config.AuthInfos["admin"] = &clientcmdapi.AuthInfo{Token: token(strings.TrimPrefix(endpoint, "https://"))}
	config.Contexts["admin"] = &clientcmdapi.Context{Cluster: "guest", AuthInfo: "admin", Namespace: "default"}
	config.CurrentContext = "admin"
	raw, err := clientcmd.Write(*config)
	if err != nil {
		panic(err)
	}
	return raw
}

func isService(name string) bool { return strings.HasSuffix(name, ".svc") }

// serviceCertificates serves a Service's certificate only to clients that ask for it by SNI, as crc does.
func serviceCertificates(ca tls.Certificate) func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if !isService(hello.ServerName) {
			return nil, nil
		}
		parent, err := x509.ParseCertificate(ca.Certificate[0])
		if err != nil {
			return nil, err
		}
		leaf := &x509.Certificate{Subject: pkix.Name{CommonName: "service"}, DNSNames: []string{hello.ServerName}, NotBefore: parent.NotBefore, NotAfter: parent.NotAfter}
		der, err := x509.CreateCertificate(rand.Reader, leaf, parent, parent.PublicKey, ca.PrivateKey)
		return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: ca.PrivateKey}, err
	}
}

func certificate(t testing.TB, host string) (tls.Certificate, []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: host}, DNSNames: []string{host},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	var text bytes.Buffer
	if err := pem.Encode(&text, &pem.Block{Type: "CERTIFICATE", Bytes: der}); err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, text.Bytes()
}
