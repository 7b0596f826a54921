//go:build e2e

package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	customPool       = "demo-pool"
	heartbeatTimeout = time.Minute
)

// heldAndHeartbeatLeases keeps a spare and two leases of the release's plugin: one whose
// command has failed, and one whose command runs throughout the upgrade.
func heldAndHeartbeatLeases(c *cluster) {
	c.applyExample("custom-topology/namespace.yaml")
	c.applyExample("custom-topology/pool.yaml")
	finish := c.runUntilFinished("heartbeat")
	_, err := c.tryPlugin("run", c.leaseFlags("held", customPool, "--hold-on-failure=1h", "--", "sh", "-c", "kubectl create namespace before-upgrade && false")...)
	c.t.Log(err)
	heldUntil := c.ci.AwaitChange("ClusterLease/held", "{.status.heldUntil}", "")
	c.ci.Await("ClusterLease/heartbeat", phase, "Bound")
	c.pools.Await("ClusterPool/"+customPool, "{.status.leasedInstances} {.status.availableInstances}", "2 1")
	c.awaitOthers()
	c.record()

	c.upgrade()
	c.awaitRenewalAfter("heartbeat", time.Now().Add(heartbeatTimeout))
	c.must(finish())
	c.ci.Await("ClusterLease/heartbeat", phase+" "+leaseReason, "Released Released")

	c.withKubeconfig(c.plugin("kubeconfig", "held"), "get", "namespace", "before-upgrade")
	c.plugin("extend", "held", "--by=1h")
	heldUntil = c.ci.AwaitChange("ClusterLease/held", "{.status.heldUntil}", heldUntil)
	for _, out := range []string{c.plugin("status", "--output=json"), c.plugin("describe", "lease/held", "--output=json")} {
		if !strings.Contains(out, heldUntil) {
			c.t.Errorf("the plugin does not show that the hold ends at %s:\n%s", heldUntil, out)
		}
	}
	c.pools.Patch("ClusterPool/"+customPool, "spec: {paused: true}")
	c.plugin("release", "held")
	c.pools.Await("ClusterPool/"+customPool, "{.status.totalInstances}", "1")
	c.plugin("run", c.leaseFlags("after", customPool, "--", "kubectl", "create", "namespace", "after-upgrade")...)
	c.pools.Await("ClusterInstance", names, "")
}

// runUntilFinished starts the plugin's run. Finish lets its command use the cluster and exit, and returns the result.
func (c *cluster) runUntilFinished(lease string) (finish func() error) {
	gate, done := filepath.Join(c.t.TempDir(), "gate"), make(chan error, 1)
	c.must(os.WriteFile(gate, nil, 0o600))
	go func() {
		_, err := c.tryPlugin("run", c.leaseFlags(lease, customPool, "--heartbeat-timeout="+heartbeatTimeout.String(), "--",
			"sh", "-c", `while [ -e "$0" ]; do sleep 1; done; kubectl create namespace after-upgrade`, gate)...)
		done <- err
	}()
	return func() error {
		c.must(os.Remove(gate))
		return <-done
	}
}

// awaitRenewalAfter requires that a lease stays Bound until it is renewed after a time.
func (c *cluster) awaitRenewalAfter(lease string, after time.Time) {
	c.t.Helper()
	for state := ""; ; {
		state = c.ci.AwaitChange("ClusterLease/"+lease, phase+" {.spec.renewTime}", state)
		renewed, err := time.Parse(time.RFC3339, strings.TrimPrefix(state, "Bound "))
		if err != nil {
			c.t.Fatalf("lease %s has phase and renewTime %q, want it Bound and renewed", lease, state)
		}
		if renewed.After(after) {
			return
		}
	}
}
