//go:build e2e

package upgrade

import (
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	crcPool = "crc-pool"
	hcpPool = "hcp-pool"
	// stall keeps the HyperShift simulator from creating control planes in a namespace.
	stall = "rig.guestcluster.opdev.io/stall"
)

// crcSpare keeps a spare and its bundle. The release's Tasks lease the spare afterwards.
// The template disables the catalogs, which its hash and the identity Secret must keep.
func crcSpare(c *cluster) {
	c.prepareOpenShift("crc")
	c.applyExample("crc/pool.yaml", "vmCPURequest: 2", "vmCPURequest: 2\n    crc: {catalogs: None}")
	c.pools.Await("ClusterPool/"+crcPool, "{.status.availableInstances}", "1")
	const requiresRenewals = "{.status.healthyAtReady.nodeleases}"
	c.pools.Await("ClusterInstance/"+crcPool+"-0", requiresRenewals, "1")
	c.awaitOthers()
	bundles, spare := c.namespace(guestcluster.BundleNamespace), c.pools.Get("ClusterInstance/"+crcPool+"-0", uid)
	c.record(bundles)

	c.upgrade(bundles)
	if c.pools.Get("ClusterInstance/"+crcPool+"-0", requiresRenewals) != "1" {
		c.t.Error("the spare no longer requires its Node to renew its Lease")
	}
	c.pools.Patch("ClusterPool/"+crcPool, "spec: {paused: true}")
	c.startCIRun(crcPool)
	c.awaitCIRun(spare)
}

// provisioningInFlight upgrades during an hcp provisioning run that the release's Tasks wait for.
// The template chooses its catalogs, which its hash and the identity Secret must keep.
func provisioningInFlight(c *cluster) {
	c.prepareOpenShift("hcp")
	c.applyExample("hcp/pool.yaml", "warmSpares: 1", "warmSpares: 0",
		"nodePoolReplicas: 1", "nodePoolReplicas: 1\n    hcp: {catalogs: Guest}")
	c.kubectl("annotate", "namespace", c.pools.Name, stall+"=true")
	c.awaitOthers()
	c.startCIRun(hcpPool)
	c.pools.AwaitChange("HostedCluster", names, "")
	c.recordedRunOf("ClusterInstance/" + hcpPool + "-0")
	instance := c.pools.Get("ClusterInstance/"+hcpPool+"-0", uid)
	c.record()

	c.upgrade()
	c.kubectl("annotate", "namespace", c.pools.Name, stall+"-")
	c.awaitCIRun(instance)
}

// prepareOpenShift creates the pools' namespace with a pull secret, and installs the release's Tasks.
func (c *cluster) prepareOpenShift(topology string) {
	c.applyExample(topology + "/namespace.yaml")
	c.apply(c.pools.Name, rigtest.PullSecret(guestcluster.DefaultPullSecret))
	c.apply(c.ci.Name, c.lesseeTasks)
}

func (c *cluster) startCIRun(pool string) {
	c.applyExample("ci-pipeline.yaml")
	c.applyExample("runs/ci-pipeline.yaml", "value: crc-pool", "value: "+pool, "generateName: test-on-a-cluster-", "name: test-on-a-cluster-1")
}

// awaitCIRun requires that the run succeeds on the instance with a UID, and releases it itself.
func (c *cluster) awaitCIRun(instance string) {
	c.t.Helper()
	const run = "PipelineRun/test-on-a-cluster-1"
	c.ci.AwaitChange(run, "{.status.completionTime}", "")
	if c.ci.Get(run, "{.status.conditions[0].status}") != "True" {
		c.t.Fatalf("%s failed: %s", run, c.ci.Get("TaskRun", "{.items[*].status.conditions}"))
	}
	c.ci.Await("ClusterLease", "{.items[*].status.phase}", "Released")
	got := c.ci.Get("ClusterLease", `{.items[*].status.instanceRef.uid} {.items[*].status.conditions[?(@.type=="Bound")].reason}`)
	if want := instance + " " + string(v1alpha1.ReasonReleased); got != want {
		c.t.Errorf("the lease has instance and reason %q, want %q", got, want)
	}
	c.pools.Await("ClusterInstance", names, "")
}
