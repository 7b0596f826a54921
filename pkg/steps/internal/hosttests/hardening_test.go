//go:build e2e

package hosttests_test

import (
	"fmt"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

// wantRefusedAfterItsReset expects that a claimed host passes its reset, and then gets no other claim.
func (w *world) wantRefusedAfterItsReset(target hostjob.Target, policy v1alpha1.HostResetPolicy, texts ...string) {
	w.t.Helper()
	report := w.resetWith(target, policy)
	w.wantReport(report, "")
	if !report.Recheck {
		w.t.Error("the reset counts as a check that has passed")
	}
	w.wantReport(w.check(target)[0], v1alpha1.ReasonHostUnsupported, texts...)
	_, err := w.tryClaim(w.target(0))
	if !strings.Contains(fmt.Sprint(err), texts[0]) {
		w.t.Errorf("claim: %v", err)
	}
}

func TestRecordedSessionsAreRefusedAndReset(t *testing.T) {
	w := newWorldWith(t, hosts.Variants{88: hosts.Firewalld})
	const recorder = "/usr/bin/tlog-rec-session"
	w.sh(0, "echo ops:the-password | chpasswd -c SHA512")
	w.secret("lab-ssh", map[string]string{"sshPassword": "the-password"})
	for name, c := range map[string]struct {
		sudo   string
		cause  string
		reboot v1alpha1.HostRebootPolicy
	}{
		"sudo needs no password, and the reset reboots": {"NOPASSWD", recorder, v1alpha1.HostRebootAlways},
		"sudo needs a password":                         {"PASSWD", "session recording", v1alpha1.HostRebootNever},
	} {
		w.run(name, func(*testing.T) {
			w.sh(0, "usermod -s /bin/bash ops; echo 'ops ALL=(ALL) "+c.sudo+": ALL' >/etc/sudoers.d/zz")
			target, _ := w.claim(0, "put_file /etc/ours 644")
			w.sh(0, "usermod -s "+recorder+" ops")
			policy := v1alpha1.HostResetPolicy{Reboot: c.reboot, IgnoreDifferences: []v1alpha1.HostDifferencePattern{"changed user ops"}}
			w.wantRefusedAfterItsReset(target, policy, c.cause, "exclude the SSH user")
			w.sh(0, "test ! -e /etc/ours")
		})
	}
	w.run("a check sends no password", func(t *testing.T) {
		w.sh(0, "echo 'ops ALL=(ALL) PASSWD: ALL' >/etc/sudoers.d/zz")
		w.secret("lab-ssh", map[string]string{"sshPassword": "wrong"})
		w.wantReport(w.check(w.target(0))[0], v1alpha1.ReasonHostUnsupported, "session recording")
	})
	recording := w.sh(0, "journalctl --sync; journalctl -a -o cat | grep -F out_txt")
	if strings.Contains(recording, "the-password") {
		t.Error("the recording has the password")
	}
}

// unloadModules hides what the machine's kernel has loaded, because a test host cannot unload it.
const unloadModules = `grep -vw overlay /proc/filesystems >/run/filesystems; mount --bind /run/filesystems /proc/filesystems
for dir in /sys/module /proc/sys/net; do mount -t tmpfs empty $dir; done
mkdir -p /etc/modprobe.d /proc/sys/net/ipv4; echo 32768 60999 >/proc/sys/net/ipv4/ip_local_port_range`

// forbidModules simulates the sysctl kernel.modules_disabled, because the real one would hold for the whole machine
// until its reboot.
const forbidModules = `mkdir -p /run/kernel/random; cat /proc/sys/kernel/random/boot_id >/run/kernel/random/boot_id
echo 1 >/run/kernel/modules_disabled; mount --bind /run/kernel /proc/sys/kernel`

func TestDisabledModulesAreRefusedAndReset(t *testing.T) {
	w := newWorld(t, 30, 31)
	w.sh(0, unloadModules)
	// firewalld installs a line like this one for nf_conntrack.
	const loadable = `for name in overlay br_netfilter nf_conntrack vxlan; do
  echo "install $name /sbin/modprobe --ignore-install $name && /sbin/sysctl --system"
done >/etc/modprobe.d/test.conf`
	disable := func(module, command string) {
		w.sh(0, "sed -i 's|^install "+module+" .*|install "+module+" "+command+"|' /etc/modprobe.d/test.conf")
	}
	for module, command := range map[string]string{"overlay": "/bin/false", "br_netfilter": "/bin/true", "nf_conntrack": "/usr/bin/false"} {
		w.run(module+" is disabled", func(*testing.T) {
			w.sh(0, loadable)
			target, _ := w.claim(0, "")
			disable(module, command)
			w.wantRefusedAfterItsReset(target, v1alpha1.HostResetPolicy{}, "module "+module+";", "/etc/modprobe.d")
		})
	}
	w.run("no module is installed", func(*testing.T) {
		w.sh(0, loadable)
		target, _ := w.claim(0, "")
		w.sh(0, "rm /etc/modprobe.d/test.conf")
		w.wantRefusedAfterItsReset(target, v1alpha1.HostResetPolicy{}, "overlay, br_netfilter, nf_conntrack")
	})
	w.run("a sysctl forbids the loading of modules", func(*testing.T) {
		w.sh(0, loadable)
		w.sh(0, forbidModules)
		defer w.sh(0, "umount /proc/sys/kernel")
		report := w.check(w.target(0))[0]
		w.wantReport(report, v1alpha1.ReasonHostUnsupported, "overlay, br_netfilter, nf_conntrack", "kernel.modules_disabled")
	})
	w.run("vxlan is disabled, and the pool needs a tunnel", func(*testing.T) {
		w.sh(0, loadable)
		disable("vxlan", "/bin/false")
		c := newCluster(w)
		c.job.Template.CNI = v1alpha1.HostCNIVXLAN
		c.wantFailure(step.ExitUser, "module vxlan", "/etc/modprobe.d")
	})
}
