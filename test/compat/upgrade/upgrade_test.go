//go:build e2e

package upgrade

import (
	"testing"

	"opdev.io/guestcluster/test/compat"
)

// scenario creates objects with a release, calls upgrade, and checks that they still work.
type scenario func(*cluster)

// batch has the scenarios that share one upgrade, by the name that their namespaces and recordings have.
type batch map[string]scenario

// Each batch runs at most about six clusters at once. Nodes need much more CPU, so a batch runs at most two of them.
// On two slow cores, many more starve Tekton's webhook.
var batches = []batch{
	{
		"custom": heldAndHeartbeatLeases, "crc": crcSpare, "hcp": provisioningInFlight,
		"password": rejectedPassword, "logins": mirrorLoginBeforeProvisioning,
	},
	{
		"finally": deferredReleaseAndEndedLease, "remote": remoteLease, "group": admittedAndIncompleteGroups,
		"health": spareWithBaseline, "labels": outdatedSpareWithLabels,
	},
	{"pod": leasedPodClusterAndWaitingSelector, "kept": keptGuest},
	{"host": leasedHostCluster, "machines": runningAndFailedMachines},
	{"reset": resetInFlightAndQuarantine, "workspaces": spareWithWorkspaces},
	{"resumed": resumedMachine}, // It stops the controller, so it runs alone.
}

// TestUpgrade replaces the rig's installation by the newest release, and upgrades to the working tree,
// once for each batch. The working tree stays installed.
func TestUpgrade(t *testing.T) {
	programs := build(t, compat.Releases[len(compat.Releases)-1])
	for _, scenarios := range batches {
		programs.run(t, scenarios)
	}
}
