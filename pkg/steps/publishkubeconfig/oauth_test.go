package publishkubeconfig

import (
	"crypto/x509"
	"encoding/pem"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// oc login verifies the OAuth server, which HyperShift's root CA signs, with the kubeconfig's CAs.
func TestHostedKubeconfigVerifiesTheOAuthServer(t *testing.T) {
	b, raw := hostedBench(t)
	root, _ := b.selfSigned("oauth.apps.example.com")
	admin, err := clientcmd.Load(raw)
	if err != nil {
		t.Fatal(err)
	}
	admin.Clusters["guest"].CertificateAuthorityData = root
	if raw, err = clientcmd.Write(*admin); err != nil {
		t.Fatal(err)
	}
	b.api.Put(adminPath, &corev1.Secret{Data: map[string][]byte{"kubeconfig": raw}})
	b.run(0, "")

	got := &corev1.Secret{}
	b.api.Get(secretPath, got)
	config, err := clientcmd.RESTConfigFromKubeConfig(got.Data[guestcluster.KubeconfigKey])
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(config.CAData)
	block, _ := pem.Decode(root)
	oauth, err := x509.ParseCertificate(block.Bytes)
	if err == nil {
		_, err = oauth.Verify(x509.VerifyOptions{Roots: roots})
	}
	if err != nil {
		t.Error(err)
	}
}
