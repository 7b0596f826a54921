package steplog

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/podlog"
	"opdev.io/guestcluster/internal/base/printable"
)

func TestExcerpt(t *testing.T) {
	key := func(line string, lines int) string {
		return "-----BEGIN RSA PRIVATE KEY-----\n" + strings.Repeat(line+"\n", lines) + "-----END RSA PRIVATE KEY-----\n"
	}
	wide := strings.Repeat("ab ", 300) + "c"
	for name, tt := range map[string]struct {
		log     string
		secrets []string
		want    string
	}{
		"an empty log":                    {log: "\n\n"},
		"the last forty lines":            {log: "first\n" + strings.Repeat("x\n", 39) + "last\n", want: strings.Repeat("x\n", 39) + "last"},
		"whole lines that fit":            {log: strings.Repeat(wide+"\n", 9), want: strings.Repeat(wide+"\n", 3) + wide},
		"a long line ends at a character": {log: "a" + strings.Repeat("é", 3000) + "\nlast", want: "a" + strings.Repeat("é", 499) + "...\nlast"},
		"escape codes and invalid bytes":  {log: "\x1b[31mred\x1b[0m\x00 \xff\r\n", want: "red \ufffd"},
		"a credential with colours":       {log: "pass\x1b[1mword=hunter2 refused", want: "password=[redacted] refused"},
		"a key that begins before the kept lines": {
			log: key("c2hvcnQ=", 60) + "failed", want: "[redacted]\nfailed"},
		"a value without a form": {
			log: "+ login -p open sesame", secrets: []string{"open sesame\n"}, want: "+ login -p [redacted]"},
		"a value of which a pattern matches a part": {
			log: "password=open sesame", secrets: []string{"open sesame"}, want: "password=[redacted]"},
		"a value that begins with another": {
			log: "sesame-street", secrets: []string{"sesame", "sesame-street"}, want: "[redacted]"},
		"a value by which a pattern finds another": {
			log: "my-password=hunter2", secrets: []string{"my-password"}, want: "[redacted]=[redacted]"},
		"a value across the end of a long line": {
			log: strings.Repeat(". ", 497) + "open sesame", secrets: []string{"open sesame"}, want: strings.Repeat(". ", 497) + "[redac..."},
		"a line of a file, but not its keys": {
			log: "no clusters: pin: 12345678", secrets: []string{"clusters:\r\n  pin: 12345678\r\n"}, want: "no clusters: [redacted]"},
		"a value from a credentials file": {
			log: "+ SK=wJalrXUtnFEMI/K7MDENG in eu-west-1", secrets: []string{"[default]\naws_secret_access_key = wJalrXUtnFEMI/K7MDENG\nregion = eu-west-1\n"},
			want: "+ SK=[redacted] in eu-west-1"},
		"values from a line of JSON": {
			log: "+ login robot open,sesame c2VzYW1l", secrets: []string{`{"password":"open,sesame","user":"robot","auth":"c2VzYW1l"}`},
			want: "+ login robot [redacted] [redacted]"},
		"the password of a URL": {
			log: "+ login hunter22 git.test", secrets: []string{"https://robot:hunter22@git.test\n"}, want: "+ login [redacted] git.test"},
		"a value as the API encodes it": {
			log: "pin: b3BlbiBzZXNhbWU=", secrets: []string{"open sesame"}, want: "pin: [redacted]"},
		"another key than the Secret's": {
			log: key("b3RoZXI=", 1), secrets: []string{key("c2hvcnQ=", 1)}, want: "[redacted]"},
		"a short value stays": {log: "true", secrets: []string{"true", ""}, want: "true"},
		"a log whose end was not read": {
			log: "first\n" + strings.Repeat(".", readBytes) + "open ses", secrets: []string{"open sesame"}, want: "first\n" + cutShort},
	} {
		if diff := cmp.Diff(tt.want, excerpt(tt.log, tt.secrets)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func FuzzExcerpt(f *testing.F) {
	f.Add("before\n\x1b[1m", "\xff\nafter")
	f.Add(strings.Repeat("ü\n", 3000), strings.Repeat("\x80", 5000))
	f.Fuzz(func(t *testing.T, before, after string) {
		const secret = "open sesame"
		got := excerpt(before+"\n"+secret+after, []string{secret})
		if len(got) > keptBytes || !utf8.ValidString(got) {
			t.Errorf("the API server would refuse %d bytes: %q", len(got), got)
		}
		if strings.Contains(got, secret) || strings.ContainsFunc(got, printable.IsControl) {
			t.Errorf("a secret or a control character is left: %q", got)
		}
	})
}

func TestSecretsOfAPod(t *testing.T) {
	var pod corev1.Pod
	err := yaml.UnmarshalStrict([]byte(`
spec:
  volumes: [{emptyDir: {}}, {secret: {secretName: volume}}, {projected: {sources: [{configMap: {name: other}}, {secret: {name: projected}}]}}]
  initContainers: [{envFrom: [{configMapRef: {name: other}}, {secretRef: {name: all}}]}]
  containers: [{env: [{value: other}, {valueFrom: {fieldRef: {}}}, {valueFrom: {secretKeyRef: {name: one}}}]}]`), &pod)
	if diff := cmp.Diff([]string{"volume", "projected", "all", "one"}, podlog.SecretsOf(&pod)); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}
