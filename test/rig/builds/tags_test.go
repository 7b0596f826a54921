package builds

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The test runs itself with each set of tags, and with Kubernetes in the cache.
func TestOnlyTaggedTestsGetKubernetes(t *testing.T) {
	builder, err := New()
	if err != nil {
		t.Fatal(err)
	}
	if os.Getenv("BUILDS_ENSURE") != "" {
		if _, err := builder.Ensure(t.Context(), Kube); err != nil {
			t.Fatal(err)
		}
		return
	}
	key, err := builder.key(Kube)
	if err != nil {
		t.Fatal(err)
	}
	cache := t.TempDir()
	if err := os.MkdirAll(filepath.Join(cache, "bin", "kube-"+key), 0o755); err != nil {
		t.Fatal(err)
	}
	for tags, want := range map[string]string{"": "compile kube: a test that does this needs //go:build integration", "kubevirt,e2e": "PASS"} {
		test := exec.Command("go", "test", "-v", "-vet=off", "-count=1", "-tags="+tags, "-run=^"+t.Name()+"$")
		test.Env = append(os.Environ(), "BUILDS_ENSURE=1", "RIG_CACHE="+cache)
		if out, _ := test.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("with tags %q, want %q:\n%s", tags, want, out)
		}
	}
}
