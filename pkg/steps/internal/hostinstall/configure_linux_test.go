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

// These functions answer as iptables 1.8.9 does if both backends are installed, the legacy one is in use,
// and nft has written a rule with ct state.
func TestAHostWithLegacyIPTablesGetsNoWarningOfNFTRules(t *testing.T) {
	const script = `have() { true; }
iptables() { [[ $1 == --version ]] && echo 'iptables v1.8.9 (legacy)'; }
iptables-nft() { false; }
warn_of_unreadable_tables`
	out, err := runScript(t, sshconn.Command{Script: configureScript + script})
	if err != nil || strings.Contains(out, "warning") {
		t.Errorf("got %q, %v", out, err)
	}
}
