//go:build e2e

package upgrade

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/compat/hostfiles"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	// hostState prints the claim, the baseline, the journal and the kubelet's process ID.
	hostState = "cd /var/lib/guestcluster && cat claim && md5sum baseline journal/*.entry && pidof kubelet"
	// ownerSetup creates data in an add-on's directory, and two files that a cloud-config changes. ownerFiles prints them.
	// Another add-on's directory is empty, which the baseline records too.
	ownerSetup = `set -e
install -D /etc/hostname /var/lib/longhorn/replicas/data
mkdir /var/lib/rook
echo owner >/etc/owner.conf
useradd --create-home owner
install -d -o owner -m 700 /home/owner/.ssh
echo ssh-ed25519 AAAA owner | install -o owner -m 600 /dev/stdin /home/owner/.ssh/authorized_keys`
	ownerFiles = "cat /var/lib/longhorn/replicas/data /etc/owner.conf /home/owner/.ssh/authorized_keys" +
		" && ls /var/lib/rook"
	// tenantFile is a change that a reset does not undo.
	tenantFile = "/etc/cron.d/tenant"
	// stallReset makes a reset wait at its first systemctl, while stallFile exists.
	stallFile  = "/run/stall-reset"
	stallReset = `touch ` + stallFile + `; install /dev/stdin /usr/local/sbin/systemctl <<'END'
#!/bin/sh
while [ -e ` + stallFile + ` ] && grep -qs resetting /var/lib/guestcluster/claim; do touch /run/stalled; sleep 1; done
exec /usr/bin/systemctl "$@"
END`
)

// leasedHostCluster keeps a cluster running. The new steps reset its host from the release's baseline, claim and journal.
func leasedHostCluster(c *cluster) {
	pool := c.startHosts(91)
	requireOwnerFiles := c.setUpAsOwner(pool.Machines[0])
	c.sh(pool.Machines[0], hostfiles.CreateLog)
	c.createPoolAndLease(&pool.ExamplePool)
	c.onLeasedCluster("job", "create", "namespace", "before-upgrade")
	c.awaitOthers()
	before := c.sh(pool.Machines[0], hostState)
	c.record()
	c.recordHost(pool, pool.Machines[0], ownerSetup+"\n"+hostfiles.CreateLog)
	c.sh(pool.Machines[0], hostfiles.RotateLog)

	c.upgrade()
	c.requireUntouched(pool.Machines[0], before)
	c.onLeasedCluster("job", "get", "namespace", "before-upgrade")
	c.plugin("release", "job")
	_, err := pool.WaitHosts(c.t.Context(), v1alpha1.HostAvailable)
	c.must(err)
	c.sh(pool.Machines[0], hostfiles.RemoveRotatedLog+" && rm /var/log/containers/app/app.log && rmdir /var/log/containers{/app,}")
	c.awaitClean(pool)
	requireOwnerFiles()
}

// resetInFlightAndQuarantine releases two hosts before the upgrade. The release's step
// is still resetting one, and has quarantined the other.
func resetInFlightAndQuarantine(c *cluster) {
	pool := c.startHosts(92, 93)
	c.sh(pool.Machines[1], stallReset)
	c.t.Cleanup(func() { _, _ = pool.Machines[1].Run(context.Background(), "rm -f "+stallFile) })
	c.createPoolAndLease(&pool.ExamplePool)
	c.sh(pool.Machines[0], "echo '@daily root true' >"+tenantFile)
	quarantined, resetting := c.hostOf(pool, 0), c.hostOf(pool, 1)
	c.awaitOthers()
	c.plugin("release", "job")
	c.pools.Await(quarantined, phase, string(v1alpha1.HostQuarantined))
	c.sh(pool.Machines[1], "timeout 5m sh -c 'until [ -e /run/stalled ]; do sleep 1; done'")
	c.pools.Await("ClusterInstance", names, "")
	c.pools.Await(resetting, phase, string(v1alpha1.HostResetting))
	run := c.pools.RunOf(resetting)
	const requestTimes = "{.items[*].status.resetRequestTime}"
	requested := c.pools.Get("Host", requestTimes)
	c.record()

	c.upgrade()
	after := c.pools.Get("Host", requestTimes)
	if after != requested || len(strings.Fields(requested)) != len(pool.Machines) {
		c.t.Errorf("the times of the resets' requests were %q and are %q, want one unchanged time for each Host", requested, after)
	}
	c.sh(pool.Machines[1], "rm "+stallFile)
	c.pools.Await(resetting, phase, string(v1alpha1.HostAvailable))
	if got := c.pools.Get(resetting, "{.status.lastCheck.id}"); got != run {
		c.t.Errorf("the host was freed by run %q, want the release's run %q", got, run)
	}

	c.retryReset(quarantined)
	if failure := c.pools.AwaitChange(quarantined, "{.spec.reset.failure.message}", ""); !strings.HasSuffix(failure, ": new file "+tenantFile) {
		c.t.Errorf("the new step reports %q, want only %s as the difference from the release's baseline", failure, tenantFile)
	}
	c.sh(pool.Machines[0], "rm "+tenantFile)
	c.retryReset(quarantined)
	c.pools.Await(quarantined, phase, string(v1alpha1.HostAvailable))
	c.awaitClean(pool)
}

// startHosts boots test hosts and creates the release's example inventory of them.
func (c *cluster) startHosts(numbers ...int) *rigtest.HostPool {
	pool, err := c.release.HostPool(c.pools.Name, numbers...)
	c.must(err)
	pool.Inventory.Spec.Reset = nil // a reboot would hide what the reset leaves
	c.t.Cleanup(func() { c.must(pool.Stop(c.t.Context())) })
	c.must(pool.StartInventory(c.t.Context()))
	return pool
}

// setUpAsOwner runs ownerSetup. The returned function requires that its files have their content again.
func (c *cluster) setUpAsOwner(host hosts.Host) (requireOwnerFiles func()) {
	c.sh(host, ownerSetup)
	before := c.sh(host, ownerFiles)
	return func() {
		c.t.Helper()
		if after := c.sh(host, ownerFiles); after != before {
			c.t.Errorf("the owner's files on %s changed from\n%s\nto\n%s", host.Name(), before, after)
		}
	}
}

// recordHost saves the scenario's only claimed host for the test in package recorded, if -record is set.
func (c *cluster) recordHost(pool *rigtest.HostPool, host hosts.Host, ownerScript string) {
	if !*record {
		return
	}
	all, err := pool.Hosts(c.t.Context())
	c.must(err)
	all = slices.DeleteFunc(all, func(h v1alpha1.Host) bool { return h.Spec.Claim == nil })
	state, err := c.head.Kube.CoreV1().ConfigMaps(c.pools.Name).Get(c.t.Context(), all[0].StateName(), metav1.GetOptions{})
	c.must(err)
	recording := hostfiles.Recording{Owner: ownerScript, Claim: *all[0].Spec.Claim, State: *state}
	c.must(recording.Save(c.t.Context(), host, filepath.Join("..", "hostfiles", "testdata", c.commit[:7], c.name+".json")))
}

// hostOf names the Host of one of the pool's test hosts.
func (c *cluster) hostOf(pool *rigtest.HostPool, index int) string {
	return "Host/" + c.pools.Get("Host", `{.items[?(@.spec.address=="`+pool.Inventory.Spec.Hosts[index].Address+`")].metadata.name}`)
}

// retryReset returns when the controller has applied the annotation.
func (c *cluster) retryReset(host string) {
	c.pools.Await(host, phase, string(v1alpha1.HostQuarantined))
	generation := c.pools.Get(host, "{.spec.reset.generation}")
	c.pools.Patch(host, "metadata: {annotations: {"+guestcluster.RetryResetAnnotation+": '"+c.pools.Get(host, "{.spec.machineID}")+"'}}")
	c.pools.AwaitChange(host, "{.spec.reset.generation}", generation)
}

func (c *cluster) requireUntouched(host hosts.Host, before string) {
	c.t.Helper()
	if after := c.sh(host, hostState); after != before {
		c.t.Errorf("the upgrade changed %s from\n%s\nto\n%s", host.Name(), before, after)
	}
}

// awaitClean also requires that the journal was undone, which alone records the old value of ip_forward.
func (c *cluster) awaitClean(pool *rigtest.HostPool) {
	c.t.Helper()
	c.must(pool.WaitClean(c.t.Context()))
	for _, host := range pool.Machines {
		c.sh(host, "grep -x 0 /proc/sys/net/ipv4/ip_forward && test ! -e /var/lib/guestcluster/journal")
	}
}

func (c *cluster) sh(host hosts.Host, script string) string {
	c.t.Helper()
	out, err := host.Run(c.t.Context(), script)
	c.must(err)
	return out
}
