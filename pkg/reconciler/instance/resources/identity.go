package resources

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"time"

	"golang.org/x/crypto/ssh"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

const (
	validity  = 365 * 24 * time.Hour
	clockSkew = 10 * time.Minute
)

// newIdentity makes all keys and certificates of an instance. The private keys
// of both CAs are thrown away: nothing else is ever signed by them.
func newIdentity(hosts []string, addresses []net.IP, in Inputs, now time.Time) (map[string][]byte, error) {
	data := map[string][]byte{}
	if err := addSSH(data); err != nil {
		return nil, fmt.Errorf("generate SSH key pair: %w", err)
	}
	admin := leaf(now, pkix.Name{CommonName: "system:admin", Organization: []string{"system:masters"}}, x509.ExtKeyUsageClientAuth)
	if err := issue(data, topology.AdminCAName, guestcluster.AdminCAKey, now, keyPair{admin, guestcluster.AdminCertKey, guestcluster.AdminKeyKey}); err != nil {
		return nil, fmt.Errorf("generate admin certificate: %w", err)
	}
	serving := leaf(now, pkix.Name{CommonName: "guestcluster-api"}, x509.ExtKeyUsageServerAuth)
	serving.DNSNames, serving.IPAddresses = hosts, addresses
	servers := []keyPair{{serving, guestcluster.ServingCertKey, guestcluster.ServingKeyKey}}
	if guest, ok := in.(router); ok {
		ingress := leaf(now, pkix.Name{CommonName: "guestcluster-ingress"}, x509.ExtKeyUsageServerAuth)
		ingress.DNSNames = guest.ingressHosts()
		servers = append(servers, keyPair{ingress, topology.IngressCertKey, topology.IngressKeyKey})
	}
	if err := issue(data, "guestcluster-serving", guestcluster.ServingCAKey, now, servers...); err != nil {
		return nil, fmt.Errorf("generate serving certificate: %w", err)
	}
	return data, nil
}

// router is implemented by the Inputs of a guest that needs a wildcard certificate.
type router interface{ ingressHosts() []string }

func (in *CRCInputs) ingressHosts() []string {
	return append([]string{"*." + topology.CRCAppsDomain}, in.IngressHosts...)
}

func addSSH(data map[string][]byte) error {
	key, err := newKey()
	if err != nil {
		return err
	}
	block, err := ssh.MarshalPrivateKey(key, "guestcluster")
	if err != nil {
		return err
	}
	public, err := ssh.NewPublicKey(key.Public())
	if err != nil {
		return err
	}
	data[guestcluster.SSHPrivateKeyKey] = pem.EncodeToMemory(block)
	data[guestcluster.SSHPublicKeyKey] = ssh.MarshalAuthorizedKey(public)
	return nil
}

func leaf(now time.Time, subject pkix.Name, usage x509.ExtKeyUsage) *x509.Certificate {
	return &x509.Certificate{
		Subject: subject, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{usage},
		BasicConstraintsValid: true,
	}
}

// keyPair is a certificate to issue and the Secret keys to store it under.
type keyPair struct {
	template  *x509.Certificate
	cert, key string
}

// issue signs the pairs with a CA created for them alone, and adds all to data as PEM.
func issue(data map[string][]byte, caName, caEntry string, now time.Time, pairs ...keyPair) error {
	caKey, err := newKey()
	if err != nil {
		return err
	}
	root := &x509.Certificate{
		Subject: pkix.Name{CommonName: caName}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validity),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	if data[caEntry], err = sign(root, root, &caKey.PublicKey, caKey); err != nil {
		return err
	}
	// Only the signed certificate has the key identifier, which strict verifiers require each leaf to repeat.
	signed, err := cert.ParseCertsPEM(data[caEntry])
	if err != nil {
		return err
	}
	for _, pair := range pairs {
		key, err := newKey()
		if err != nil {
			return err
		}
		if data[pair.cert], err = sign(pair.template, signed[0], &key.PublicKey, caKey); err != nil {
			return err
		}
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return err
		}
		data[pair.key] = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	}
	return nil
}

func sign(template, parent *x509.Certificate, public *ecdsa.PublicKey, signer *ecdsa.PrivateKey) ([]byte, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, err
	}
	template.SerialNumber = serial
	der, err := x509.CreateCertificate(rand.Reader, template, parent, public, signer)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), nil
}

func newKey() (*ecdsa.PrivateKey, error) {
	return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
}
