package broker

import (
	"encoding/base64"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestAuditFindsCredentialsInSecretData(t *testing.T) {
	const key = "-----BEGIN EC PRIVATE KEY-----"
	for name, tt := range map[string]struct {
		secret, value string
		breaches      int
	}{
		"a key in an unexpected Secret":   {"copy", key, 1},
		"a token in the middle of a file": {"copy", "token: " + Canary + "1", 1},
		"a certificate":                   {"copy", "-----BEGIN CERTIFICATE-----", 0},
		"the key of a serving Secret":     {"gc-a-serving", key, 0},
	} {
		t.Run(name, func(t *testing.T) {
			secret := &unstructured.Unstructured{}
			secret.SetName(tt.secret)
			if err := unstructured.SetNestedField(secret.Object, base64.StdEncoding.EncodeToString([]byte(tt.value)), "data", "file"); err != nil {
				t.Fatal(err)
			}
			audit := NewAudit()
			audit.See(Revision{Resource: "secrets", Object: secret})
			if got := audit.Breaches(); len(got) != tt.breaches {
				t.Errorf("breaches %q, want %d", got, tt.breaches)
			}
		})
	}
}
