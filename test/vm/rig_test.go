//go:build e2e

package vm_test

import (
	"context"
	"path/filepath"
	"testing"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	cacheInVM = "/root/.cache/guestcluster-rig/"
	// rigInVM runs in root's home, which has the sources from which the rig derives the names of its builds.
	rigInVM = cacheInVM + "rig "
	// rigTraces shows what the rig must leave as it is.
	rigTraces = `ls -d /sys/fs/cgroup/*/ | grep -v '\.mount/'; ip -brief link; findmnt --raw --noheadings -o TARGET | grep -v ^/run/
		sysctl vm.overcommit_memory kernel.panic net.ipv4.ip_forward; cat /sys/kernel/security/apparmor/profiles
		grep -h 1 /proc/sys/net/bridge/bridge-nf-call-* 2>/dev/null; true`
)

// rigFiles are the rig's program and all that it would otherwise install or compile.
func rigFiles(t *testing.T, rig *rigtest.Rig, lab *hosts.Lab) map[string]string {
	builder, err := builds.New()
	noError(t, err)
	base, err := filepath.EvalSymlinks(lab.BaseDir())
	noError(t, err)
	files := map[string]string{cacheInVM + "rig": rig.Program(), cacheInVM + "hosts/" + filepath.Base(base): base, "/usr/lib/cni": "/usr/lib/cni"}
	for _, program := range builds.Node {
		dir, err := builder.Ensure(t.Context(), program)
		noError(t, err)
		files[cacheInVM+"bin/"+filepath.Base(dir)] = dir
		files["/root/test/rig/"+program.Module] = filepath.Join(rig.Root, "test/rig", program.Module)
	}
	return files
}

func testRig(t *testing.T, vm hosts.Host) {
	before := sh(t, vm, rigTraces)
	stage(t, "start the rig", func() { sh(t, vm, rigInVM+"node") })
	stage(t, "run a pod", func() {
		const limits = "/sys/fs/cgroup/guestcluster-rig/kubepods/pod*/*/"
		await(t, "the pod's container", func(ctx context.Context) (string, error) {
			return vm.Run(ctx, `for dir in `+limits+`; do grep -qx 67108864 $dir/memory.max && grep -q . $dir/cgroup.procs && exit; done
				tail -n 5 /var/lib/guestcluster-rig/log/{init,kubelet,containerd}.log; false`)
		})
		expect(t, vm, "the container's processor limit", "grep -hv ^max "+limits+"cpu.max", "50000 100000")
	})
	expect(t, vm, "containerd's directory for temporary files", `pid=$(pgrep -x containerd)
		test -d "/proc/$pid/root/$(sed -zn s/^XDG_RUNTIME_DIR=//p /proc/$pid/environ | tr -d '\0')" && echo exists`, "exists")
	expect(t, vm, "iptables for bridged pods, which Services need", rigInVM+"exec -- sysctl -n net.bridge.bridge-nf-call-iptables", "1")

	stage(t, "boot a test host", func() { sh(t, vm, rigInVM+"hosts up 10 || "+rigInVM+"hosts up 10") }) // one timeout may be too short under emulation
	// A kubelet needs these controllers, and the check of a host needs the two directories.
	expect(t, vm, "the test host", rigInVM+`hosts exec 10 -- bash -c '
		systemctl is-system-running; cat /proc/1/cgroup; ls -d /proc/sys/net/{bridge,netfilter}
		systemd-run --quiet --pipe --property=Delegate=yes --unit=delegated cat /sys/fs/cgroup/system.slice/delegated.service/cgroup.controllers |
			grep -owE "cpuset|cpu|memory|pids" | xargs'`,
		"running\n0::/init.scope\n/proc/sys/net/bridge\n/proc/sys/net/netfilter\ncpuset cpu memory pids")

	sh(t, vm, rigInVM+"down")
	expect(t, vm, "the machine after the rig", rigTraces, before)
}
