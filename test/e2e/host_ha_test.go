//go:build e2e

package e2e

import (
	"testing"

	"opdev.io/guestcluster/test/internal/hostha"
)

func TestHostPivotAndPowerCut(t *testing.T) {
	pool, err := rig.HAHostPool("host-ha", 75)
	noError(t, err)
	// These are the rig's node and pods. The controller must add the hosts.
	pool.Pool.Spec.Template.AllowedSourceRanges = []string{"10.87.0.0/24", "10.244.0.0/16"}
	t.Cleanup(func() { noError(t, pool.Stop(t.Context())) })
	noError(t, pool.Start(t.Context()))
	s := &hostha.Scenario{Rig: rig, Pool: pool, Log: func(line string) { t.Log(line) }}
	for _, step := range hostha.Steps {
		if err := step.Run(s, t.Context()); err != nil {
			t.Fatalf("%s: %v", step.Name, err)
		}
	}
}
