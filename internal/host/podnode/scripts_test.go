//go:build e2e

package podnode

import (
	"os/exec"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// inside runs a script in namespaces of its own. In a user namespace, a guard that fails cannot change the machine.
func inside(t *testing.T, script string, args ...string) string {
	t.Helper()
	out, err := exec.Command("unshare", append([]string{"--user", "--map-root-user", "--mount", "--net", "--pid", "--kill-child", "--mount-proc",
		"bash", "-euo", "pipefail", "-c", InotifyScript + confineScript + script, "test"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// The check briefly takes the instances that it counts, so it must not run before each tail has opened its own.
func TestInotifyInstancesOfOtherProcessesCount(t *testing.T) {
	got := inside(t, `echo 10 >/proc/sys/user/max_inotify_instances
		mount -t tmpfs tmpfs /tmp; echo line >/tmp/file
		check_inotify 10
		for _ in 1 2 3; do
			tail -f /tmp/file >/dev/null &
			until grep -qs ^inotify /proc/$!/fdinfo/*; do ((SECONDS < 120)); sleep 0.1; done
		done
		check_inotify 7
		! check_inotify 8`)
	if !strings.Contains(got, "7 are free and 8 are needed; raise the sysctl fs.inotify.max_user_instances") {
		t.Errorf("got %q", got)
	}
}

func TestCgroupV2NeedsMoreInotifyInstances(t *testing.T) {
	if got := inside(t, `mount -t tmpfs tmpfs /sys/fs/cgroup; inotify_need 48; touch /sys/fs/cgroup/cgroup.controllers; inotify_need 48`); got != "24\n48" {
		t.Errorf("got %q", got)
	}
}

func TestAUserNamespaceIsNamed(t *testing.T) {
	if got := inside(t, "! check_root"); !strings.Contains(got, "rootless kind") {
		t.Errorf("got %q", got)
	}
}

func TestOnlySysctlsOfTheNetworkStayWritable(t *testing.T) {
	got := inside(t, `mount -t tmpfs tmpfs /run
		guard_sysctls
		echo 1 >/proc/sys/net/ipv4/ip_forward
		echo 17 >/proc/sys/kernel/keys/root_maxkeys
		cat /proc/sys/kernel/keys/root_maxkeys
		(echo 5 >/proc/sys/user/max_inotify_instances) 2>&1 | grep -o 'Read-only file system' || true`)
	if want := "17\nRead-only file system"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDevicesOfTheMachineAreRemoved(t *testing.T) {
	// 0:0 is the only device that a user namespace may create.
	got := inside(t, `mount -t tmpfs tmpfs /dev; cd /dev; mkdir net dri; touch termination-log
		for name in null console tty tty1 kmsg mem watchdog net/tun dri/card0; do mknod "$name" c 0 0; done
		guard_devices
		find . ! -type d -printf '%P:%y\n' | sort | paste -sd ' '`)
	if want := "console:c kmsg:l net/tun:c null:c termination-log:f tty:c"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhatIsBeyondTheLimitsIsReserved(t *testing.T) {
	got := inside(t, `mount -t tmpfs tmpfs /proc
		printf 'MemTotal: 6442450944 kB\nMemFree: 5 kB\nHugetlb: 944 kB\n' >/proc/meminfo
		printf 'processor : %s\nmodel name : a processor\n' {0..7} >/proc/cpuinfo
		reservation 450000 2; reservation 9000000000 16`)
	if want := "--system-reserved=memory=6442000000Ki,cpu=6\n--system-reserved=memory=0Ki,cpu=0"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnotherImageIsNamed(t *testing.T) {
	command := Spec(newJob(v1alpha1.PodTemplate{}), 0).Containers[0].Command
	command[2] = strings.ReplaceAll(command[2], "$$", "$")
	got := inside(t, `mount -t tmpfs tmpfs /dev; mount -t tmpfs tmpfs /usr/local; "$@" || echo "$? $(</dev/termination-log)"`, command...)
	if want := "78 it has no /usr/local/bin/entrypoint"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
