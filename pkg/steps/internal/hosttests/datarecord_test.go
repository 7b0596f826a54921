//go:build e2e

package hosttests_test

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	recordFile = "/var/lib/guestcluster/journal/data"
	// simulatedEtcd writes what etcd would into its default directory.
	simulatedEtcd = "mkdir -p /var/lib/etcd/member/snap; echo secret >/var/lib/etcd/member/snap/db"
	findSecrets   = "find /srv -name db -o -name '*.wal' -o -name '*.key' -o -name 'kubelet-client-*'"
	// createDisk creates an ext4 disk in a file. A test host has no udev, so mountDisk creates the device files.
	createDisk = "truncate -s 32M /root/disk; mkfs.ext4 -qF -I 256 /root/disk"
	mountDisk  = `[[ -e /dev/loop-control ]] || mknod /dev/loop-control c 10 237
loop=$(losetup --find | cut -d' ' -f1); [[ -e $loop ]] || mknod "$loop" b 7 "${loop#/dev/loop}"
mkdir -p /var/lib/etcd; mount -o "loop=$loop" /root/disk /var/lib/etcd`
)

// withUnit returns a cloud-config that follows the manual's recipe for undoing a command, and then runs a script.
func withUnit(start, stop, script string) string {
	return cloudConfig(map[string]string{
		"/etc/team/start": start, "/etc/systemd/system/team.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\n" +
			"ExecStart=bash -e /etc/team/start\nExecStop=" + stop + "\n[Install]\nWantedBy=multi-user.target",
	}, "systemctl enable --now team\n"+script)
}

func TestResetRemembersAControlPlanesData(t *testing.T) {
	w := newWorld(t, 48)
	const settings = "certificatesDir: /srv/pki\netcd: {local: {dataDir: /srv/etcd}}"
	const kubelet = "echo KUBELET_EXTRA_ARGS=--cert-dir=/srv/kubelet-pki >/etc/default/kubelet"
	c := newCluster(w)
	c.must(<-c.bootstrap(c.ctx, movedMachine(settings, kubelet)))
	c.sh(0, "mv /etc/kubernetes/manifests/* /root; kubeadm reset --force; rm /etc/default/kubelet")
	c.sh(0, "ls /srv/etcd/member/snap/db /srv/pki/ca.key /srv/kubelet-pki/kubelet.key")
	c.release()
	c.equal("left", c.sh(0, findSecrets), "")
}

func TestResetRemembersAPoolsData(t *testing.T) {
	w := newWorld(t, 47)
	for name, fails := range map[string]bool{"the provisioning succeeds": false, "the provisioning fails": true} {
		w.run(name, func(*testing.T) {
			c := newCluster(w)
			c.job.Template.KubeadmPatches += "---\nkind: InitConfiguration\nnodeRegistration: {kubeletExtraArgs: {cert-dir: /srv/pki}}"
			if fails {
				c.job.Manifests = map[string]string{"invalid.yaml": "{apiVersion: v1, kind: Pod, metadata: {name: invalid}}"}
				c.wantExit(c.start(c.ctx), step.ExitUser, "invalid")
			} else {
				c.must(<-c.start(c.ctx))
			}
			c.sh(0, "systemctl stop kubelet; rm /var/lib/kubelet/kubeadm-flags.env; ls /srv/pki/kubelet.key")
			c.release()
			c.equal("left", c.sh(0, findSecrets), "")
		})
	}
}

func TestResetRemembersLinksAndMounts(t *testing.T) {
	w := newWorld(t, 49)
	const bind = "mkdir -p /srv/etcd /var/lib/etcd; mount --bind /srv/etcd /var/lib/etcd\n"
	const bindLog = "mkdir -p /srv/wal /var/lib/etcd/member/wal; mount --bind /srv/wal /var/lib/etcd/member/wal\n" +
		"touch /var/lib/etcd/member/wal/0000000000000000-0000000000000000.wal"
	// Writing through this link fails, as on a full disk.
	const unwritable = "rm -f " + recordFile + "; ln -s /proc/none " + recordFile
	unmounts := withUnit(bind, "umount /var/lib/etcd", simulatedEtcd)
	for name, tt := range map[string]struct {
		data, afterwards string
		reboots, fails   bool
	}{
		"a unit unmounts it":                {data: unmounts},
		"a unit deletes the link":           {data: withUnit("mkdir -p /srv/etcd; ln -s /srv/etcd /var/lib/etcd", "rm /var/lib/etcd", simulatedEtcd)},
		"an earlier release provisioned":    {data: unmounts, afterwards: "rm -f " + recordFile},
		"the record cannot be written":      {data: withUnit(bind, "umount /var/lib/etcd", unwritable+"; "+simulatedEtcd)},
		"a reboot unmounts it":              {data: cloudConfig(nil, bind+simulatedEtcd), reboots: true},
		"a reboot unmounts a part of it":    {data: cloudConfig(nil, bindLog), reboots: true},
		"a reboot after a failed bootstrap": {data: cloudConfig(nil, bind+simulatedEtcd+"; false"), reboots: true, fails: true},
	} {
		w.run(name, func(t *testing.T) {
			c := newCluster(w)
			if err := <-c.bootstrap(c.ctx, tt.data); (err != nil) != tt.fails {
				t.Fatalf("the bootstrap ended with %v", err)
			}
			if warned := strings.Contains(c.log.String(), "warning: the journal"); warned != strings.Contains(tt.data, recordFile) {
				t.Errorf("the log has a warning: %t", warned)
			}
			c.sh(0, "[[ $("+findSecrets+") ]]\n"+tt.afterwards)
			if tt.reboots {
				c.reboot(0)
			}
			c.release()
			c.equal("left", c.sh(0, findSecrets+"; rm -rf /srv/*"), "")
		})
	}
}

func TestAMissingDiskQuarantinesTheHost(t *testing.T) {
	w := newWorldWith(t, hosts.Variants{49: hosts.Firewalld})
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHRlYW0tdGVhbS10ZWFtLXRlYW0tdGVhbS10ZWFt team"
	const users = "\nusers: [{name: team, sudo: 'ALL=(ALL) NOPASSWD:ALL', ssh_authorized_keys: [" + key + "]}, " +
		"{name: " + hosts.User + ", ssh_authorized_keys: [" + key + "]}]"
	quarantine := func() *cluster {
		c := newCluster(w)
		c.sh(0, createDisk)
		c.must(<-c.bootstrap(c.ctx, withUnit(mountDisk, "umount /var/lib/etcd", simulatedEtcd)+users))
		for _, mode := range []v1alpha1.HostResetMode{v1alpha1.HostResetNormal, v1alpha1.HostResetForce, v1alpha1.HostResetAcceptState} {
			c.wantReport(c.reset(c.job.Nodes[0].Target, mode), v1alpha1.ReasonResetFailed,
				"mounted at /var/lib/etcd; repeat the commands that mounted it", "delete its lines in "+recordFile)
		}
		c.equal("the team's logins", c.sh(0, "getent passwd team || true; grep -rl ' team$' /home || true"), "")
		c.equal("firewalld", c.opened(0, "public"), "")
		return c
	}
	w.run("the owner mounts it again", func(*testing.T) {
		c := quarantine()
		c.sh(0, mountDisk)
		c.release()
		c.equal("on the disk", c.sh(0, mountDisk+"; ls /var/lib/etcd; umount /var/lib/etcd"), "lost+found")
	})
	w.run("the disk is lost", func(*testing.T) {
		c := quarantine()
		c.sh(0, "sed -i '\\|/var/lib/etcd|d' "+recordFile)
		c.release()
	})
	w.run("a disk that stays mounted needs no quarantine", func(*testing.T) {
		c := newCluster(w)
		c.sh(0, createDisk)
		c.must(<-c.bootstrap(c.ctx, withUnit(mountDisk, "true", simulatedEtcd+"; echo owner >/var/lib/etcd/backup")))
		c.release()
		c.equal("on the disk", c.sh(0, mountDisk+"; ls /var/lib/etcd | xargs; umount /var/lib/etcd"), "backup lost+found")
	})
}

func TestResetDeletesCopiesOfTheAdminKubeconfig(t *testing.T) {
	c := newCluster(newWorld(t, 48))
	c.sh(0, `for name in super renewed merged other linked behind; do useradd -m $name; mkdir /home/$name/.kube; done
rmdir /home/behind/.kube; mkdir /srv/kube; ln -s /srv/kube /home/behind/.kube; ln -s /srv/kube/config /home/linked/.kube/config
mkdir -p /home/stranger/.kube; ln -s /srv/home /home/moved; touch /home/file
echo 'users: [{name: owner, user: {client-key-data: b3du}}]' | tee /home/{other,stranger}/.kube/config`)
	c.must(<-c.bootstrap(c.ctx, movedMachine("")))
	c.sh(0, `cd /etc/kubernetes; install -D admin.conf /root/.kube/config; cp admin.conf /srv/kube/config
cp super-admin.conf /home/super/.kube/config
for home in /home/{ubuntu,$'-odd *\n\xff '} /srv/home; do install -D admin.conf "$home/.kube/config"; done
sed '/^users:/a- {name: owner, user: {token: owner}}' admin.conf >/home/merged/.kube/config
kubeadm certs renew admin.conf; cp admin.conf /home/renewed/.kube/config
kubeadm certs renew super-admin.conf`)
	c.release()
	c.equal("left", c.sh(0, "find /root /home /srv -name config | sort | xargs"),
		"/home/linked/.kube/config /home/merged/.kube/config /home/other/.kube/config /home/stranger/.kube/config "+
			"/srv/home/.kube/config /srv/kube/config")
}

// A FUSE server that never answers stands for an NFS server that is down. A reset that accesses it does not end.
func TestResetSeeksNoKubeconfigOnAShare(t *testing.T) {
	w := newWorld(t, 48)
	w.sh(0, "usermod --move-home --home /srv/login "+hosts.User+"; [[ -e /dev/fuse ]] || mknod /dev/fuse c 10 229")
	const copyKey = `mkdir -p /etc/kubernetes /root/.kube
echo 'users: [{name: admin, user: {client-key-data: a2V5}}]' | tee /etc/kubernetes/admin.conf /root/.kube/config`
	for name, tt := range map[string]struct{ prepare, share string }{
		"all homes are on the share":   {"mkdir /home", "/home"},
		"one home is on the share":     {"mkdir -p /home/remote", "/home/remote"},
		"a link leads to the share":    {"ln -s /mnt /home", "/mnt"},
		"the host has an empty /home":  {"mkdir /home", "/mnt"},
		"the host has no /home at all": {"", "/mnt"},
	} {
		w.run(name, func(*testing.T) {
			w.sh(0, "rm -rf /home; "+tt.prepare+`
systemd-run -q --collect --unit=share bash -c 'exec 3<>/dev/fuse
mount -ci -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 x `+tt.share+`; exec sleep infinity'`)
			w.await(0, "grep -q ' - fuse ' /proc/self/mountinfo")
			defer w.sh(0, "systemctl stop share; umount -cil "+tt.share)
			target, _ := w.claim(0, copyKey)
			w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
			w.sh(0, "test ! -e /root/.kube/config")
		})
	}
}
