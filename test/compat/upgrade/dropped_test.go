//go:build e2e

package upgrade

import (
	"fmt"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/rig/mirror"
	"opdev.io/guestcluster/test/rigtest"
)

// firstReleaseGuest lets 03b45f7 provision a crc spare. Its fix-up needs a key file that
// the Machine Config Operator deletes, and its example's bundle cannot renew expired certificates.
const firstReleaseGuest = "rig.guestcluster.opdev.io/guest-faults=mco-keeps-key-files,certs=valid"

// TestOlderReleases upgrades from the older releases, so that -record can save what they store.
func TestOlderReleases(t *testing.T) {
	for i, older := range []map[string]scenario{
		{"crc": crcSpareOfFirstRelease, "hcp": provisioningInFlight, "hosted": leasedHostedCluster},
		{"host": leasedHostCluster, "machine": runningMachine},
	} {
		t.Run(compat.Releases[i][:7], func(t *testing.T) { install(t, compat.Releases[i]).runAll(t, older) })
	}
}

func crcSpareOfFirstRelease(c *cluster) {
	c.applyExample(c.release, "custom-topology/namespace.yaml")
	c.kubectl("annotate", "namespace", c.pools.Name, firstReleaseGuest)
	// That release knows neither the public mirror's path nor its redirects.
	c.apply("", fmt.Sprintf(`{apiVersion: guestcluster.opdev.io/v1alpha1, kind: CRCBundle, metadata: {name: crc-%[1]s-amd64},
  spec: {version: %[1]s, bundleURL: %[2]q}}`, crcVersion, mirror.DirectURL(mirror.Options{Version: crcVersion})))
	crcSpare(c)
}

func leasedHostedCluster(c *cluster) {
	c.applyExample(c.release, "custom-topology/namespace.yaml")
	c.apply(c.pools.Name, rigtest.PullSecret(guestcluster.DefaultPullSecret))
	c.applyExample(c.release, "hcp/pool.yaml", noSpares...)
	c.apply(c.ci.Name, `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: job},
  spec: {poolRef: {name: `+hcpPool+`, namespace: `+c.pools.Name+`}}}`)
	c.ci.Await("ClusterLease/job", phase, "Bound")
	c.onLeasedCluster("job", "create", "namespace", "before-upgrade")
	c.awaitOthers()
	c.record(c.namespace(c.pools.Name + "-" + c.pools.Get("HostedCluster", names)))

	c.upgrade()
	c.onLeasedCluster("job", "get", "namespace", "before-upgrade")
	c.ci.Patch("ClusterLease/job", "spec: {release: true}")
	c.pools.Await("ClusterInstance", names, "")
}
