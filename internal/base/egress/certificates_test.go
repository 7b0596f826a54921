package egress

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// withNegativeSerial sets the sign bit of the serial number, as the root EC-ACC of CentOS 7 and 8 has it.
func withNegativeSerial(t *testing.T, der []byte) []byte {
	t.Helper()
	parsed, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	serial, err := asn1.Marshal(parsed.SerialNumber)
	if err != nil {
		t.Fatal(err)
	}
	negative := bytes.Clone(serial)
	negative[2] = 0x80
	return bytes.Replace(der, serial, negative, 1)
}

func TestAnOldRootDoesNotInvalidateATrustStore(t *testing.T) {
	ca, der, _ := certificate(t)
	oldDER := withNegativeSerial(t, der)
	old := string(pem.EncodeToMemory(&pem.Block{Type: cert.CertificateBlockType, Bytes: oldDER}))
	for name, tt := range map[string]struct {
		files       map[string]string
		want, fails string
	}{
		"it is left out of a store":     {files: map[string]string{"a": ca + old + ca}, want: ca + ca},
		"it has a key of its own":       {files: map[string]string{"a": old, "b": ca}, want: ca},
		"it is in DER format":           {files: map[string]string{"a": string(oldDER), "b": ca}, want: ca},
		"it is the only certificate":    {files: map[string]string{"a": old}, fails: "key a: certificate 1: x509: negative"},
		"another one is cut short":      {files: map[string]string{"a": old + ca + ca[:100]}, fails: "not valid PEM"},
		"another one has lost one line": {files: map[string]string{"a": old + ca[:28] + ca[93:]}, fails: "certificate 2"},
	} {
		got, err := Resolve(&v1alpha1.ClusterTemplate{}, &corev1.ConfigMap{Data: tt.files})
		switch {
		case tt.fails == "" && (err != nil || string(got.TrustedCA) != tt.want):
			t.Errorf("%s: got %q, %v", name, got.TrustedCA, err)
		case tt.fails != "" && (err == nil || !strings.Contains(err.Error(), tt.fails)):
			t.Errorf("%s: got %v, want %q", name, err, tt.fails)
		}
	}
	got, err := Certificates([]byte(old + ca))
	if err != nil || string(got) != ca {
		t.Errorf("an inventory's trustedCA gives %q, %v", got, err)
	}
	_, err = Certificates([]byte(old))
	if err == nil {
		t.Error("an inventory's only certificate was left out")
	}
}
