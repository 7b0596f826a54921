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

func TestFirewalldIsNotOpenedToNeighbors(t *testing.T) {
	w := newWorldWith(t, hosts.Variants{47: hosts.Firewalld})
	// No node of the pool's cluster gets this part of the pod CIDR.
	w.sh(0, "ip link add storage type bridge; ip link set storage up; ip address add 10.245.200.1/24 dev storage")
	const unchanged = "test ! -e /var/lib/guestcluster; firewall-cmd --zone=trusted --list-sources"
	const data = "#cloud-config\nruncmd: ['ip link add pods0 type bridge', 'ip address add 10.246.0.1/24 dev pods0', touch " + sentinel + "]"
	w.run("a pool's second network", func(*testing.T) {
		c := newCluster(w)
		c.wantFailure(step.ExitUser, "pod CIDR "+hosts.PodCIDR, "10.245.200.0/24")
		c.equal("trusted", c.sh(0, unchanged), "")
		c.release()
	})
	for cidr, network := range map[string]string{"10.88.0.0/16": "10.88.0.0/24", "fd00:88::/48": "fd00:88::/64"} {
		w.run("a Machine with "+cidr, func(*testing.T) {
			c := newCluster(w)
			c.podCIDRs = []string{"10.246.0.0/16", cidr}
			err := <-c.bootstrap(c.ctx, data)
			c.wantBootstrapFailure(err, "overlaps the host's network "+network)
			c.wantBootstrapFailure(err, "after its reset: firewall-cmd --permanent --zone=trusted --add-source="+cidr)
			c.equal("trusted", c.sh(0, unchanged), "")
			c.release()
		})
	}
	w.run("a VPN's wide routes", func(*testing.T) {
		w.sh(0, "ip route add 10.246.0.0/15 dev storage; ip route add fd46::/16 dev storage")
		c := newCluster(w)
		c.podCIDRs = []string{"10.247.0.0/16", "fd46:1::/48"}
		c.must(<-c.bootstrap(c.ctx, "#cloud-config\nruncmd: [touch "+sentinel+"]"))
		c.release()
	})
	w.run("the default zone is trusted", func(*testing.T) {
		w.sh(0, "firewall-cmd --set-default-zone=trusted")
		defer w.sh(0, "firewall-cmd --set-default-zone=public")
		c := newCluster(w)
		c.must(<-c.bootstrap(c.ctx, "#cloud-config\nruncmd: [touch "+sentinel+"]"))
		c.release()
	})
	w.run("the owner trusts the range, and the attempt is repeated", func(*testing.T) {
		w.sh(0, "firewall-cmd --permanent --zone=trusted --add-source="+hosts.PodCIDR+" && firewall-cmd --reload")
		c := newCluster(w)
		c.podCIDRs = []string{hosts.PodCIDR, "10.246.0.0/16"}
		c.must(<-c.bootstrap(c.ctx, data))
		c.sh(0, "firewall-cmd --zone=trusted --remove-source=10.246.0.0/16")
		c.must(<-c.bootstrap(c.ctx, data))
		c.sh(0, "ip link delete pods0")
		c.release()
		c.equal("trusted", c.sh(0, "firewall-cmd --zone=trusted --list-sources"), hosts.PodCIDR)
	})
}
