package rigtest

import (
	"context"
	"testing"
)

// Coschedule sets Tekton's feature flag coschedule until the test ends, and then restores the rig's value, "disabled".
func (r *Rig) Coschedule(t *testing.T, mode string) {
	t.Helper()
	set := func(mode string) {
		_, err := r.Exec(context.Background(), "", "kubectl", "patch", "configmap", "feature-flags", "--namespace=tekton-pipelines",
			"--patch=data: {coschedule: "+mode+"}")
		if err != nil {
			t.Error(err)
		}
	}
	set(mode)
	t.Cleanup(func() { set("disabled") })
}
