//go:build integration

package hostinstall

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

func TestOnlyRootCanReadALogin(t *testing.T) {
	// This write changes nothing. The real one records the file in the journal, by which the reset deletes it.
	const script = `write() { echo "$1 ${2-} $(cat)"; }; configure_registries`
	node := Node{Facts: &sshhost.Facts{}, RegistryHosts: map[string]string{"docker.io": "login"}}
	out, err := runScript(t, sshconn.Command{Script: configureScript + script, Vars: (&Software{}).variables(node)})
	if err != nil || !strings.HasPrefix(out, "/etc/containerd/certs.d/docker.io/hosts.toml 600 login\n") {
		t.Errorf("got %q, %v", out, err)
	}
}
