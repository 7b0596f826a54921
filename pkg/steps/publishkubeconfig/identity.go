package publishkubeconfig

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	api "k8s.io/client-go/tools/clientcmd/api/v1"
	"k8s.io/client-go/util/keyutil"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/step"
)

// identity is what proves the guest to the admin and the admin to the guest.
type identity struct {
	servingCA, adminCert, adminKey []byte
	// password of user kubeadmin, for topologies that have one.
	password []byte
	// origin is what the controller needs to know of credentials that others made.
	origin map[string][]byte

	apps       appsroutes.Hosts
	consoleURL string
}

// readIdentity reads the mounted Secret. Its errors name files, never contents.
func (o *Options) readIdentity() (*identity, error) {
	id := &identity{}
	files := map[string]*[]byte{guestcluster.ServingCAKey: &id.servingCA}
	if o.HostedCluster == "" {
		files[guestcluster.AdminCertKey], files[guestcluster.AdminKeyKey] = &id.adminCert, &id.adminKey
	}
	for key, into := range files {
		raw, err := os.ReadFile(filepath.Join(o.IdentityDir, key))
		if err != nil {
			return nil, step.InfraError("read identity: %w", err)
		}
		*into = raw
	}
	id.adminKey = withAlgorithmInLabel(id.adminCert, id.adminKey)
	password, err := os.ReadFile(filepath.Join(o.IdentityDir, guestcluster.KubeadminPasswordKey))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, step.InfraError("read identity: %w", err)
	}
	id.password = password
	if id.apps, err = appsroutes.Load(o.IdentityDir); err != nil {
		return nil, step.InfraError("read identity: %w", err)
	}
	return id, nil
}

// withAlgorithmInLabel converts a key that the controller has generated from PKCS #8 to the PEM type EC PRIVATE KEY.
// Java's fabric8 takes the algorithm from that label, and assumes RSA if it names none. Any other key is unchanged.
func withAlgorithmInLabel(certificate, key []byte) []byte {
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil || pair.Leaf.Issuer.CommonName != topology.AdminCAName {
		return key
	}
	converted, err := keyutil.MarshalPrivateKeyToPEM(pair.PrivateKey)
	if err != nil {
		return key
	}
	return converted
}

// tlsConfig trusts the guest's serving CA alone and presents the admin.
func (id *identity) tlsConfig() (*tls.Config, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(id.servingCA) {
		return nil, step.InfraError("identity: %s contains no certificate", guestcluster.ServingCAKey)
	}
	admin, err := tls.X509KeyPair(id.adminCert, id.adminKey)
	if err != nil {
		return nil, step.InfraError("identity: the admin's certificate and key do not match")
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool, Certificates: []tls.Certificate{admin}}, nil
}

// kubeconfig is the admin's way to the guest through its external address.
func (id *identity) kubeconfig(server string) ([]byte, error) {
	config := api.Config{
		Kind: "Config", APIVersion: "v1", CurrentContext: "admin",
		Clusters:  []api.NamedCluster{{Name: "guest", Cluster: api.Cluster{Server: server, CertificateAuthorityData: id.servingCA}}},
		AuthInfos: []api.NamedAuthInfo{{Name: "admin", AuthInfo: api.AuthInfo{ClientCertificateData: id.adminCert, ClientKeyData: id.adminKey}}},
		Contexts:  []api.NamedContext{{Name: "admin", Context: api.Context{Cluster: "guest", AuthInfo: "admin", Namespace: "default"}}},
	}
	raw, err := json.Marshal(config) // JSON is YAML, and needs no other library
	if err != nil {
		return nil, step.InfraError("encode kubeconfig: %w", err)
	}
	return raw, nil
}
