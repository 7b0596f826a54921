//go:build integration

package cel_test

import (
	"path/filepath"
	"testing"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"

	"opdev.io/guestcluster/test/internal/server"
)

// What provision-hcp makes passes the schemas and rules of HyperShift, and no
// field is pruned. The names are those of the golden files' packages.
func TestTheObjectsOfHCPAreAccepted(t *testing.T) {
	for step, resource := range map[string]string{"createhostedcluster": "hostedclusters", "createnodepool": "nodepools"} {
		files, err := filepath.Glob(filepath.Join(server.Root(), "pkg", "steps", step, "testdata", "*.yaml"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%d golden files of %s: %v", len(files), step, err)
		}
		for _, file := range files {
			t.Run(step+"/"+filepath.Base(file), func(t *testing.T) { accepted(t, file, hyperv1.GroupVersion.WithResource(resource)) })
		}
	}
}
