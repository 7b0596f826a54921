//go:build e2e

package vm_test

import (
	"context"
	_ "embed"
	"fmt"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

var (
	//go:embed testdata/owner.sh
	ownerScript string
	//go:embed testdata/state.sh
	stateScript string
	//go:embed testdata/pod.yaml
	podManifest string
)

// lease has an ordinary test host as the control plane, and the VM as the worker.
type lease struct {
	*rigtest.HostPool
	controlPlane, vm hosts.Host
	cluster          *rigtest.HostCluster
}

func testLease(t *testing.T, pool *rigtest.HostPool) {
	ctx, l := t.Context(), &lease{HostPool: pool, controlPlane: pool.Machines[0], vm: pool.Machines[1]}
	sh(t, l.vm, ownerScript)
	expect(t, l.vm, "the VM before the lease", "stat -fc %T /sys/fs/cgroup; firewall-cmd --state; swapon --show=PRIO --noheadings | sort -n | xargs",
		"cgroup2fs\nrunning\n-2 5 100")
	before := sh(t, l.vm, stateScript)

	stage(t, "lease", func() { l.acquire(t) })
	stage(t, "run a pod", func() {
		_, err := l.kubectl(ctx, podManifest, "create --filename=-")
		noError(t, err)
		l.checkNode(t)
	})
	stage(t, "power cut", func() {
		noError(t, l.vm.Cut(ctx))
		noError(t, l.vm.Up(ctx))
		l.checkNode(t) // also shows that the images are whole
	})
	expect(t, l.vm, "the service that turns swap on at a boot", "systemctl is-active zramswap", "active")
	expect(t, l.vm, "failed starts before the network was up", "systemctl show --value --property=NRestarts "+podnetwork.Service, "0")
	l.checkRoutesReturn(t)
	expect(t, l.vm, "swap devices after starts of a kubelet that tolerates swap by a field, by a flag, and not", `cd /var/lib/kubelet
		restart() { systemctl restart kubelet; swapon --show --noheadings | wc -l; }
		swapon /dev/vda
		echo 'failSwapOn: false' >>config.yaml; restart; sed -i '$d' config.yaml
		echo 'KUBELET_KUBEADM_ARGS=--fail-swap-on=false' >>kubeadm-flags.env; restart; sed -i '$d' kubeadm-flags.env
		restart`, "1\n1\n0")

	stage(t, "reset", func() {
		noError(t, l.Release(ctx, l.cluster.Lease))
		if err := l.WaitClean(ctx); err != nil {
			t.Error(err)
		}
	})
	expect(t, l.vm, "the VM after the reset", stateScript, before)
}

func (l *lease) acquire(t *testing.T) {
	ctx := t.Context()
	l.Inventory.Spec.Reset = nil // a reboot would hide what the reset leaves
	// With settings for registries, only the kubelet pulls. The installation's own attempt would reach its time limit.
	l.Inventory.Spec.ContainerdConfig += "[plugins.'io.containerd.cri.v1.images'.registry]\nconfig_path = '/etc/containerd/certs.d'\n"
	l.Pool.Spec.MinSize = 0
	template := l.Pool.Spec.Template.Host
	template.PodCIDR, template.ServiceCIDR = hosts.PodCIDR, hosts.ServiceCIDR
	// The example has a tunnel, but systemd-networkd deletes routes only on the interfaces that it manages.
	template.CNI = v1alpha1.HostCNIBridge
	noError(t, l.controlPlane.Up(ctx))
	noError(t, l.CreateInventory(ctx))
	_, err := l.WaitHosts(ctx, v1alpha1.HostAvailable)
	noError(t, err)
	noError(t, l.CreatePool(ctx))
	l.cluster, err = l.Acquire(ctx, "vm")
	noError(t, err)
}

func (l *lease) kubectl(ctx context.Context, stdin, words string, more ...string) (string, error) {
	return l.Kubectl(ctx, l.cluster.Kubeconfig, stdin, append(strings.Fields(words), more...)...)
}

// checkNode waits until the pod serves the other node and reaches the cluster's DNS.
func (l *lease) checkNode(t *testing.T) {
	t.Helper()
	await(t, "the pod's Service from the other node", func(ctx context.Context) (string, error) {
		return l.controlPlane.Run(ctx, "curl --silent --show-error --fail --max-time 10 http://10.97.0.80:8080")
	})
	await(t, "DNS, the memory limit and the AppArmor profile in the pod", func(ctx context.Context) (string, error) {
		return l.kubectl(ctx, "", "exec web -- sh -exc", `nslookup -type=a web.default.svc.cluster.local
			grep -x 67108864 /sys/fs/cgroup/memory.max; grep '^cri-containerd.*enforce' /proc/1/attr/current`)
	})
	expect(t, l.vm, "swap and modules of the node", `swapon --show; grep -oE '^(overlay|br_netfilter)\b' /proc/modules | sort`, "br_netfilter\noverlay")
}

// checkRoutesReturn restarts systemd-networkd, which deletes the routes of others. The periodic repair, every
// 30 seconds, cannot be in time for three restarts in a row.
func (l *lease) checkRoutesReturn(t *testing.T) {
	expect(t, l.vm, "pod routes after restarts of systemd-networkd", fmt.Sprintf(`
		exec 3< <(timeout 10m ip -4 monitor route); monitor=$!
		for round in 1 2 3; do
			systemctl restart systemd-networkd
			while read -r -u 3 -t 60 event && [[ $event != *" proto %[1]d"* ]]; do :; done; echo "${event%%%% *}"
			while read -r -u 3 -t 8 event && [[ $event != *" proto %[1]d"* ]]; do :; done; echo "${event%%%% *}"
		done | xargs; kill $monitor`, podnetwork.RouteProtocol),
		strings.TrimSpace(strings.Repeat("Deleted 10.245.0.0/24 ", 3)))
}
