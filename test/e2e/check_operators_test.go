//go:build e2e

package e2e

import (
	"context"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

func TestCheckFindsTheOperators(t *testing.T) {
	program := filepath.Join(t.TempDir(), "kubectl-guestcluster")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", rig.Root, "-o", program, "./cmd/kubectl-guestcluster").CombinedOutput(); err != nil {
		t.Fatalf("build the plugin: %v\n%s", err, out)
	}
	want := regexp.MustCompile("(?s)pass +KubeVirt operator.*pass +CDI operator.*pass +HyperShift operator")
	waitFor(t, "check to find all three operators", func(ctx context.Context) (bool, string) {
		// The exit status does not matter: this namespace is not set up for pools.
		out, _ := rig.Exec(ctx, "", program, "check", "--namespace=default", "--type=hcp")
		return want.MatchString(out), out
	})
}
