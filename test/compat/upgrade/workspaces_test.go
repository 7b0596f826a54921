//go:build e2e

package upgrade

// spareWithWorkspaces keeps a spare whose template has workspaces, and whose setup has shared files through a PVC.
func spareWithWorkspaces(c *cluster) {
	const pool = "test-data-pool"
	c.applyExample("custom-topology/namespace.yaml")
	c.applyExample("setup/test-data.yaml", "namespace: clusters}", "namespace: "+c.pools.Name+"}")
	c.pools.Await("ClusterPool/"+pool, "{.status.availableInstances}", "1")
	c.awaitOthers()
	c.record()

	c.upgrade()
	c.pools.Patch("ClusterPool/"+pool, "spec: {paused: true}")
	c.plugin("run", c.leaseFlags("job", pool, "--", "kubectl", "get", "configmap", "test-data", "--namespace=default")...)
	c.pools.Await("ClusterInstance", names, "")
}
