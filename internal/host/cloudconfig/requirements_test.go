package cloudconfig

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

func TestHostRequirements(t *testing.T) {
	type wanted = infrav1.HostRequirements
	defaults := []string{"imagefs.available<15%", "nodefs.available<10%", "imagefs.inodesFree<5%", "nodefs.inodesFree<5%"}
	api, kubelet := []string{"6443/tcp"}, []string{"10250/tcp"}
	const first, worker = "{kind: ClusterConfiguration}\n---\nkind: InitConfiguration\n", "kind: JoinConfiguration\n"
	for name, c := range map[string]struct {
		kubeadm, commands string
		want              *wanted
	}{
		"first control plane": {first, "sysctl net.bridge.bridge-nf-call-iptables=1", &wanted{CPUs: 2, MemoryMiB: 1700, EvictionHard: defaults, Ports: api, Resolver: true}},
		"next control plane":  {worker + "controlPlane: {}", "", &wanted{CPUs: 2, MemoryMiB: 1700, Ports: api}},
		"worker":              {worker, "", &wanted{Ports: kubelet}},
		"ignored, other port": {worker + "controlPlane: {localAPIEndpoint: {bindPort: 443}}\nnodeRegistration: {ignorePreflightErrors: [Mem]}", "", &wanted{CPUs: 2}},
		"flags of v1beta3": {worker + "nodeRegistration: {kubeletExtraArgs: {eviction-hard: 'nodefs.available<0%,imagefs.available<2Gi'}}", "",
			&wanted{EvictionHard: []string{"imagefs.available<2Gi"}, Ports: kubelet}},
		"flags of v1beta4": {first + "nodeRegistration: {kubeletExtraArgs: [{name: eviction-hard, value: nodefs.available<3%}, {name: resolv-conf, value: /a}]}", "",
			&wanted{CPUs: 2, MemoryMiB: 1700, EvictionHard: []string{"nodefs.available<3%"}, Ports: api}},
		"own kubelet configuration": {first + "---\n{kind: KubeletConfiguration, evictionHard: {nodefs.available: 1%}}", "", &wanted{CPUs: 2, MemoryMiB: 1700, Ports: api, Resolver: true}},
		"commands prepare the host": {first, "ufw disable; mount /dev/vdb /var/lib/containerd; rm /etc/resolv.conf; kubeadm init --ignore-preflight-errors=all", &wanted{}},
		"not readable":              {"kind: [", "", nil},
	} {
		config := Config{RunScript: c.commands, Files: []File{{Path: kubeadmFiles[0], Content: c.kubeadm}}}
		if diff := cmp.Diff(c.want, config.HostRequirements()); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestHostRequirementsOfTheKubeadmProvider(t *testing.T) {
	for file, cpus := range map[string]int32{"init.txt": 2, "join-control-plane.txt": 2, "worker.txt": 0} {
		data, err := os.ReadFile("testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		config, err := Parse(data)
		if err != nil {
			t.Fatal(err)
		}
		if got := config.HostRequirements(); got == nil || got.CPUs != cpus {
			t.Errorf("%s: %+v", file, got)
		}
	}
}

// The API server would refuse the SSHMachine's status with longer values.
func FuzzHostRequirementsFitTheCRD(f *testing.F) {
	f.Add("kind: JoinConfiguration\nnodeRegistration: {kubeletExtraArgs: {eviction-hard: 'nodefs.available<1%,nodefs.available<2%'}}")
	f.Fuzz(func(t *testing.T, kubeadm string) {
		got := (&Config{Files: []File{{Path: kubeadmFiles[0], Content: kubeadm}}}).HostRequirements()
		for n := 0; got != nil && n < len(got.EvictionHard); n++ {
			if n >= 4 || len(got.EvictionHard[n]) > 64 {
				t.Errorf("%q", got.EvictionHard)
			}
		}
	})
}
