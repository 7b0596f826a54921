//go:build e2e

package upgrade

import (
	"testing"

	"opdev.io/guestcluster/test/compat"
)

// scenario creates objects with a release, calls upgrade, and checks that they still work.
type scenario func(*cluster)

// scenarios are keyed by the name that their namespaces and recordings have.
var scenarios = map[string]scenario{
	"custom": heldAndHeartbeatLeases, "crc": crcSpare, "hcp": provisioningInFlight, "pod": leasedPodClusterAndWaitingSelector,
	"host": leasedHostCluster, "reset": resetInFlightAndQuarantine, "machines": runningAndFailedMachines,
	"password": rejectedPassword, "labels": outdatedSpareWithLabels,
	"finally": deferredReleaseAndEndedLease, "remote": remoteLease,
	"health": spareWithBaseline, "group": admittedAndIncompleteGroups, "kept": keptGuest,
	"logins": mirrorLoginBeforeProvisioning,
}

// TestUpgrade replaces the rig's installation by the newest release, and upgrades
// to the working tree, which stays installed.
func TestUpgrade(t *testing.T) {
	install(t, compat.Releases[len(compat.Releases)-1]).runAll(t, scenarios)
}
