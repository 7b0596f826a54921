package hypershift

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/keyutil"

	"opdev.io/guestcluster/test/rig/controlplane"
	"opdev.io/guestcluster/test/rig/guest/certs"
	"opdev.io/guestcluster/test/rig/pki"
)

// endpointIdentity is the certificate for the names of the published API.
const endpointIdentity = "endpoint"

func clientsFile(plan controlplane.Plan) string {
	return filepath.Join(plan.IdentityDir(), "clients.crt")
}

func controllersFile(plan controlplane.Plan) string {
	return filepath.Join(plan.Dir, "controllers.kubeconfig")
}

// identify writes what the control plane reads and returns the administrator's
// kubeconfig. The administrator has an authority of their own, another for
// each value of rotation; the API server notices a changed file by itself.
// The kubeconfig trusts the root CA alone (CPO v2/kas/kubeconfig.go, GenerateKubeConfig).
func identify(plan controlplane.Plan, c *hostedCluster, at endpoint, rotation string) ([]byte, error) {
	service := planeName + "." + namespaceOf(c)
	published := pki.Subject{User: planeName, Names: []string{planeName, service, service + ".svc", oauthHost(c)}}
	addresses := []net.IP{net.ParseIP("127.0.0.1")}
	if ip := net.ParseIP(at.Host); ip != nil {
		addresses = append(addresses, ip)
	} else {
		published.Names = append(published.Names, at.Host)
	}
	ids, err := controlplane.EnsureIdentities(plan.IdentityDir(), "none", addresses...)
	if err != nil {
		return nil, err
	}
	admin := fmt.Sprintf("admin-%x", sha256.Sum256([]byte(rotation)))[:14]
	signer, err := pki.NewCA(plan.IdentityDir(), admin+"-signer")
	if err != nil {
		return nil, err
	}
	controllers, err := ids.Kubeconfig("controllers", plan.URL())
	err = errors.Join(err,
		replace(controllersFile(plan), controllers),
		ids.Ensure(endpointIdentity, published),
		signer.Ensure(admin, pki.Subject{User: "system:admin", Groups: []string{"system:masters"}}),
		trust(clientsFile(plan), ids.CertFile(), signer.CertFile()))
	err = errors.Join(err, nameAlgorithm(ids.File(admin+".key")))
	if err != nil {
		return nil, err
	}
	return ids.Kubeconfig(admin, "https://"+net.JoinHostPort(at.Host, strconv.FormatInt(at.Port, 10)))
}

// nameAlgorithm rewrites a key so that its PEM label names its algorithm, as those of HyperShift do.
// Upstream: openshift/hypershift, support/certs/tls.go, PrivateKeyToPem.
func nameAlgorithm(file string) error {
	key, err := keyutil.PrivateKeyFromFile(file)
	if err != nil {
		return err
	}
	encoded, err := keyutil.MarshalPrivateKeyToPEM(key)
	if err != nil {
		return err
	}
	return replace(file, encoded)
}

// trust joins authorities in one file.
func trust(file string, authorities ...string) error {
	var bundle []byte
	for _, name := range authorities {
		text, err := os.ReadFile(name)
		if err != nil {
			return fmt.Errorf("read an authority: %w", err)
		}
		bundle = append(bundle, text...)
	}
	return replace(file, bundle)
}

// serve writes a named certificate.
func serve(plan controlplane.Plan, i int, secret *corev1.Secret) error {
	file := filepath.Join(plan.IdentityDir(), servingIdentity(i))
	return errors.Join(
		replace(file+".key", secret.Data[corev1.TLSPrivateKeyKey]),
		replace(file+".crt", secret.Data[corev1.TLSCertKey]))
}

// replace leaves an equal file alone: the API server reads every change.
func replace(file string, data []byte) error {
	if old, err := os.ReadFile(file); err == nil && bytes.Equal(old, data) {
		return nil
	}
	return certs.Replace(file, data, 0o600)
}

// newPassword looks like kubeadmin's.
func newPassword() []byte {
	text := rand.Text()
	return fmt.Appendf(nil, "%s-%s-%s-%s", text[:5], text[5:10], text[10:15], text[15:20])
}
