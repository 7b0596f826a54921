package cli

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/cli-runtime/pkg/genericiooptions"
)

// serverTime is years away from the clock of any machine that runs these tests.
var serverTime = time.Date(2001, time.September, 9, 12, 0, 0, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// useSkewedServer points KUBECONFIG to a server whose clock shows serverTime. user has the fields of the kubeconfig's user.
func useSkewedServer(t *testing.T, user string, handler http.HandlerFunc) {
	t.Helper()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Date", serverTime.Format(http.TimeFormat))
		w.Header().Set("Content-Type", "application/json")
		handler(w, r)
	}))
	t.Cleanup(server.Close)
	dir := t.TempDir()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	must(t, os.WriteFile(filepath.Join(dir, "ca.crt"), ca, 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "kubeconfig"), fmt.Appendf(nil, `current-context: c
contexts: [{name: c, context: {cluster: c, user: u, namespace: ci}}]
clusters: [{name: c, cluster: {server: %q, certificate-authority: ca.crt}}]
users: [{name: u, user: {%s}}]`, server.URL, user), 0o600))
	t.Setenv("KUBECONFIG", filepath.Join(dir, "kubeconfig"))
}

// byLastElement serves responses by the last element of the path.
func byLastElement(responses map[string]string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, found := responses[path.Base(r.URL.Path)]
		if !found {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, body)
	}
}

// runPlugin returns the exit status, and stdout followed by stderr.
func runPlugin(t *testing.T, line string) (int, string) {
	streams, _, stdout, stderr := genericiooptions.NewTestIOStreams()
	code := Main(t.Context(), strings.Fields("kubectl-guestcluster "+line), streams)
	return code, stdout.String() + stderr.String()
}

// sshSecret has a certificate that is valid for an hour around serverTime.
func sshSecret(t *testing.T) string {
	_, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	signer, err := ssh.NewSignerFromKey(key)
	must(t, err)
	private, err := ssh.MarshalPrivateKey(key, "")
	must(t, err)
	now := uint64(serverTime.Unix())
	certificate := &ssh.Certificate{Key: signer.PublicKey(), CertType: ssh.UserCert, ValidPrincipals: []string{"ci"},
		ValidAfter: now - 1800, ValidBefore: now + 1800}
	must(t, certificate.SignCert(rand.Reader, signer))
	secret, err := json.Marshal(corev1.Secret{Data: map[string][]byte{
		"sshUser": []byte("ci"), "sshKey": pem.EncodeToMemory(private), "sshCertificate": ssh.MarshalAuthorizedKey(certificate),
	}})
	must(t, err)
	return string(secret)
}

func TestCommandsGoByTheAPIServersClock(t *testing.T) {
	const bound = `{"metadata":{"namespace":"ci","name":"bound"},"status":{"phase":"Bound","expiresAt":"2001-09-09T12:30:30Z"}}`
	const inventory = `{"metadata":{"namespace":"ci","name":"lab"},"spec":{"credentialsRef":{"name":"login"},"hosts":[{}]}}`
	useSkewedServer(t, "", byLastElement(map[string]string{
		"version":       `{"gitVersion":"v1.36.3"}`,
		"v1alpha1":      `{"resources":[{"name":"clusterleases","categories":["guestcluster"]}]}`,
		"clusterleases": `{"items":[` + bound + `]}`,
		"queued":        `{"metadata":{"namespace":"ci","name":"queued"},"status":{"queuePositionTime":"2001-09-09T11:39:30Z"}}`,
		"clusterpools": `{"items":[{"metadata":{"namespace":"ci","name":"p"},
			"spec":{"type":"host","template":{"host":{"inventoryRef":{"name":"lab"}}}}}]}`,
		"hostinventories": `{"items":[` + inventory + `]}`,
		"lab":             inventory,
		"login":           sshSecret(t),
	}))
	for line, want := range map[string]string{
		"status":                "in 30m",
		"describe lease/queued": "Position recorded: 20m ago",
		"check":                 "pass Secret login",
	} {
		_, got := runPlugin(t, line)
		if !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("%s: want %q in:\n%s", line, want, got)
		}
	}
}
