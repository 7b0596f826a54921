package podlog

import (
	"context"
	"encoding/base64"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

func encode(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// shapes are the usual ways to store a credential. One that no key announces is recognized only by its length.
var shapes = []struct {
	template string
	shortest int
}{
	{"VALUE", 6},
	{"password: VALUE", 6},
	{"user: robot\nsecret: \"VALUE\"\nregion: west", 6},
	{"DB_USER=robot\nexport DB_PASS='VALUE'", 6},
	{"[default]\naws_secret_access_key = VALUE", 6},
	{`{"user":"robot","apiKey":"VALUE"}`, 6},
	{`{"auths":{"registry.test":{"auth":"LOGIN"}}}`, 6},
	{"machine git.test login robot password VALUE", 6},
	{"https://robot:VALUE@git.test", 6},
	{"users:\n- name: admin\n  user:\n    token: VALUE", 6},
	{"-----BEGIN PRIVATE KEY-----\nVALUE\n-----END PRIVATE KEY-----", 6},
	{"VALUE,admin,1,\"system:masters\"", 16},
	{"robot:VALUE", 16},
	{"users:\n  VALUE:\n    name: robot", 16},
}

func TestNoUsualShapeOfASecretShowsItsCredential(t *testing.T) {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_+"
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(list ...string) string { return list[random.IntN(len(list))] }
		shape, value := shapes[random.IntN(len(shapes))], ""
		for range shape.shortest + random.IntN(30) {
			value += string(letters[random.IntN(len(letters))])
		}
		saved := strings.NewReplacer("VALUE", value, "LOGIN", encode("robot:"+value), "\n", pick("\n", "\r\n"))
		secret := pick("", "\ufeff") + saved.Replace(shape.template+pick("", "\n"))
		printed := pick(value, encode(value), secret, encode(secret))
		log := strings.Replace(pick("+ login -p @", "cannot parse \"@\"", "x=@;"), "@", printed, 1)

		got := Hide("first line\n"+log+"\nlast line", []string{secret})
		if strings.Contains(got, value) || strings.Contains(got, printed) {
			t.Fatalf("seed %d: with the Secret %q, the log shows %q", seed, secret, got)
		}
		if !strings.HasPrefix(got, "first line\n") || !strings.HasSuffix(got, "\nlast line") {
			t.Fatalf("seed %d: with the Secret %q, the log has lost other lines: %q", seed, secret, got)
		}
	}
}

type oneSecret corev1.Secret

func (s *oneSecret) Get(context.Context, string, metav1.GetOptions) (*corev1.Secret, error) {
	return (*corev1.Secret)(s), nil
}

func TestAKeyThatLooksLikeAnIDIsHiddenWhole(t *testing.T) {
	key := strings.Repeat("5e", 32)
	secret := &oneSecret{Data: map[string][]byte{podjob.Key: []byte(`{"value":"` + key + `"}`)}}
	secret.Labels = map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy}
	values, _, err := Values(t.Context(), secret, []string{"identity"}, time.Time{})
	got := Hide("+ join "+key+" "+encode(key), values)
	if err != nil || got != "+ join [redacted] [redacted]" {
		t.Errorf("got %q and %v", got, err)
	}
}

func TestTheNamesInOurOwnSecretsStayInALog(t *testing.T) {
	secret := &oneSecret{Data: map[string][]byte{
		podjob.Key:                 []byte(`{"patches":"enable-admission-plugins"}`),
		hostjob.ProvisionKey:       []byte(`{"path":"/etc/kubernetes/audit"}`),
		guestcluster.KubeconfigKey: []byte("server: https://gc-0.guestcluster-pods.svc\ntoken: sesame-street\n"),
	}}
	secret.Labels = map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy}
	const cause = "guestcluster-pods: --enable-admission-plugins, /etc/kubernetes/audit, "
	values, _, err := Values(t.Context(), secret, []string{"identity"}, time.Time{})
	got := Hide(cause+"sesame-street", values)
	if err != nil || got != cause+"[redacted]" {
		t.Errorf("got %q and %v", got, err)
	}
}
