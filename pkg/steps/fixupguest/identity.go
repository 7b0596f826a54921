package fixupguest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/guest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// identity is what the controller made for the instance before its first run.
type identity struct {
	instanceKey, bootKey guest.Key
	// authorized is the line of authorized_keys, with its newline.
	authorized []byte

	adminCA, adminCert, adminKey []byte
	admin                        tls.Certificate
	servingKey, servingChain     []byte
	servingLeaf                  []byte // DER
	servingCA                    *x509.CertPool
	pullSecret                   []byte
	auths                        map[string]json.RawMessage
	kubeadmin                    string

	servingCAPEM []byte
	// servingNames are the DNS names of the serving certificate.
	servingNames []string
	// ingressChain is nil in identities of earlier releases.
	ingressChain, ingressKey []byte
	egress                   egress.Config
	apps                     appsroutes.Hosts
}

// readIdentity reads the mounted Secret. Its errors name files, never contents.
func readIdentity(dir string) (*identity, error) {
	files := map[string][]byte{}
	for _, key := range []string{
		guestcluster.SSHPrivateKeyKey, guestcluster.BootSSHPrivateKeyKey, guestcluster.AdminCAKey, guestcluster.AdminCertKey, guestcluster.AdminKeyKey,
		guestcluster.ServingCAKey, guestcluster.ServingCertKey, guestcluster.ServingKeyKey, guestcluster.PullSecretKey, guestcluster.KubeadminPasswordKey,
	} {
		raw, err := os.ReadFile(filepath.Join(dir, key))
		if err != nil {
			return nil, step.InfraError("read identity: %w", err)
		}
		files[key] = raw
	}
	id := &identity{kubeadmin: strings.TrimSpace(string(files[guestcluster.KubeadminPasswordKey]))}
	for _, parse := range []func(map[string][]byte) error{id.parseKeys, id.parseAdmin, id.parseServing, id.parsePullSecret} {
		if err := parse(files); err != nil {
			return nil, err
		}
	}
	var err error
	if id.egress, err = egress.Load(dir); err != nil {
		return nil, step.InfraError("read identity: %w", err)
	}
	if id.apps, err = appsroutes.Load(dir); err != nil {
		return nil, step.InfraError("read identity: %w", err)
	}
	return id, id.readIngress(dir)
}

func (id *identity) readIngress(dir string) error {
	cert, certErr := os.ReadFile(filepath.Join(dir, topology.IngressCertKey))
	if errors.Is(certErr, fs.ErrNotExist) {
		return nil
	}
	key, keyErr := os.ReadFile(filepath.Join(dir, topology.IngressKeyKey))
	if err := errors.Join(certErr, keyErr); err != nil {
		return step.InfraError("read identity: %w", err)
	}
	if _, err := tls.X509KeyPair(cert, key); err != nil {
		return step.InfraError("identity: %s and %s are not a key pair", topology.IngressCertKey, topology.IngressKeyKey)
	}
	id.ingressChain, id.ingressKey = appendLine(cert, id.servingCAPEM), key
	return nil
}

func (id *identity) parseKeys(files map[string][]byte) error {
	own, err := ssh.ParsePrivateKey(files[guestcluster.SSHPrivateKeyKey])
	if err != nil {
		return step.InfraError("identity: %s is not a private key", guestcluster.SSHPrivateKeyKey)
	}
	boot, err := ssh.ParsePrivateKey(files[guestcluster.BootSSHPrivateKeyKey])
	if err != nil {
		return step.UserError("identity: %s is not a private key, or is encrypted: check the Secret of template.bundleSSHKeyRef", guestcluster.BootSSHPrivateKeyKey)
	}
	id.instanceKey, id.bootKey = guest.Key{Name: "the instance's key", Signer: own}, guest.Key{Name: "the bundle SSH key", Signer: boot}
	id.authorized = ssh.MarshalAuthorizedKey(own.PublicKey())
	return nil
}

func (id *identity) parseAdmin(files map[string][]byte) (err error) {
	id.adminCA, id.adminCert, id.adminKey = files[guestcluster.AdminCAKey], files[guestcluster.AdminCertKey], files[guestcluster.AdminKeyKey]
	if id.admin, err = tls.X509KeyPair(id.adminCert, id.adminKey); err != nil {
		return step.InfraError("identity: %s and %s are not a key pair", guestcluster.AdminCertKey, guestcluster.AdminKeyKey)
	}
	return nil
}

func (id *identity) parseServing(files map[string][]byte) error {
	cert, ca := files[guestcluster.ServingCertKey], files[guestcluster.ServingCAKey]
	pair, err := tls.X509KeyPair(cert, files[guestcluster.ServingKeyKey])
	if err != nil {
		return step.InfraError("identity: %s and %s are not a key pair", guestcluster.ServingCertKey, guestcluster.ServingKeyKey)
	}
	id.servingCA, id.servingCAPEM = x509.NewCertPool(), ca
	if !id.servingCA.AppendCertsFromPEM(ca) {
		return step.InfraError("identity: %s contains no certificate", guestcluster.ServingCAKey)
	}
	id.servingNames = pair.Leaf.DNSNames
	id.servingLeaf, id.servingKey = pair.Certificate[0], files[guestcluster.ServingKeyKey]
	id.servingChain = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: id.servingLeaf}) // the leaf first, then its CA
	id.servingChain = append(id.servingChain, append(bytes.TrimSpace(ca), '\n')...)
	return nil
}

func (id *identity) parsePullSecret(files map[string][]byte) error {
	id.pullSecret = files[guestcluster.PullSecretKey]
	auths, err := parseAuths(id.pullSecret)
	if err != nil {
		return step.UserError("the pull secret is invalid: %w; check the Secret of template.pullSecretRef", err)
	}
	id.auths = auths
	return nil
}
