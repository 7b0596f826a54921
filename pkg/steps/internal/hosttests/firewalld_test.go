//go:build e2e

package hosttests_test

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

func TestFirewalldZonesWithSourcesAreNamed(t *testing.T) {
	w := newWorldWith(t, hosts.Variants{47: hosts.Firewalld, 48: hosts.Ordinary})
	const zone = "firewall-cmd --zone=internal --list-all; firewall-cmd --permanent --zone=internal --list-all"
	addSource := func(source string) (settings string) {
		w.sh(0, "for scope in --permanent ''; do firewall-cmd $scope --zone=internal --add-source="+source+"; done")
		return w.sh(0, zone)
	}
	before := addSource("10.88.0.0/24")
	wantWarning := func(c *cluster) {
		w.t.Helper()
		log := c.log.String()
		if !strings.Contains(log, "its zone internal to the sources 10.88.0.0/24") || strings.Contains(log, "zone trusted") {
			w.t.Error("the log does not warn of exactly the zone internal")
		}
		c.equal("the owner's zone", w.sh(0, zone), before)
		c.release()
	}
	w.run("in the log of a pool's run", func(*testing.T) {
		c := newCluster(w)
		c.job.Template.KubeadmPatches += "---\nkind: KubeletConfiguration\nmaxPod: 10"
		c.wantFailure(step.ExitUser, "maxPod")
		wantWarning(c)
	})
	w.run("in the log of a Machine's run", func(*testing.T) {
		c := newCluster(w)
		c.must(<-c.bootstrap(c.ctx, "#cloud-config\nruncmd: [touch "+sentinel+"]"))
		wantWarning(c)
	})
	w.run("in the failure if a peer is a source of the zone", func(*testing.T) {
		c, peer := newCluster(w), w.hosts[1].IPv4()
		before := addSource(peer)
		c.wantFailure(step.ExitInfra, "source "+peer, "zone trusted", "already bound")
		c.release()
		c.equal("the owner's zone", w.sh(0, zone), before)
	})
}
