//go:build e2e

package hosttests_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	// Each name in the owner's data disk is also one that a program of the cluster uses, or close to one.
	ownersDisk = `mkdir -p /srv/disk/{pods,plugins,checkpoints,volume/sub,pki}; cd /srv/disk
echo older | tee pods/notes plugins/a.so volume/sub/file pki/owner.key >/dev/null`
	ownersNewFiles = `cd /srv/disk; mkdir -p backup; mount -t tmpfs x backup
echo newer | tee new pods/20270101-0930-prod-east-fullsnapshot plugins/b.so checkpoints/checkpoint-epoch_3-step_100.tar \
	pki/kubelet-client-ca.pem backup/file >/dev/null`
	wantOwnersFiles = "backup/file checkpoints/checkpoint-epoch_3-step_100.tar new pki/kubelet-client-ca.pem pki/owner.key " +
		"plugins/a.so plugins/b.so pods/20270101-0930-prod-east-fullsnapshot pods/notes volume/sub/file"
	listDisk = `cd /srv/disk; find . ! -type d -printf '%P\n' | sort | xargs`
)

// With a subPath, the kubelet bind-mounts the owner's directory below the kubelet's root directory.
const hostPathUser = `
apiVersion: v1
kind: Pod
metadata: {name: reader}
spec:
  volumes: [{name: owner, hostPath: {path: /srv/disk/volume}}, {name: scratch, emptyDir: {}}]
  containers:
  - name: reader
    image: ` + hosts.WorkloadImage + `
    command: [sh, -c, 'cp /owner/file /scratch/of-a-lessee; exec sleep 3600']
    volumeMounts: [{name: owner, mountPath: /owner, subPath: sub}, {name: scratch, mountPath: /scratch}]
`

// wantDiskCleaned resets a host on whose data disk the owner has worked during the claim.
func (c *cluster) wantDiskCleaned() {
	c.t.Helper()
	c.sh(0, ownersNewFiles)
	report := c.resetWith(c.job.Nodes[0].Target, v1alpha1.HostResetPolicy{
		IgnoreDifferences: []v1alpha1.HostDifferencePattern{"new mount /srv/disk/backup"},
	})
	c.equal("left on the disk", c.sh(0, listDisk), wantOwnersFiles)
	c.wantReport(report, "")
}

func TestResetCleansAPoolsMovedKubelet(t *testing.T) {
	c := newCluster(newWorld(t, 47))
	c.sh(0, ownersDisk)
	c.job.Template.KubeadmPatches += `---
kind: InitConfiguration
nodeRegistration: {kubeletExtraArgs: {root-dir: /srv/disk/kubelet, cert-dir: /srv/disk/pki}}`
	c.job.Manifests = map[string]string{"reader.yaml": hostPathUser}
	c.must(<-c.start(c.ctx))
	c.await(0, "[[ -s $(echo /srv/disk/kubelet/pods/*/volumes/*/scratch/of-a-lessee) ]]")
	c.wantDiskCleaned()
}

// movedMachine returns a cloud-config that runs kubeadm init with further lines of its ClusterConfiguration.
func movedMachine(settings string, commands ...string) string {
	config := hosts.KubeadmPatches[0] + "skipPhases: [addon]\n---\n" + hosts.KubeadmPatches[2] + `---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: ` + hosts.KubernetesVersion + `
imageRepository: ` + hosts.ImageRepository + "\n" + settings
	commands = append(commands, "kubeadm init --config /run/kubeadm/kubeadm.yaml && touch "+sentinel)
	return fmt.Sprintf("#cloud-config\nwrite_files: [{path: /run/kubeadm/kubeadm.yaml, content: %q}]\nruncmd: [%q]",
		config, strings.Join(commands, "\n"))
}

func TestResetCleansAMachinesMovedData(t *testing.T) {
	w := newWorld(t, 48)
	w.run("settings move it", func(*testing.T) {
		c := newCluster(w)
		c.sh(0, ownersDisk+"; mount --bind /srv /srv; mount --make-shared /srv")
		const settings = "certificatesDir: /srv/disk/pki\n" +
			"etcd: {local: {dataDir: /srv/disk/etcd, extraArgs: [{name: wal-dir, value: /srv/disk/etcd/log}]}}"
		const kubelet = "echo 'KUBELET_EXTRA_ARGS=\"--root-dir /srv/disk\"' >/etc/default/kubelet"
		c.must(<-c.bootstrap(c.ctx, movedMachine(settings, kubelet)))
		c.sh(0, "cd /srv/disk; ls etcd/member/snap/db etcd/log/*.wal pki/etcd/ca.key cpu_manager_state")
		c.wantDiskCleaned()
	})
	w.run("a link and a mount move it", func(*testing.T) {
		c := newCluster(w)
		c.sh(0, "rm /etc/default/kubelet")
		c.must(<-c.bootstrap(c.ctx, movedMachine("", "mkdir -p /srv/etcd /srv/kubelet /var/lib/kubelet",
			"ln -s /srv/etcd /var/lib/etcd", "mount --bind /srv/kubelet /var/lib/kubelet")))
		c.release()
		c.equal("keys and data", c.sh(0, "find /srv/etcd /srv/kubelet -name db -o -name '*.key' -o -name '*.pem'"), "")
	})
}

// wantDeletionByHand checks that every mode of reset quarantines the host until the paths in its messages are deleted.
func (w *world) wantDeletionByHand(target hostjob.Target, texts ...string) {
	w.t.Helper()
	const bootTime = "stat -c %y /run/systemd/system"
	const advice = "delete the paths: "
	booted := w.sh(0, bootTime)
	rebooting := v1alpha1.HostResetPolicy{Reboot: v1alpha1.HostRebootAlways}
	w.wantReport(w.resetWith(target, rebooting), v1alpha1.ReasonResetFailed, advice)
	w.wantReport(w.reset(target, v1alpha1.HostResetForce), v1alpha1.ReasonResetFailed, advice)
	if w.sh(0, bootTime) != booted {
		w.t.Error("the reset has rebooted the host")
	}
	w.wantReport(w.reset(target, v1alpha1.HostResetAcceptState), v1alpha1.ReasonResetFailed, "retry the reset")
	if !strings.Contains(w.jobLog, "remains: /") {
		w.t.Error("the log of accept-state lists no path")
	}

	// A message has no room for every file, so the owner may need several rounds.
	var messages string
	for range 4 {
		report := w.reset(target, v1alpha1.HostResetNormal)
		if report.Problem == nil {
			break
		}
		messages += report.Problem.Message + "\n"
		_, list, _ := strings.Cut(report.Problem.Message, advice)
		list, _, _ = strings.Cut(list, " and ")
		w.sh(0, "rm -r "+strings.ReplaceAll(list, ",", ""))
	}
	w.wantReport(w.report(target), "")
	for _, text := range texts {
		if !strings.Contains(messages, text) {
			w.t.Errorf("%q is missing from:\n%s", text, messages)
		}
	}
}

// movedCluster writes what kubeadm, etcd and the kubelet would into the directory $data, with a pod that mounts /srv/volume.
const movedCluster = `
put_file /etc/kubernetes/manifests/etcd.yaml 600 <<END
spec:
  containers: [{name: etcd, command: [etcd, --data-dir=$data], volumeMounts: [{name: etcd-data, mountPath: $data}]}]
  volumes: [{name: etcd-data, hostPath: {path: $data}}]
END
echo "ExecStart=kubelet --root-dir=$data" | put_file /etc/systemd/system/kubelet.service.d/moved.conf 644
pod=$data/pods/0123456789abcdef0123456789abcdef
mkdir -p "$data/member/snap" "$pod/volume"; echo secret | tee "$data/member/snap/db" >"$pod/token"
mount --bind /srv/volume "$pod/volume"
on_reset ip address flush to ` + virtualIP + `; ip address add ` + virtualIP + `/32 dev lo
`

func TestResetOfMovedDataInDoubt(t *testing.T) {
	w := newWorld(t, 32)
	w.sh(0, "mkdir /srv/{volume,ram,new,old,disk}; echo owner >/srv/volume/file; mount -t ramfs x /srv/ram")
	wantClean := func() {
		w.t.Helper()
		if got := w.sh(0, "grep -rsx 'secret\\|owner' /srv; ip -o address show to "+virtualIP); got != "/srv/volume/file:owner" {
			w.t.Errorf("left: %q", got)
		}
	}
	for cause, tt := range map[string]struct{ before, during string }{
		"no birth time":       {"", "data=/srv/ram"},
		"directory has files": {"mkdir /srv/old/member", "data=/srv/old"},
		"they contain a file": {"touch /srv/older", "data=/srv/new; mkdir -p $data/member; mv /srv/older $data/member"},
	} {
		w.run(cause, func(*testing.T) {
			w.sh(0, tt.before)
			target, _ := w.claim(0, tt.during+movedCluster)
			w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonResetFailed, cause)
			w.sh(0, "[[ -z $(ip -o address show to "+virtualIP+") ]]")
			w.wantDeletionByHand(target, "/member")
			wantClean()
		})
	}
	w.run("no file of the owner is deleted behind a link", func(*testing.T) {
		w.sh(0, "mkdir /srv/wal; touch /srv/wal/photo")
		const wal = "/srv/wal/0000000000000000-0000000000000000.wal"
		target, _ := w.claim(0, "data=/srv/new"+movedCluster+"ln -s /srv/wal $data/member/wal; echo secret >"+wal)
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
		w.sh(0, "test -e /srv/wal/photo")
		wantClean()
	})
	w.run("a tmpfs at the default path ends with its mount", func(*testing.T) {
		target, _ := w.claim(0, "data=/var/lib/etcd; mkdir $data; mount -t tmpfs x $data"+movedCluster)
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
		wantClean()
	})
	w.run("a tmpfs elsewhere needs only a reboot", func(*testing.T) {
		target, _ := w.claim(0, "data=/srv/disk; mount -t tmpfs x $data"+movedCluster)
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonVerificationFailed, "new mount /srv/disk")
		w.sh(0, "umount /srv/disk")
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
		wantClean()
	})
	w.run("a storage driver has left nested mounts", func(*testing.T) {
		const nested = `mkdir -p /var/lib/kubelet/{pki,pods/0123456789abcdef0123456789abcdef}; touch /var/lib/kubelet/pki/kubelet.key
for dir in /var/lib/kubelet/{pods,pods,pki,pki}; do mount --bind $dir $dir; done`
		target, _ := w.claim(0, nested)
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
	})
	w.run("a link leads to the owner's own etcd", func(*testing.T) {
		w.sh(0, "mkdir -p /srv/own/member")
		target, _ := w.claim(0, "ln -s /srv/own /var/lib/etcd")
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonResetFailed, "remove what leads there and its lines in "+recordFile)
		w.sh(0, "rm /var/lib/etcd; sed -i '\\|/srv/own|d' "+recordFile)
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
		w.sh(0, "rmdir /srv/own/member")
	})
	w.run("a full home directory does not keep the virtual IP", func(*testing.T) {
		const keys = "/srv/disk/.ssh/authorized_keys"
		w.sh(0, "mount -t tmpfs -o size=64k x /srv/disk; mkdir /srv/disk/.ssh; echo mine >"+keys)
		target, _ := w.claim(0, "data=/srv/ram"+movedCluster+"track "+keys+"; echo team >>"+keys+"; record_results; ! cp /dev/zero /srv/disk/full")
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonDiskFull)
		w.sh(0, "[[ -z $(ip -o address show to "+virtualIP+") ]]; rm /srv/disk/full")
		w.wantDeletionByHand(target, "/member")
		w.sh(0, "umount /srv/disk")
		wantClean()
	})
	w.run("emptyDirectories needs no birth time", func(*testing.T) {
		target, _ := w.claim(0, "data=/srv/ram"+movedCluster)
		policy := v1alpha1.HostResetPolicy{EmptyDirectories: []v1alpha1.HostDirectory{"/srv/ram"}}
		w.wantReport(w.resetWith(target, policy), "")
		wantClean()
	})
	w.run("the disk was unmounted", func(*testing.T) {
		const mount = "mount --bind /srv/new /srv/disk"
		w.sh(0, mount)
		target, _ := w.claim(0, "data=/srv/disk"+movedCluster+"umount -R /srv/disk")
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonResetFailed, "mounted at /srv/disk")
		w.sh(0, mount)
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
		wantClean()
	})
	w.run("a power cut during the deletion, on a full disk", func(*testing.T) {
		w.sh(0, "umount /srv/disk /srv/ram")
		target, _ := w.claim(0, "data=/srv/new"+movedCluster+
			`printf '%s\n' '#!/bin/sh' 'case "$*" in *pods/*-delete) touch /srv/hung; sleep infinity ;; esac' \
			'exec /usr/bin/find "$@"' >/usr/local/sbin/find; chmod +x /usr/local/sbin/find`)
		ctx, cancel := context.WithTimeout(w.ctx, time.Minute)
		done := w.startReset(ctx, target, v1alpha1.HostResetNormal)
		w.await(0, "test -e /srv/hung")
		cancel()
		<-done
		w.sh(0, "rm /usr/local/sbin/find")
		w.reboot(0)
		w.sh(0, `cp -a /var/lib/guestcluster /tmp; mount -t tmpfs -o size=1m x /var/lib/guestcluster
cp -a /tmp/guestcluster /var/lib; ! head -c 2M /dev/zero >/var/lib/guestcluster/full`)
		w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonVerificationFailed, "new mount /var/lib/guestcluster")
		wantClean()
	})
}
