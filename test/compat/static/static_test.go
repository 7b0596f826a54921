//go:build integration

package static

import (
	"os"
	"testing"

	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/compat"
)

const root = "../../.."

func TestCompatibleWithTheNewestRelease(t *testing.T) {
	released := t.TempDir()
	if err := compat.Export(root, compat.Releases[len(compat.Releases)-1], released); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile("justified.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var justified map[string][]compat.Justification
	if err := yaml.UnmarshalStrict(text, &justified); err != nil {
		t.Fatalf("justified.yaml: %v", err)
	}
	for subject, check := range compat.Checks {
		t.Run(subject, func(t *testing.T) {
			compare, err := check(released)
			if err != nil {
				t.Fatal(err)
			}
			changes, err := compare(root)
			if err != nil {
				t.Fatal(err)
			}
			open, unused := compat.Unjustified(changes, justified[subject])
			for _, change := range open {
				t.Errorf("possibly incompatible with the newest release; revert it, or add it with a reason under %q in test/compat/static/justified.yaml:\n- change: %q", subject, change)
			}
			for _, change := range unused {
				t.Errorf("no longer reported; delete it from test/compat/static/justified.yaml:\n- change: %q", change)
			}
		})
	}
}
