package sshcreds

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
)

// bits returns an odd number of a given length.
func bits(n int) *big.Int { return new(big.Int).SetBit(big.NewInt(1), n-1, 1) }

// envelope is a key in OpenSSH's format of which only the public part is filled.
func envelope(cipher string, public []byte) string {
	file := ssh.Marshal(struct {
		Cipher, KDF, Options string
		Keys                 uint32
		Public, Private      []byte
	}{cipher, "none", "", 1, public, nil})
	return string(pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: append([]byte("openssh-key-v1\x00"), file...)}))
}

// ssh-keygen needs a device, an old version or minutes for these keys.
func TestUnsupportedKeysAreNamed(t *testing.T) {
	ofType := func(name string) []byte { return ssh.Marshal(struct{ Type, Key string }{name, "key"}) }
	for key, want := range map[string]error{
		envelope("none", ofType(ssh.KeyAlgoSKED25519)):                                           errSecurityKey,
		envelope("aes256-ctr", ofType(ssh.KeyAlgoSKECDSA256)):                                    errSecurityKey,
		envelope("none", ofType(dsaType)):                                                        errDSA,
		envelope("none", must(ssh.NewPublicKey(&rsa.PublicKey{N: bits(16385), E: 3})).Marshal()): errLongRSA,
		envelope("none", ofType("ssh-future@example")):                                           errDamagedKey,
	} {
		if _, problem := parse("ops", key, "", ""); problem == nil || problem.Message != "Secret lab "+want.Error() {
			t.Errorf("%v, want %q", problem, want)
		}
	}
}

func TestWeakKeysAreTriedAndNamedWhenRejected(t *testing.T) {
	dsa := must(asn1.Marshal([]*big.Int{new(big.Int), bits(1024), bits(160), bits(1000), bits(1000), bits(100)}))
	c, problem := parse("ops", string(pem.EncodeToMemory(&pem.Block{Type: "DSA PRIVATE KEY", Bytes: dsa})), "password", "")
	if problem != nil || len(c.Signers) != 0 || !strings.Contains(c.Advice("lab", testTime), "holds a DSA key") {
		t.Errorf("DSA: %+v, %v", c, problem)
	}
	for size, want := range map[int]error{1023: errShortRSA, 1024: nil} {
		if got := weakness(must(ssh.NewPublicKey(&rsa.PublicKey{N: bits(size), E: 3}))); got != want {
			t.Errorf("RSA with %d bits: %v, want %v", size, got, want)
		}
	}
}

func TestARevokedKeyThatIsUnsupportedStopsNoHost(t *testing.T) {
	lines := []string{string(ssh.MarshalAuthorizedKey(must(ssh.NewPublicKey(&rsa.PublicKey{N: bits(16385), E: 3}))))}
	// From Go 1.27, x/crypto parses the composite type, and rejects a key of any other size as damaged.
	const compositeSize = 1312 + 32
	for _, keyType := range []string{dsaType, ssh.KeyAlgoMLDSA44Ed25519} {
		key := ssh.Marshal(struct{ Type, Key string }{keyType, strings.Repeat("k", compositeSize)})
		lines = append(lines, keyType+" "+base64.StdEncoding.EncodeToString(key))
	}
	for _, line := range lines {
		_, problem := parse("ops", "", "x", "@revoked * "+line)
		if problem != nil {
			t.Errorf("%.30s: %v", line, problem)
		}
	}
}

// x/crypto no longer signs such a certificate, so the test does that itself.
func TestCertificateWithoutPrincipalsNeedsItsSignature(t *testing.T) {
	authority := must(ssh.NewSignerFromKey(testKey))
	known := KnownKeys{Trust: Trust{Authorities: []ssh.PublicKey{authority.PublicKey()}}}
	sign := func(options map[string]string) *ssh.Certificate {
		c := &ssh.Certificate{Key: authority.PublicKey(), CertType: ssh.HostCert, ValidBefore: ssh.CertTimeInfinity}
		c.SignatureKey, c.CriticalOptions = authority.PublicKey(), options
		encoded := c.Marshal()
		c.Signature = must(authority.Sign(rand.Reader, encoded[:len(encoded)-4]))
		return c
	}
	forged := sign(nil)
	forged.Serial++
	for name, tt := range map[string]struct {
		certificate *ssh.Certificate
		valid       bool
	}{
		"it is signed":             {sign(nil), true},
		"it was changed":           {forged, false},
		"it has a critical option": {sign(map[string]string{"x@example": ""}), false},
	} {
		err := known.CheckCertificate(tt.certificate, testTime)
		if (err == nil) != tt.valid {
			t.Errorf("%s: got %v, want valid: %t", name, err, tt.valid)
		}
	}
}

// testCertificate is valid for the hour that starts at testTime.
func testCertificate() []byte {
	signer := must(ssh.NewSignerFromKey(testKey))
	certificate := &ssh.Certificate{
		Key: signer.PublicKey(), CertType: ssh.UserCert, ValidPrincipals: []string{"ops"},
		ValidAfter: uint64(testTime.Unix()), ValidBefore: uint64(testTime.Add(time.Hour).Unix()),
		Permissions: ssh.Permissions{Extensions: map[string]string{"flag": ""}},
	}
	return must(certificate, certificate.SignCert(rand.Reader, signer)).Marshal()
}

func certified(key string, certificate []byte) map[string][]byte {
	line := ssh.CertAlgoED25519v01 + " " + base64.StdEncoding.EncodeToString(certificate)
	return map[string][]byte{userKey: []byte("ops"), privateKey: []byte(key), passwordKey: []byte("x"), certificateKey: []byte(line)}
}

func TestCertificateValidity(t *testing.T) {
	data := certified(privatePEM, testCertificate())
	for offset, want := range map[time.Duration]string{
		-time.Second: "is not valid before 2030-01-02T03:04:05Z", 0: "", time.Hour - time.Second: "", time.Hour: "expired at 2030-01-02T04:04:05Z",
	} {
		if _, problem := Parse("lab", data, testTime.Add(offset)); (problem == nil) != (want == "") || problem != nil && !strings.Contains(problem.Message, want) {
			t.Errorf("after %s: %v, want %q", offset, problem, want)
		}
	}
	c, _ := Parse("lab", data, testTime)
	if advice := c.Advice("lab", testTime.Add(time.Hour)); !strings.Contains(advice, "expired at") {
		t.Errorf("for a certificate that expired during a run: %s", advice)
	}
	if _, problem := Parse("lab", certified("", testCertificate()), testTime); problem == nil || !strings.Contains(problem.Message, "add sshKey") {
		t.Errorf("without a key: %v", problem)
	}
}

// ssh-keygen -O extension:flag= writes an empty string as the value, which x/crypto would encode as no value.
func TestCertificateIsOfferedAsItWasSigned(t *testing.T) {
	signed := bytes.Replace(testCertificate(), []byte("\x0c\x00\x00\x00\x04flag\x00\x00\x00\x00"), []byte("\x10\x00\x00\x00\x04flag\x00\x00\x00\x04\x00\x00\x00\x00"), 1)
	c, problem := Parse("lab", certified(privatePEM, signed), testTime)
	if problem != nil || bytes.Equal(c.certificate.Marshal(), signed) || !bytes.Equal(c.Signers[0].PublicKey().Marshal(), signed) {
		t.Errorf("%+v, %v", c, problem)
	}
}

func FuzzKeyAndCertificate(f *testing.F) {
	block, _ := pem.Decode([]byte(privatePEM))
	f.Add(block.Type, block.Bytes, testCertificate())
	f.Add("EC PRIVATE KEY", []byte("\x30\x06\x02\x01\x01\x04\x01\x01"), []byte(nil))
	f.Fuzz(func(t *testing.T, label string, key, certificate []byte) {
		c, problem := Parse("lab", certified(string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: key})), certificate), testTime)
		if problem != nil {
			return
		}
		if len(c.Signers) != 2 || !bytes.Equal(c.Signers[0].PublicKey().Marshal(), certificate) || !strings.HasPrefix(c.Advice("lab", testTime), "Secret lab has") {
			t.Errorf("accepted %+v", c)
		}
	})
}
