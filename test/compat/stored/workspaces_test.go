//go:build integration

package stored

import "opdev.io/guestcluster/test/internal/broker"

// leaseSpareAndBindWorkspace requires that the setup of the next spare gets the PVC of the stored template.
func leaseSpareAndBindWorkspace(pools, ci Namespace, guests *broker.Guests) {
	const (
		pool    = "test-data-pool"
		nextRun = `.items[?(@.metadata.ownerReferences[0].name=="` + pool + `-1")]`
		claim   = nextRun + `.spec.workspaces[?(@.name=="source")].volumeClaimTemplate.spec`
	)
	leaseSpare(pools, ci, pool)
	// Only the provisioning run ends, so that the setup's run stays.
	broker.StartProvisioner(pools.T, shared, guests, pools.Name, func(_, attempt string) broker.Act {
		return broker.Act{Hang: attempt != "0"}
	})
	pools.Patch("ClusterPool/"+pool, "spec: {warmSpares: 1}")
	pools.Await("PipelineRun", "{"+claim+".accessModes[*]} {"+claim+".resources.requests.storage}", "ReadWriteOnce 1Gi")
}
