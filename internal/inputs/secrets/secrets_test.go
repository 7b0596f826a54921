package secrets

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"encoding/pem"
	"strings"
	"testing"
	"unicode/utf16"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/plan"
)

const config = `{"auths":{"quay.io":{"auth":"Y2k6aHVudGVyMg=="}}}` // ci:hunter2

var configForms = map[string]string{
	"username and password": `{"auths": {"quay.io": {"username": "ci", "password": "hunter2"}}}`,
	"no padding":            strings.ReplaceAll(config, "=", ""),
	"dockercfg":             `{"quay.io": {"auth": "Y2k6aHVudGVyMg=="}}`,
	"encoded twice":         base64.StdEncoding.EncodeToString([]byte(config)),
}

func secretOf(pairs ...string) *corev1.Secret {
	secret := &corev1.Secret{Data: map[string][]byte{}}
	for n := 0; n < len(pairs); n += 2 {
		secret.Data[pairs[n]] = []byte(pairs[n+1])
	}
	return secret
}

func savedForms(text string) map[string]string {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	wide := func(order binary.ByteOrder) string {
		encoded, _ := binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+crlf)))
		return string(encoded)
	}
	return map[string]string{
		"plain": text, "CRLF": crlf, "CR": strings.ReplaceAll(text, "\n", "\r"), "BOM": "\ufeff" + text,
		"UTF-16LE": wide(binary.LittleEndian), "UTF-16BE": wide(binary.BigEndian),
		"indented": "\n  " + strings.ReplaceAll(text, "\n", " \n  "), "no final newline": strings.TrimSpace(text),
	}
}

func keyPair(t testing.TB) (private, public string) {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		t.Fatal(err)
	}
	encoded := pem.EncodeToMemory(block)
	return string(encoded), publicHalf(t, encoded)
}

func publicHalf(t testing.TB, private []byte) string {
	t.Helper()
	signer, err := ssh.ParsePrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(ssh.MarshalAuthorizedKey(signer.PublicKey()))
}

func TestPullSecretAsSaved(t *testing.T) {
	for form, text := range configForms {
		for saved, stored := range savedForms(text + "\n") {
			for _, key := range []string{".dockerconfigjson", ".dockercfg", "pull-secret.txt"} {
				if got := PullSecret(secretOf(key, stored)); string(got.Value) != config {
					t.Errorf("%s, %s, under %s: %q", form, saved, key, got)
				}
			}
		}
	}
}

func TestSSHKeysAsSaved(t *testing.T) {
	private, public := keyPair(t)
	for saved, stored := range savedForms(private) {
		for _, key := range []string{"id_ecdsa", "ssh-privatekey", "id_ecdsa_crc"} {
			if got := BootKey(secretOf(key, stored)); string(got.Stored) != stored || publicHalf(t, got.Value) != public {
				t.Errorf("boot key, %s, under %s: %q", saved, key, got)
			}
		}
	}
	for text, want := range map[string]string{private: public, private + public: public, "# team\n" + public + public: public + public} {
		for saved, stored := range savedForms(text) {
			if got := AuthorizedKeys(secretOf("ssh-privatekey", stored)); string(got.Value) != want || string(got.Stored) != stored {
				t.Errorf("authorized keys, %s: %q", saved, got)
			}
		}
	}
}

func TestKeySelection(t *testing.T) {
	private, public := keyPair(t)
	pair := secretOf("id_ed25519", private, "id_ed25519.pub", public)
	for name, row := range map[string]struct {
		got             Input
		stored, problem string
	}{
		"a known key wins":      {PullSecret(secretOf("a", config+" ", ".dockerconfigjson", config)), config, ""},
		"also when it is bad":   {PullSecret(secretOf("a", config, ".dockerconfigjson", "hunter2")), "", "not JSON"},
		"the only usable key":   {PullSecret(secretOf("README", "hunter2", "auth.json", config)), config, ""},
		"two usable keys":       {PullSecret(secretOf("a", config, "b", config)), "", "usable (a, b)"},
		"no keys":               {PullSecret(secretOf()), "", "no key .dockerconfigjson"},
		"no Secret":             {PullSecret(nil), "", "does not exist"},
		"a password alone":      {PullSecret(secretOf("a", `{"auths":{"q":{"password":"hunter2"}}}`)), "", "username and password"},
		"private key of a pair": {BootKey(pair), private, ""},
		"public key of a pair":  {AuthorizedKeys(pair), public, ""},
		"a public boot key":     {BootKey(secretOf("a", "\ufeff"+public)), "", "is a public key"},
	} {
		if got := row.got; string(got.Stored) != row.stored || !strings.Contains(got.Problem, row.problem) || strings.Contains(got.Problem, "hunter2") {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func FuzzPullSecret(f *testing.F) {
	for _, stored := range savedForms(config + "\n") {
		f.Add(stored)
	}
	for _, stored := range configForms {
		f.Add(stored)
	}
	f.Fuzz(func(t *testing.T, stored string) {
		got := PullSecret(secretOf(".dockerconfigjson", stored))
		if (got.Problem == "") != (plan.PullSecretProblem(got.Value) == "") {
			t.Errorf("value and problem disagree: %q", got)
		}
		if plan.PullSecretProblem([]byte(stored)) == "" && string(got.Value) != stored {
			t.Errorf("a valid pull secret, and so inputsHash, changed: %q", got)
		}
	})
}

func FuzzSSHKeys(f *testing.F) {
	private, public := keyPair(f)
	for _, stored := range savedForms(private + public) {
		f.Add(stored)
	}
	f.Fuzz(func(t *testing.T, stored string) {
		secret := secretOf("key", stored)
		if got := BootKey(secret); got.Problem == "" {
			publicHalf(t, got.Value)
		}
		for line := range bytes.Lines(AuthorizedKeys(secret).Value) {
			if _, _, _, _, err := ssh.ParseAuthorizedKey(line); err != nil || bytes.ContainsRune(line, '\r') {
				t.Errorf("nodes would get the line %q", line)
			}
		}
	})
}
