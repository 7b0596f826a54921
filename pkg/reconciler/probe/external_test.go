package probe

import (
	"strings"
	"testing"
)

const externalKubeconfig = `apiVersion: v1
kind: Config
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://cloud.test/k8s/clusters/c-1"}}]
users: [{name: u, user: {token: hunter2}}]
`

func TestExternalEndpoint(t *testing.T) {
	for name, row := range map[string]struct{ old, new, problem string }{
		"a public CA and a path":   {},
		"a trailing slash":         {"c-1", "c-1/", ""},
		"CRLF":                     {"\n", "\r\n", ""},
		"a BOM":                    {"apiVersion", "\ufeffapiVersion", ""},
		"http":                     {"https", "http", "not an https URL"},
		"no host":                  {"cloud.test", "", "is invalid"},
		"a password in the URL":    {"cloud.test", "u:hunter2@cloud.test", "not an https URL"},
		"a query":                  {"c-1", "c-1?token=hunter2", "is invalid"},
		"a long URL":               {"c-1", strings.Repeat("c", 512), "is invalid"},
		"the default of kind":      {"cloud.test", "127.0.0.1:6443", "local address"},
		"a name below localhost":   {"cloud.test", "k3d.localhost.", "local address"},
		"an address with a zone":   {"cloud.test", "[fe80::1%25eth0]", "local address"},
		"a CA file":                {"{server", "{certificate-authority: ca.crt, server", "names a file"},
		"an exec plugin":           {"token: hunter2", "exec: {command: aws}", "embed a token"},
		"a plugin of another user": {"users: [", "users: [{name: v, user: {exec: {command: aws}}}, ", "embed a token"},
	} {
		got, err := ExternalEndpoint([]byte(strings.ReplaceAll(externalKubeconfig, row.old, row.new)))
		if row.problem == "" && got != "https://cloud.test/k8s/clusters/c-1" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
		if row.problem != "" && (err == nil || !strings.Contains(err.Error(), row.problem) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s: got %v, want %q", name, err, row.problem)
		}
	}
}

// Probes and binds must accept whatever the handoff accepted.
func FuzzExternalEndpoint(f *testing.F) {
	f.Add([]byte(externalKubeconfig))
	f.Fuzz(func(t *testing.T, kubeconfig []byte) {
		if endpoint, err := ExternalEndpoint(kubeconfig); err == nil {
			if _, err := Parse(kubeconfig, endpoint); err != nil {
				t.Errorf("%s: %v", endpoint, err)
			}
		}
	})
}
