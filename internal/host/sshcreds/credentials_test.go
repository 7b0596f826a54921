package sshcreds

import (
	"crypto/ed25519"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

var (
	testTime   = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	testKey    = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	privatePEM = string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(testKey, ""))))
	publicLine = strings.TrimSpace(string(ssh.MarshalAuthorizedKey(must(ssh.NewPublicKey(testKey.Public())))))
)

func parse(user, key, password, knownHosts string) (*Credentials, *v1alpha1.HostProblem) {
	return Parse("lab", map[string][]byte{userKey: []byte(user), sshAuthKey: []byte(key), passwordKey: []byte(password), knownHostsKey: []byte(knownHosts)}, testTime)
}

func TestParseAcceptsFilesSavedOnWindows(t *testing.T) {
	saved := func(text string) string { return "\ufeff" + strings.ReplaceAll(text+"\n", "\n", "\r\n") }
	c, problem := parse(saved("ops"), saved(privatePEM), saved(" two words "), saved("# lab\n\nhost "+publicLine+" a long comment"))
	if problem != nil || c.User != "ops" || c.Password != " two words " || len(c.Signers) == 0 || len(c.knownHosts) != 1 {
		t.Errorf("%+v, %v", c, problem)
	}
}

func TestParseNamesTheProblem(t *testing.T) {
	encrypted := string(pem.EncodeToMemory(must(ssh.MarshalPrivateKeyWithPassphrase(testKey, "", []byte("x")))))
	pkcs8 := string(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY"}))
	for _, c := range []struct{ user, key, password, knownHosts, want string }{
		{"", privatePEM, "", "", "CredentialsInvalid: Secret lab has no sshUser"},
		{"ops\nhunter2", privatePEM, "", "", "not a login name"},
		{"ops", "\n", "\n", "", "no key and no password"},
		{"ops", "", "hunter2\nsecond", "", "line break"},
		{"ops", publicLine, "", "", ".pub"},
		{"ops", encrypted, "hunter2", "", "EncryptedKey"},
		{"ops", pkcs8, "", "", "EncryptedKey"},
		{"ops", privatePEM, "", "\n" + publicLine, "line 2 lacks the host"},
		{"ops", privatePEM, "", "@revoked host ssh-rsa hunter2", "line 1 has no valid public key"},
	} {
		_, problem := parse(c.user, c.key, c.password, c.knownHosts)
		if problem == nil || !strings.Contains(problem.Error(), c.want) || strings.Contains(problem.Message, "hunter2") {
			t.Errorf("%v, want %q", problem, c.want)
		}
	}
	if _, problem := Parse("lab", nil, testTime); problem == nil || problem.Reason != v1alpha1.ReasonCredentialsMissing {
		t.Errorf("no data: %v", problem)
	}
}

func TestKnownKeysMatchPatterns(t *testing.T) {
	for _, c := range []struct {
		patterns, address string
		port              int32
		want              int
	}{
		{"other,Lab.example", "lab.EXAMPLE", 22, 1},
		{"lab", "lab", 2222, 0},
		{"[lab]:2222", "lab", 2222, 1},
		{"[lab]:2222", "lab", 22, 0},
		{"192.0.2.?", "192.0.2.1", 22, 1},
		{"192.0.2.1", "192.0.2.10", 22, 0},
		{"*.example,!lab.example", "lab.example", 22, 0},
		{"2001:db8::1", "2001:DB8:0::1", 22, 1},
		{knownhosts.HashHostname("[lab]:2222"), "lab", 2222, 1},
		{knownhosts.HashHostname("other"), "lab", 22, 0},
	} {
		credentials, problem := parse("ops", "", "x", c.patterns+" "+publicLine)
		if problem != nil {
			t.Fatal(problem)
		}
		if got := len(credentials.KnownKeys(v1alpha1.SSHAddress{Address: c.address, Port: c.port}).Keys); got != c.want {
			t.Errorf("%+v: %d keys", c, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("ops", privatePEM, "", "@cert-authority *,![a]:2,|1|x "+publicLine)
	f.Add("ops", "", "password\r\n", "@revoked")
	f.Fuzz(func(t *testing.T, user, key, password, knownHosts string) {
		c, problem := parse(user, key, password, knownHosts)
		if problem != nil {
			return
		}
		c.KnownKeys(v1alpha1.SSHAddress{Address: user, Port: 22})
		if c.User == "" || len(c.Signers) == 0 && c.Password == "" || strings.Contains(c.Password, "\n") {
			t.Errorf("accepted %+v", c)
		}
	})
}
