//go:build e2e

package hosttests_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
)

// cloudConfig returns a cloud-config that writes the files, and then runs a script that must succeed.
func cloudConfig(files map[string]string, script string) string {
	text := "#cloud-config\nwrite_files:\n"
	for path, content := range files {
		text += fmt.Sprintf("- {path: %q, content: %q}\n", path, content)
	}
	return text + fmt.Sprintf("runcmd: [%q]", "set -e\n"+script+"\ntouch "+sentinel)
}

// installPackage gives the first host a package of Debian, as its owner would.
func (w *world) installPackage(name string) {
	w.t.Helper()
	base, err := filepath.EvalSymlinks(w.lab.BaseDir())
	w.must(err)
	layer, err := hosts.BuildLayer(w.ctx, base, name, "apt-get -qq update && apt-get -qq install --no-install-recommends "+name)
	w.must(err)
	pack := exec.Command("tar", "-cC", layer, "--exclude=etc/resolv.conf", "--exclude=etc/hosts", "etc", "usr")
	unpack := w.hosts[0].Command(w.ctx, "tar", "-xC", "/")
	unpack.Stdin, err = pack.StdoutPipe()
	w.must(err)
	w.must(pack.Start())
	w.must(unpack.Run())
	w.must(pack.Wait())
	w.sh(0, "systemctl daemon-reload")
}

func TestResetStopsTheClustersKeepalived(t *testing.T) {
	w := newWorld(t, 48)
	w.installPackage("keepalived")
	// This is not the control-plane endpoint, so the address disappears only if the reset stops keepalived.
	const address = "192.0.2.98"
	const config = "vrrp_instance api {\nstate MASTER\ninterface eth0\nvirtual_router_id 7\npriority 100\nadvert_int 0.2\n" +
		"virtual_ipaddress {\n" + address + "\n}\n}\n"
	data := cloudConfig(map[string]string{"/etc/keepalived/keepalived.conf": config}, "systemctl enable --now keepalived")
	const state = "systemctl show --value -p ActiveState,UnitFileState keepalived | xargs; ip -o address show to " + address + " | wc -l"
	for _, tt := range []struct{ name, prepare, want string }{
		{"Debian's package has enabled it", "", "inactive enabled\n0"},
		{"it was disabled", "systemctl disable keepalived", "inactive disabled\n0"},
		{"the owner runs it", "echo '" + config + "' >/etc/keepalived/keepalived.conf; systemctl enable --now keepalived\n" +
			"until [[ $(ip address show to " + address + ") ]]; do sleep 0.1; done", "active enabled\n1"},
	} {
		w.run(tt.name, func(*testing.T) {
			w.sh(0, tt.prepare)
			c := newCluster(w)
			c.must(<-c.bootstrap(c.ctx, data))
			c.await(0, "[[ $(ip address show to "+address+") ]]")
			c.release()
			c.equal("keepalived after the reset", c.sh(0, state), tt.want)
		})
	}
}

func TestResetStopsTheInstancesOfATemplate(t *testing.T) {
	c := newCluster(newWorld(t, 49))
	const unit = "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target"
	c.sh(0, "echo '"+unit+"' | tee /etc/systemd/system/{owner@,backup@home}.service; systemctl enable --now owner@a backup@home")
	// This is the manual's recipe for undoing a command.
	const undo = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=ip link add team0 type bridge\n" +
		"ExecStop=ip link delete team0\n[Install]\nWantedBy=multi-user.target"
	c.must(<-c.bootstrap(c.ctx, cloudConfig(map[string]string{
		"/etc/systemd/system/team@.service": unit, "/etc/systemd/system/undo.service": undo,
		"/etc/systemd/system/owner@.service": unit + "\n# edited", "/etc/systemd/system/backup@.service": unit,
	}, "systemctl daemon-reload; systemctl enable --now team@a team@b undo")))
	c.release()
	const running = "systemctl list-units --plain --no-legend --state=running {team,owner,backup}'@*' | cut -d' ' -f1 | xargs"
	c.equal("running", c.sh(0, running), "backup@home.service owner@a.service")
}

// simulatedCATrust has the directories of RHEL's update-ca-trust, which extracts all anchors into one bundle.
const simulatedCATrust = `mkdir -p /etc/pki/ca-trust/{source/anchors,extracted/pem}
printf '%s\n' '#!/bin/sh' 'cd /etc/pki/ca-trust; cat source/anchors/* >extracted/pem/tls-ca-bundle.pem' >/usr/bin/update-ca-trust
chmod +x /usr/bin/update-ca-trust`

func TestResetEndsTheTrustInACA(t *testing.T) {
	w := newWorld(t, 49)
	w.sh(0, "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=owner -keyout /dev/null -out /srv/owner.crt 2>/dev/null")
	for _, tt := range []struct{ name, prepare, anchors, update, store string }{
		{"Debian", "", "/usr/local/share/ca-certificates", "update-ca-certificates", "--cacert /etc/ssl/certs/ca-certificates.crt"},
		{"RHEL", simulatedCATrust, "/etc/pki/ca-trust/source/anchors", "update-ca-trust", "--cacert /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"},
	} {
		w.run(tt.name, func(*testing.T) {
			c := newCluster(w)
			c.sh(0, tt.prepare+"\ncp /srv/owner.crt "+tt.anchors+"; "+tt.update)
			const store = "find /etc/ssl/certs /etc/pki -xtype l -print -o -exec md5sum {} + 2>/dev/null | sort | md5sum || true"
			before, fetch := c.sh(0, store), "curl -so /dev/null "+tt.store+" "+hosts.MirrorURL
			c.must(<-c.bootstrap(c.ctx, cloudConfig(map[string]string{tt.anchors + "/team.crt": string(c.lab.CA)}, tt.update+"\n"+fetch)))
			c.release()
			c.equal("curl's exit status", c.sh(0, fetch+" || echo $?"), "60")
			c.equal("the owner's store", c.sh(0, store), before)
		})
	}
}

func TestMachinesContainerdDropIns(t *testing.T) {
	w := newWorld(t, 49)
	const dropIn = "/etc/containerd/conf.d/team.toml"
	mirrors := func(version int, plugin string) string {
		return fmt.Sprintf("version = %d\n[plugins.%q.registry.mirrors.\"registry.invalid\"]\nendpoint = [\"https://%s\"]\n",
			version, plugin, hosts.DownloadServer)
	}
	// kubeadm pulls through the CRI. Without a mirror, this registry does not exist.
	pull := "kubeadm config images pull --image-repository registry.invalid/k8s --kubernetes-version " + hosts.KubernetesVersion
	const hostsFile = "/etc/containerd/certs.d/registry.invalid/hosts.toml"
	for name, data := range map[string]string{
		"a file with mirrors": cloudConfig(map[string]string{dropIn: mirrors(3, "io.containerd.cri.v1.images")}, pull),
		"a command with mirrors in version 2": cloudConfig(nil, "mkdir /etc/containerd/conf.d; echo '"+
			mirrors(2, "io.containerd.grpc.v1.cri")+"' >"+dropIn+"; systemctl restart containerd; "+pull),
		"a file without mirrors keeps certs.d": cloudConfig(map[string]string{
			dropIn:    "version = 3\n# no registry.mirrors.\n[plugins.'io.containerd.cri.v1.images']\nmax_concurrent_downloads = 7",
			hostsFile: `[host."https://` + hosts.DownloadServer + `"]`,
		}, "containerd config dump | grep -q 'max_concurrent_downloads = 7'; "+pull),
	} {
		w.run(name, func(*testing.T) {
			c := newCluster(w)
			c.must(<-c.bootstrap(c.ctx, data))
			c.sh(0, "containerd config dump | grep -q 'restrict_oom_score_adj = true'") // the inventory's setting
			c.release()
		})
	}
	w.run("a Machine that does not name the directory", func(*testing.T) {
		w.sh(0, "mkdir -p /etc/containerd/conf.d; echo broken >"+dropIn)
		c := newCluster(w)
		c.must(<-c.bootstrap(c.ctx, cloudConfig(nil, "systemctl restart containerd")))
		c.wantReport(c.reset(c.job.Nodes[0].Target, v1alpha1.HostResetNormal), "")
	})
}
