//go:build e2e

package upgrade

import (
	"fmt"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/mirror"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	crcPool    = "crc-pool"
	crcVersion = "4.22.7"
	hcpPool    = "hcp-pool"
	// stall keeps the HyperShift simulator from creating control planes in a namespace.
	stall = "rig.guestcluster.opdev.io/stall"
	// firstReleaseGuest lets 03b45f7 provision a crc spare. Its fix-up needs a key file that
	// the Machine Config Operator deletes, and its example's bundle cannot renew expired certificates.
	firstReleaseGuest = "rig.guestcluster.opdev.io/guest-faults=mco-keeps-key-files,certs=valid"
)

var noSpares = []string{"minSize: 1", "minSize: 0", "warmSpares: 1", "warmSpares: 0"}

// crcSpare keeps a spare and its bundle. The release's Tasks lease the spare afterwards.
func crcSpare(c *cluster) {
	c.prepareOpenShift()
	c.applyExample(c.release, "crc/pool.yaml", "4.19.3", crcVersion)
	c.pools.Await("ClusterPool/"+crcPool, "{.status.availableInstances}", "1")
	bundle := func() string {
		return c.kubectl("get", "crcbundles", "-o", "jsonpath={range .items[*]}{.metadata.uid} {.status.phase} {.status.goldenVolume.uid}{end}")
	}
	c.awaitOthers()
	before, spare := bundle(), c.pools.Get("ClusterInstance/"+crcPool+"-0", uid)

	c.upgrade()
	if after := bundle(); after != before {
		c.t.Errorf("the bundle changed from %q to %q", before, after)
	}
	c.pools.Patch("ClusterPool/"+crcPool, "spec: {paused: true}")
	c.startCIRun(c.head, crcPool) // needs a namespace in the old spare's kubeconfig
	c.awaitCIRun(spare)
}

func crcSpareOfFirstRelease(c *cluster) {
	c.applyExample(c.release, "custom-topology/namespace.yaml")
	c.kubectl("annotate", "namespace", c.pools.Name, firstReleaseGuest)
	// That release knows neither the public mirror's path nor its redirects.
	c.apply("", fmt.Sprintf(`{apiVersion: guestcluster.opdev.io/v1alpha1, kind: CRCBundle, metadata: {name: crc-%[1]s-amd64},
  spec: {version: %[1]s, bundleURL: %[2]q}}`, crcVersion, mirror.DirectURL(mirror.Options{Version: crcVersion})))
	crcSpare(c)
}

// provisioningInFlight upgrades during an hcp provisioning run that the release's Tasks wait for.
func provisioningInFlight(c *cluster) {
	c.prepareOpenShift()
	c.applyExample(c.release, "hcp/pool.yaml", noSpares...)
	c.kubectl("annotate", "namespace", c.pools.Name, stall+"=true")
	c.awaitOthers()
	c.startCIRun(c.release, hcpPool)
	c.pools.AwaitChange("HostedCluster", names, "")
	instance := c.pools.Get("ClusterInstance/"+hcpPool+"-0", uid)

	c.upgrade()
	c.kubectl("annotate", "namespace", c.pools.Name, stall+"-")
	c.awaitCIRun(instance)
}

// prepareOpenShift creates the pools' namespace with a pull secret, and installs the release's Tasks.
func (c *cluster) prepareOpenShift() {
	c.applyExample(c.release, "custom-topology/namespace.yaml")
	c.apply(c.pools.Name, rigtest.PullSecret(guestcluster.DefaultPullSecret))
	c.apply(c.ci.Name, c.lesseeTasks)
}

// startCIRun removes the fixed user of 03b45f7's example, as its comment tells OpenShift users to.
func (c *cluster) startCIRun(tree *rigtest.Rig, pool string) {
	c.applyExample(tree, "ci-pipeline.yaml", "value: crc-pool", "value: "+pool, "runAsUser: 65532", "")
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
