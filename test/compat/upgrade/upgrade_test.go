//go:build e2e

package upgrade

import (
	"testing"

	"opdev.io/guestcluster/test/compat"
)

// scenario creates objects with a release, calls upgrade, and checks that they still work.
type scenario func(*cluster)

// scenarios are keyed by release, and by the name that their namespaces and recordings have.
var scenarios = map[string]map[string]scenario{
	"03b45f7": {"custom": boundLease, "crc": crcSpareOfFirstRelease, "hcp": provisioningInFlight},
	"8c29f05": {
		"custom": heldAndHeartbeatLeases, "crc": crcSpare, "hcp": provisioningInFlight,
		"host": leasedHostCluster, "reset": resetInFlightAndQuarantine, "machine": runningMachine,
	},
	"52c28c0": {
		"custom": heldAndHeartbeatLeases, "crc": crcSpare, "hcp": provisioningInFlight,
		"host": leasedHostCluster, "reset": resetInFlightAndQuarantine, "machine": runningMachine,
	},
}

// TestUpgrade replaces the rig's installation by each release, and upgrades
// to the working tree, which stays installed.
func TestUpgrade(t *testing.T) {
	for _, commit := range compat.Releases {
		t.Run(commit[:7], func(t *testing.T) {
			if len(scenarios[commit[:7]]) == 0 {
				t.Fatal("the release has no scenarios")
			}
			install(t, commit).runAll(t, scenarios[commit[:7]])
		})
	}
}
