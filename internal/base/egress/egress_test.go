package egress

import (
	"bytes"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func certificate(t testing.TB) (text string, der []byte, key string) {
	t.Helper()
	chain, private, err := cert.GenerateSelfSignedCertKey("example.com", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(chain)
	return string(pem.EncodeToMemory(block)), block.Bytes, string(private)
}

func mirror(source v1alpha1.ImageLocation, mirrors ...v1alpha1.ImageLocation) []v1alpha1.ImageMirror {
	return []v1alpha1.ImageMirror{{Source: source, Mirrors: mirrors}}
}

func TestSettingsReachAStepNormalized(t *testing.T) {
	ca, der, _ := certificate(t)
	config, err := Resolve(&v1alpha1.ClusterTemplate{
		Proxy:        &v1alpha1.Proxy{HTTPProxy: "http://a:3128", HTTPSProxy: "https://b", NoProxy: "*.Example.com, 10.0.0.0/8,::1,.example.com,host.internal.,"},
		ImageMirrors: append(mirror("quay.io", "https://m.example.com/quay/"), mirror("quay.io/", "m:5000", "m.example.com/quay")...),
	}, &corev1.ConfigMap{
		Data:       map[string]string{"windows.crt": "\ufeff# name\r\n" + strings.ReplaceAll(ca, "\n", "\r\n"), "joined.pem": strings.TrimSpace(ca) + ca, "empty": ""},
		BinaryData: map[string][]byte{"ca.cer": der},
	})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for key, value := range config.Data() {
		if err := os.WriteFile(filepath.Join(dir, key), value, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	got, err := Load(dir)
	want := Config{
		Proxy:     v1alpha1.Proxy{HTTPProxy: "http://a:3128", HTTPSProxy: "https://b", NoProxy: ".example.com,10.0.0.0/8,::1,host.internal."},
		TrustedCA: []byte(strings.Repeat(ca, 4)),
		Mirrors:   mirror("quay.io", "m.example.com/quay", "m:5000"),
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	if none, err := Load(t.TempDir()); err != nil || len(none.Data()) > 0 {
		t.Errorf("an identity without these keys gives %+v, %v", none, err)
	}
}

func TestInvalidSettingsNameTheField(t *testing.T) {
	for want, template := range map[string]v1alpha1.ClusterTemplate{
		`proxy: "http://a:b" is not a URL`:   {Proxy: &v1alpha1.Proxy{HTTPSProxy: "http://a:b"}},
		"proxy: httpProxy must":              {Proxy: &v1alpha1.Proxy{HTTPProxy: "https://a"}},
		"proxy: noProxy has no effect":       {Proxy: &v1alpha1.Proxy{NoProxy: "a"}},
		`proxy: noProxy entry "10.*"`:        {Proxy: &v1alpha1.Proxy{HTTPProxy: "http://a", NoProxy: "b,10.*"}},
		`imageMirrors: "quay.io/a:1" is not`: {ImageMirrors: mirror("quay.io/a:1", "m.io")},
		`imageMirrors: "library/a" is not`:   {ImageMirrors: mirror("library/a", "m.io")},
		`imageMirrors: ".." is not`:          {ImageMirrors: mirror("..", "m.io")},
		`imageMirrors: "http://m.io" does`:   {ImageMirrors: mirror("quay.io", "http://m.io")},
		"imageMirrors: an entry contains @":  {ImageMirrors: mirror("quay.io", "user:password@m.io")},
	} {
		if _, err := Resolve(&template, nil); err == nil || !strings.HasPrefix(err.Error(), "template."+want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	ca, _, key := certificate(t)
	for want, text := range map[string]string{
		"no certificate": "\n", "key a: not valid PEM": ca + ca[:100], "PRIVATE KEY": ca + key, "the limit is": strings.Repeat(ca, 500),
	} {
		_, err := Resolve(&v1alpha1.ClusterTemplate{}, &corev1.ConfigMap{Data: map[string]string{"a": text}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func FuzzNormalizedInputIsStable(f *testing.F) {
	ca, der, _ := certificate(f)
	f.Add([]byte(ca))
	f.Add(der)
	f.Add([]byte("https://mirror.example.com:5000/a/"))
	f.Fuzz(func(t *testing.T, input []byte) {
		if once, err := Certificates(input); err == nil {
			if twice, err := Certificates(once); err != nil || !bytes.Equal(once, twice) {
				t.Errorf("%q became %q: %v", once, twice, err)
			}
		}
		if once, err := location(v1alpha1.ImageLocation(input)); err == nil {
			if twice, err := location(once); err != nil || once != twice {
				t.Errorf("%q became %q: %v", once, twice, err)
			}
		}
	})
}
