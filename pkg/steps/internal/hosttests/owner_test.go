//go:build e2e

package hosttests_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/resethost"
	"opdev.io/guestcluster/test/rig/hosts"
)

func TestResetLosesNothingOfTheOwner(t *testing.T) {
	const normal = v1alpha1.HostResetNormal
	w := newWorldWith(t, hosts.Variants{33: hosts.Uutils})
	w.sh(0, `mkdir -p /var/log/containers/app /srv/disk/local-path-provisioner /data/{volumes,archive}
echo old | tee /var/log/containers/app/app.log /srv/disk/local-path-provisioner/db /data/archive/2019; echo old >/srv/$'not-utf8-\xff'
ln -s /data/volumes /srv/volumes; ip link add lxdbr0 up type bridge`)

	w.run("a rotated log", func(*testing.T) {
		target, _ := w.claim(0, "touch /var/log/containers/{pod.log,app/pod.log}")
		w.sh(0, "cd /var/log/containers/app; mv app.log app.log.1; echo new >app.log")
		for range 2 {
			w.wantReport(w.reset(target, normal), "")
			w.wantOutput("cd /var/log/containers; find . -type f | sort | xargs; cat app/app.log{,.1}", "./app/app.log ./app/app.log.1\nnew\nold")
		}
	})
	w.run("old data in a provisioner's directory", func(*testing.T) {
		const directory = "/opt/local-path-provisioner"
		target, _ := w.claim(0, "mkdir -p "+directory+"/{lessee,owner}")
		w.sh(0, "/bin/mv /srv/not-utf8-* "+directory+"/owner")
		w.wantDifferences(w.reset(target, normal), "new path "+directory+"/owner")
		w.wantOutput("ls "+directory+"; /bin/cat "+directory+"/owner/*; /bin/mv "+directory+"/owner/* /srv", "owner\nold")
		w.wantReport(w.reset(target, normal), "")
		w.wantOutput("ls /opt", "")
	})
	w.run("a provisioner's directory that the owner has prepared", func(t *testing.T) {
		const prepared, used = "/var/openebs", "/var/lib/rook"
		w.sh(0, "mkdir -p "+prepared+"/lost+found "+used+"/data")
		target, _ := w.claim(0, "")
		var state corev1.ConfigMap
		w.api.Get(statePath(target), &state)
		got := hostjob.DirectoriesWithoutData(state.Data[hostjob.BaselineKey])
		if !slices.Contains(got, prepared) || slices.Contains(got, used) {
			t.Errorf("the baseline has no data in %v", got)
		}
		w.wantReport(w.reset(target, normal), "")
		w.sh(0, "rmdir "+prepared+"{/lost+found,} "+used+"{/data,}")
	})
	w.run("a disk on /opt", func(*testing.T) {
		target, _ := w.claim(0, "put_file /opt/cni/bin/bridge 755 </dev/null; put_file /opt/ours 644 </dev/null")
		w.sh(0, "mount --bind /srv/disk /opt; echo new >/opt/local-path-provisioner/wal")
		w.wantDifferences(w.reset(target, normal), "new mount /opt")
		w.wantOutput("cat /opt/local-path-provisioner/*; umount /opt", "old\nnew")
		w.wantReport(w.reset(target, normal), "")
		w.wantOutput("ls /opt", "")
	})
	w.run("a container on the owner's bridge", func(*testing.T) {
		target, _ := w.claim(0, "")
		w.sh(0, "ip link add veth3fa91c07 up master lxdbr0 type veth peer guest0")
		w.wantDifferences(w.reset(target, normal), "new link guest0", "new link veth3fa91c07")
		w.sh(0, "ip link delete veth3fa91c07")
		w.wantReport(w.reset(target, normal), "")
	})
	w.run("a new link behind a listed link", func(*testing.T) {
		policy := v1alpha1.HostResetPolicy{EmptyDirectories: []v1alpha1.HostDirectory{"/srv/volumes"}}
		refusal := []string{"/srv/volumes was not emptied", "the symbolic link /data/volumes "}
		target, _ := w.claim(0, "")
		w.sh(0, "rmdir /data/volumes; ln -s archive /data/volumes")
		w.wantReport(w.resetWith(target, policy), v1alpha1.ReasonResetFailed, refusal...)

		// The next claim would take the link for an old one.
		accept := hostjob.Reset{ID: "accept", Host: target, Mode: v1alpha1.HostResetAcceptState, Policy: policy}
		w.must(executeJob(w.ctx, w, resethost.Command(), accept, "5s"))
		w.wantReport(w.report(target), v1alpha1.ReasonResetFailed, refusal...)

		w.sh(0, "rm /data/volumes; mkdir -p /data/volumes/lessee")
		w.wantReport(w.resetWith(target, policy), "")
		w.wantOutput("find /data -mindepth 2", "/data/archive/2019")
	})
}

const machineWithKeys = `#cloud-config
users:
- {name: owner, ssh_authorized_keys: [ssh-ed25519 AAAAmachine, ssh-ed25519 AAAAstaff]}
- {name: root, ssh_authorized_keys: [ssh-ed25519 AAAAmachine]}
runcmd:
- echo '# by a command' >>/etc/containerd/config.toml
- touch ` + sentinel + `
`

func TestResetTakesOutOnlyTheKeysOfAMachine(t *testing.T) {
	c := newCluster(newWorld(t, 33))
	c.sh(0, `useradd --create-home owner; install -D /etc/hostname /etc/containerd/config.toml
su owner -c 'umask 077; mkdir ~/.ssh; printf "ssh-ed25519 %s\n" AAAAformer AAAAstaff >~/.ssh/authorized_keys'`)
	c.must(<-c.bootstrap(c.ctx, machineWithKeys))
	c.sh(0, `sed -i /AAAAformer/d ~owner/.ssh/authorized_keys; echo 'ssh-ed25519 AAAAnew' | tee -a ~{owner,root}/.ssh/authorized_keys
sed -i 's/sync_fs = true/sync_fs = false/' /etc/containerd/config.toml`)
	c.reboot(0)
	c.must(<-c.bootstrap(c.ctx, machineWithKeys)) // a late attempt must not take the owner's edits for its own
	for range 2 {
		c.wantDifferences(c.reset(c.job.Nodes[0].Target, v1alpha1.HostResetNormal),
			"changed file /home/owner/.ssh/authorized_keys", "new file /root/.ssh/authorized_keys")
		c.wantOutput("cut -d' ' -f2 ~{owner,root}/.ssh/authorized_keys | xargs; stat -c '%U %a' ~owner/.ssh/authorized_keys", "AAAAstaff AAAAnew AAAAnew\nowner 600")
	}
}
