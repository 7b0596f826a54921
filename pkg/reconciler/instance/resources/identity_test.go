//go:build integration

package resources

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// Python verifies certificates with OpenSSL's strict rules from version 3.13. Go applies fewer rules.
func TestEveryCertificatePassesStrictVerification(t *testing.T) {
	secret, err := IdentitySecret(instance(), "gc.apps.example.org", &CRCInputs{}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	authorities := map[string]string{
		guestcluster.AdminCAKey:     guestcluster.AdminCAKey,
		guestcluster.AdminCertKey:   guestcluster.AdminCAKey,
		guestcluster.ServingCAKey:   guestcluster.ServingCAKey,
		guestcluster.ServingCertKey: guestcluster.ServingCAKey,
		topology.IngressCertKey:     guestcluster.ServingCAKey,
	}
	dir := t.TempDir()
	for name, content := range secret.Data {
		if filepath.Ext(name) == ".crt" && authorities[name] == "" {
			t.Errorf("add the CA of %s to this test", name)
		}
		err := os.WriteFile(filepath.Join(dir, name), content, 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, authority := range authorities {
		verify := exec.CommandContext(t.Context(), "openssl", "verify", "-x509_strict", "-trusted", authority, name)
		verify.Dir = dir
		out, err := verify.CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
