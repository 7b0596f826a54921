package publishkubeconfig

import (
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// publishedKey runs the step with a client certificate of the named CA. It returns the key of the identity Secret,
// and the key in the kubeconfig.
func publishedKey(t *testing.T, issuer string) (stored, published []byte) {
	b := newBenchWithAdmin(t, http.HandlerFunc(kubernetes), issuer)
	b.secret("demo-0")
	b.run(0, "")
	secret := &corev1.Secret{}
	b.api.Get(secretPath, secret)
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data[guestcluster.KubeconfigKey])
	if err != nil {
		t.Fatal(err)
	}
	_, err = tls.X509KeyPair(config.CertData, config.KeyData)
	if err != nil {
		t.Fatal(err)
	}
	stored, err = os.ReadFile(filepath.Join(b.dir, guestcluster.AdminKeyKey))
	if err != nil {
		t.Fatal(err)
	}
	return stored, config.KeyData
}

// The issuer's name is spelled out, because identity Secrets of earlier releases have it.
func TestOurKeyIsPublishedWithItsAlgorithmInTheLabel(t *testing.T) {
	_, published := publishedKey(t, "guestcluster-admin")
	block, _ := pem.Decode(published)
	if block.Type != "EC PRIVATE KEY" {
		t.Errorf("the key has the label %q, which fabric8 takes for RSA", block.Type)
	}
}

func TestAKeyOfAUserIsPublishedUnchanged(t *testing.T) {
	stored, published := publishedKey(t, "company-ca")
	if !bytes.Equal(stored, published) {
		t.Error("the key was encoded again")
	}
}
