//go:build e2e

package hosttests_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// smallInstall leaves one of each thing that an installation leaves, at a fraction of its CPU time.
const smallInstall = `
put_file /usr/local/bin/containerd 755 </bin/sleep
printf '%s\n' '[Service]' 'ExecStart=sh -c "containerd infinity & exec containerd infinity"' KillMode=process Restart=always \
  '[Install]' WantedBy=multi-user.target | put_file /etc/systemd/system/containerd.service 644
enable_unit containerd; systemctl start containerd
systemd-run -q --slice kubepods.slice -p KillSignal=CONT -p TimeoutStopSec=infinity sleep infinity
echo first | put_file /etc/issue 600; echo second | put_file /etc/issue 600
echo link | put_file /etc/os-release 644
echo new | put_file /etc/new/deep/file 644
own_dir /etc/guestcluster; touch /etc/guestcluster/.file "$work_dir/file"
set_sysctl net.ipv4.ip_forward 1; set_sysctl net.ipv4.ip_default_ttl 99
mkdir -p "$cache_dir" /var/lib/kubelet/pods/a/volume /etc/cni/net.d; mount -t tmpfs x /var/lib/kubelet/pods/a/volume
touch "$cache_dir/download" /etc/cni/net.d/10-pods.conflist
ip link add cni0 type bridge; ip route add 10.245.7.0/24 via 10.88.0.1 proto 201
ip route add blackhole 10.245.8.0/26 proto 80; ip route add 10.245.9.0/26 via 10.88.0.1 dev eth0 proto bird onlink
nft add table ip kube-proxy
`

// freezePod leaves the pod of smallInstall as a runc does that is killed while it starts a container.
const freezePod = `cd /sys/fs/cgroup
[[ -d freezer ]] || { echo 1 >kubepods.slice/cgroup.freeze; exit; }
mkdir -p freezer/kubepods.slice/pod/container; cd freezer/kubepods.slice/pod/container
pgrep -xf '.*sleep infinity' >cgroup.procs; echo FROZEN >freezer.state`

// ownerState does not share code with verification.
const ownerState = `find /etc /opt /usr/local /var/lib/kubele[t] -printf '%p %m %u %l\n' 2>/dev/null | sort
cat /etc/issue /proc/sys/net/ipv4/ip_{forward,default_ttl}; ls /sys/class/net; ip route; pgrep -fa 'infinit[y]' || true`

func (w *world) wantRestored(before string) {
	w.t.Helper()
	if diff := cmp.Diff(before, w.sh(0, ownerState)); diff != "" {
		w.t.Error(diff)
	}
	w.sh(0, "test -e "+sshhost.CacheDir+"/download; test ! -e "+sshhost.ClaimFile+"; test ! -e "+sshhost.WorkDir)
}

func TestResetRestoresTheHost(t *testing.T) {
	w := newWorld(t, 32)
	w.sh(0, "install -D /etc/hostname /etc/cni/net.d/87-podman.conflist")
	before := w.sh(0, ownerState)
	for name, event := range map[string]func(){
		"running":            func() {},
		"after a reboot":     func() { w.reboot(0) },
		"a frozen pod":       func() { w.sh(0, freezePod) },
		"torn journal entry": func() { w.sh(0, `printf 'created\0/etc/hostname' >/var/lib/guestcluster/journal/99999.entry`) },
	} {
		w.run(name, func(*testing.T) {
			target, _ := w.claim(0, smallInstall)
			event()
			for range 2 {
				w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
				w.wantRestored(before)
			}
		})
	}
}

func TestLateResetOnlyVerifies(t *testing.T) {
	w := newWorld(t, 32)
	target, _ := w.claim(0, smallInstall)
	w.sh(0, "touch /var/lib/kubelet/owners")
	for _, job := range []hostjob.Reset{{Host: target, Deadline: time.Now()}, {Host: target, VerifyOnly: true}} {
		w.must(<-w.startResetJob(w.ctx, job))
		w.wantReport(w.report(target), v1alpha1.ReasonResetFailed, "runs its old cluster")
		w.sh(0, "test -e /var/lib/kubelet/owners; systemctl is-active containerd")
	}
	for _, job := range []hostjob.Reset{{Host: target, Deadline: time.Now().Add(time.Hour)}, {Host: target, VerifyOnly: true}} {
		w.must(<-w.startResetJob(w.ctx, job))
		w.wantReport(w.report(target), "")
	}
}

func TestResetSurvivesInterruptions(t *testing.T) {
	w := newWorld(t, 32)
	before := w.sh(0, ownerState)
	// The first attempt hangs halfway through the journal.
	const hang = `rm -f /root/hung; on_reset sh -c 'test -e /root/hung || { touch /root/hung; sleep infinity; }'; put_file /etc/motd 600`
	for _, event := range []string{"SSH cut", "power cut", "step killed"} {
		w.run(event, func(t *testing.T) {
			target, _ := w.claim(0, smallInstall+hang)
			ctx, kill := context.WithCancel(w.ctx)
			defer kill()
			done := w.startReset(ctx, target, v1alpha1.HostResetNormal)
			w.await(0, "test -e /root/hung")
			switch event {
			case "SSH cut":
				w.cutSSH()
			case "power cut":
				w.reboot(0)
			default:
				kill()
				if err := <-done; step.ExitCode(err) != step.ExitInterrupted || w.report(target).ID != "" {
					t.Errorf("%v, report %+v", err, w.report(target))
				}
				done = w.startReset(w.ctx, target, v1alpha1.HostResetNormal)
			}
			w.must(<-done)
			w.wantReport(w.report(target), "")
			w.wantRestored(before)
		})
	}
}

func TestResetOnAFullDisk(t *testing.T) {
	w := newWorld(t, 32)
	w.sh(0, "mount -t tmpfs -o size=3g x /var/lib")
	before := w.sh(0, ownerState)
	target, host := w.claim(0, smallInstall)
	w.sh(0, "mount -o remount,size=1m /var/lib; ! head -c 2M /dev/zero >/var/lib/owner")
	if _, err := host.Change(w.ctx, sshconn.Command{Script: "put_file /etc/unjournalled 644"}); !strings.HasPrefix(fmt.Sprint(err), "DiskFull") {
		t.Errorf("a change on a full disk: %v", err)
	}
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonDiskFull)
	w.sh(0, "test ! -e /var/lib/kubelet; mount -o remount,size=3g /var/lib")
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
	w.wantRestored(before)
}

func TestResetDeletesNothingThroughMountsOrLinks(t *testing.T) {
	w := newWorld(t, 32)
	w.sh(0, `cd /var/lib; mkdir -p data/disk containerd elsewhere; ln -s elsewhere kubelet
mount -t tmpfs x data/disk; mount -t tmpfs -o size=3g x containerd; mkdir containerd/lost+found; touch data/file data/disk/file`)
	target, _ := w.claim(0, `cd /var/lib; mkdir kubelet/{bind,recursive} containerd/images
mount --bind data kubelet/bind; mount --rbind data kubelet/recursive; mount --bind data containerd
ln -s /var/lib/data etcd; ln -s /var/lib/data kubelet/link`)
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
	const want = "containerd containerd/lost+found data data/disk data/disk/file data/file elsewhere kubelet"
	if got := w.sh(0, "cd /var/lib; find containerd data elsewhere kubelet | sort | xargs"); got != want {
		t.Errorf("left: %s", got)
	}
}

func TestResetDeletesImmutableMountPointsButNoImmutableFile(t *testing.T) {
	w := newWorld(t, 32)
	const volumes = "/var/lib/kubelet/pods/a/volumes"
	// An immutable file would keep the test from wiping the host.
	defer w.sh(0, "chattr -Rf -i /var/lib/kubelet || true")
	target, _ := w.claim(0, "mkdir -p "+volumes+"; cd "+volumes+`
mkdir mounted unmounted full; touch file full/file; chattr +i *; mount -t tmpfs x mounted; touch mounted/data`)
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonResetFailed)
	w.wantOutput("cd "+volumes+"; find * | sort | xargs", "file full full/file")
	w.sh(0, "cd "+volumes+"; chattr -i file full; mkdir empty; chattr +i empty")
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
}

func TestResetKeepsTheOwnersFirewall(t *testing.T) {
	w := newWorld(t, 32)
	w.sh(0, `nft 'table inet owner { chain in { type filter hook input priority 0; counter; tcp dport 23 drop; }; }'
iptables -N CNI-FORWARD; iptables -A FORWARD -j CNI-FORWARD; iptables -A INPUT -p tcp --dport 21 -j DROP; iptables -P FORWARD DROP`)
	const rules = "nft -s list table inet owner; iptables -S; iptables -t nat -S; ip6tables -S"
	before := w.sh(0, rules)
	for name, prepare := range map[string]string{"with iptables": ":", "with nft only": "mv /usr/sbin/ip*tables*-save /root"} {
		w.run(name, func(t *testing.T) {
			w.sh(0, prepare)
			defer w.sh(0, "find /root -name '*-save' -exec mv -t /usr/sbin {} +")
			target, _ := w.claim(0, `nft add table ip6 kube-proxy
for tool in iptables 'iptables -t nat' ip6tables; do
  $tool -N KUBE-A; $tool -N KUBE-B; $tool -A KUBE-B -j KUBE-A; $tool -I OUTPUT -m comment --comment 'a "b" -j c' -j KUBE-B
done`)
			w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
			if diff := cmp.Diff(before, w.sh(0, rules)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestVerificationNamesWhatATenantLeft(t *testing.T) {
	w := newWorld(t, 32)
	for name, leftovers := range map[string]map[string]string{
		"persistence": {
			"new file /etc/systemd/system/idle.service":   "touch /etc/systemd/system/idle.service",
			"new running service miner.service":           `printf '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=x.target' >/run/systemd/system/miner.service; systemctl start miner`,
			"new file /var/spool/cron/crontabs/root":      "install -D /etc/hostname /var/spool/cron/crontabs/root",
			"changed file /home/ops/.ssh/authorized_keys": "cat /etc/ssh/ssh_host_ed25519_key.pub >>~ops/.ssh/authorized_keys",
			"new file /etc/sudoers.d/tenant":              "touch /etc/sudoers.d/tenant",
			"new user tenant":                             "useradd tenant",
		},
		"network and mounts": {
			"new listener tcp 127.0.0.1:4444": "systemd-run -q --socket-property ListenStream=127.0.0.1:4444 true",
			"new mount /mnt":                  "mount -t tmpfs x /mnt",
			"new link tenant0":                "ip link add tenant0 type bridge",
			"new route blackhole 192.0.2.1":   "ip route add blackhole 192.0.2.1",
			"--dport 25 -j DROP":              "iptables -A INPUT -p tcp --dport 25 -j DROP",
		},
	} {
		w.run(name, func(*testing.T) {
			target, _ := w.claim(0, "")
			var differences []string
			for difference, script := range leftovers {
				w.sh(0, script)
				differences = append(differences, difference)
			}
			w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonVerificationFailed, differences...)
			w.wantReport(w.check(target)[0], v1alpha1.ReasonHostOccupied)
			w.wantReport(w.reset(target, v1alpha1.HostResetAcceptState), "")
		})
	}
}

func TestVerificationIgnoresLoginsAndTransientUnits(t *testing.T) {
	w := newWorld(t, 32)
	w.sh(0, "useradd -m -p '*' admin; cp -r ~ops/.ssh ~admin; chown -R admin ~admin; echo 'admin ALL=NOPASSWD:ALL' >/etc/sudoers.d/admin")
	target, _ := w.claim(0, "")
	login, err := sshconn.New(w.as(map[string]string{"sshUser": "admin", "sshKey": string(w.lab.PrivateKey)}), sshconn.Options{Credentials: w.credentials, Dial: w.dial})
	w.must(err)
	defer login.Close()
	_, err = login.Run(w.ctx, sshconn.Command{Script: `loginctl show-user admin
systemd-run -q sleep infinity; systemd-run -q --socket-property ListenStream=127.0.0.1:45000 true`})
	w.must(err)
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
}
