package cli

import (
	"encoding/base64"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericiooptions"
)

func TestEveryCommandHasAnExample(t *testing.T) {
	for _, command := range NewCommand(genericiooptions.NewTestIOStreamsDiscard()).Commands() {
		if !strings.Contains(command.Example, command.CommandPath()) {
			t.Errorf("the help of %q has no example", command.CommandPath())
		}
	}
}

func TestNoCommandPrintsAKubeconfigInPlaceOfItsPath(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	const asYAML = "clusters:\n- cluster: {server: https://api.invalid}\nusers:\n- user: {token: sesame}\n"
	const asJSON = `{"clusters":[{"cluster":{"server":"https://api.invalid"}}],"users":[{"user":{"token":"sesame"}}]}`
	encoded := base64.StdEncoding.EncodeToString([]byte(asYAML))
	for name, tt := range map[string]struct{ content, secret string }{
		"YAML":             {asYAML, "sesame"},
		"JSON in one line": {asJSON, "sesame"},
		"base64":           {encoded, encoded[len(encoded)-20:]},
		"a long token":     {"token: " + strings.Repeat("sesame", 100), "sesame"},
	} {
		for _, command := range []string{"run --pool pool -- true", "status", "release job", "check", "kubeconfig job"} {
			streams, _, out, errOut := genericiooptions.NewTestIOStreams()
			args := append([]string{"kubectl-guestcluster", "--kubeconfig", tt.content}, strings.Fields(command)...)
			Main(t.Context(), args, streams)
			printed := out.String() + errOut.String()
			if strings.Contains(printed, tt.secret) || !strings.Contains(printed, "take a path") {
				t.Errorf("%s for %s: got %.300q", name, command, printed)
			}
		}
	}
}
