//go:build e2e

package upgrade

import "encoding/base64"

// spareWithBaseline keeps a spare, which then loses an APIService that the release has recorded as healthy.
// Its template has a PriorityClass, so that the recording has a hash with that field.
func spareWithBaseline(c *cluster) {
	const pool, spare = "ClusterPool/" + customPool, "ClusterInstance/" + customPool + "-0"
	c.applyExample("custom-topology/namespace.yaml")
	c.applyExample("custom-topology/pool.yaml", "  template:", "  template:\n    priorityClassName: "+c.createPriorityClass())
	c.pools.Await(pool, "{.status.availableInstances}", "1")
	c.pools.AwaitChange(spare, "{.status.healthyAtReady.apiservices}", "")
	c.awaitOthers()
	c.record()

	c.upgrade()
	c.pools.Patch(pool, "spec: {paused: true}")
	secret := "Secret/" + c.pools.Get(spare, "{.status.kubeconfigSecretRef.name}")
	kubeconfig, err := base64.StdEncoding.DecodeString(c.pools.Get(secret, "{.data.kubeconfig}"))
	c.must(err)
	c.withKubeconfig(string(kubeconfig), "patch", "apiservice", "v1.autoscaling", "--type=merge",
		`--patch={"spec": {"service": {"namespace": "default", "name": "missing"}}}`)
	c.pools.AwaitDegraded(customPool, "v1.autoscaling")
}
