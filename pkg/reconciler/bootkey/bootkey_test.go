package bootkey

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

func bootKey(t *testing.T, passphrase string) (private, public string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(key, "core")
	if passphrase != "" {
		block, err = ssh.MarshalPrivateKeyWithPassphrase(key, "core", []byte(passphrase))
	}
	if err != nil {
		t.Fatal(err)
	}
	authorized, err := ssh.NewPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(block)), string(ssh.MarshalAuthorizedKey(authorized))
}

func sec1(t *testing.T) (private, public []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	private, err = x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	public, err = x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	return private, public
}

func TestProblem(t *testing.T) {
	private, public := bootKey(t, "")
	encrypted, _ := bootKey(t, "hunter2")
	der, publicDER := sec1(t)
	asPEM := func(kind string, der []byte, headers map[string]string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Headers: headers, Bytes: der}))
	}
	rows := map[string]struct{ raw, want string }{
		"OpenSSH's own format":         {private, ""},
		"PEM, as bundles have it":      {asPEM("EC PRIVATE KEY", der, nil), ""},
		"no key":                       {"", "missing"},
		"an encrypted key":             {encrypted, "is encrypted: remove the passphrase"},
		"an encrypted PEM key":         {asPEM("EC PRIVATE KEY", der, map[string]string{"Proc-Type": "4,ENCRYPTED", "DEK-Info": "AES-128-CBC,00"}), "is encrypted"},
		"an encrypted PKCS #8 key":     {asPEM("ENCRYPTED PRIVATE KEY", der, nil), "is encrypted"},
		"the public key":               {public, "is a public key"},
		"the public key as PEM":        {asPEM("PUBLIC KEY", publicDER, nil), "is a public key"},
		"half a key":                   {private[:100], "is not a private key"},
		"a text":                       {"hunter2", "is not a private key"},
		"something much longer":        {strings.Repeat("hunter2 ", 10000), "too long"},
		"a key whose bytes are broken": {asPEM("EC PRIVATE KEY", der[:20], nil), "is not a private key"},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			got := Problem([]byte(row.raw))
			if (got == "") != (row.want == "") || !strings.Contains(got, row.want) || strings.Contains(got, "hunter2") {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}
