//go:build e2e

package capispecs

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

// specLabel marks the namespace of a spec.
const specLabel = "rig.guestcluster.opdev.io/capispecs"

// writeInputs returns a folder with the files that the suite reads, and a provider repository for clusterctl
// whose default template is the spec's.
func (s spec) writeInputs(t *testing.T, rig *rigtest.Rig, pool *rigtest.HostPool) string {
	dir := t.TempDir()
	provider := filepath.Join(dir, "infrastructure-guestcluster")
	noError(t, os.CopyFS(provider, os.DirFS(pool.Lab.State.Path("clusterctl", filepath.Base(provider)))))
	_, version, _ := strings.Cut(capi.Provider, ":")
	templateFile := filepath.Join(provider, version, "cluster-template.yaml")
	template, patches := read(t, templateFile), ""
	if s.healthCheck {
		template += "---\n" + read(t, rig.Root, "config/clusterctl/health-check.yaml")
	}
	if s.patches != "" {
		patches = read(t, "testdata", s.patches)
	}
	template, err := capi.ForTestHosts(t.Context(), rig, template, patches)
	noError(t, err)
	components := filepath.Join(provider, version, "infrastructure-components.yaml")
	config := fmt.Sprintf("providers: [{name: guestcluster, type: InfrastructureProvider, url: %q}]\n", components)
	for file, content := range map[string]string{
		templateFile:                          template,
		filepath.Join(dir, "clusterctl.yaml"): config,
		filepath.Join(dir, "podnetwork.yaml"): capi.PodNetwork,
		filepath.Join(dir, "inventory.yaml"):  inventory(t, rig, pool),
	} {
		noError(t, os.WriteFile(file, []byte(content), 0o600))
	}
	return dir
}

// inventory returns the manifests of the example's namespace, of the credentials and of the inventory.
func inventory(t *testing.T, rig *rigtest.Rig, pool *rigtest.HostPool) string {
	namespace := strings.NewReplacer(": clusters\n", ": "+pool.Namespace+"\n",
		"  labels:\n", fmt.Sprintf("  labels:\n    %s: \"true\"\n    %s: restricted\n", specLabel, rigtest.PodSecurityLabel),
	).Replace(read(t, rig.Root, "examples/host/namespace.yaml"))
	secret, err := rig.Exec(t.Context(), "", "kubectl", "create", "secret", "generic",
		pool.Inventory.Spec.CredentialsRef.Name, "--namespace="+pool.Namespace, "--dry-run=client", "--output=yaml",
		"--from-literal=sshUser="+hosts.User, "--from-file=sshKey="+pool.Lab.KeyFile())
	noError(t, err)
	object, err := json.Marshal(pool.Inventory)
	noError(t, err)
	return strings.Join([]string{namespace, secret, string(object)}, "\n---\n")
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	noError(t, err)
	return string(data)
}
