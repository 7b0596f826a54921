package kubeadm

import (
	"fmt"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var severalAPIServers = []template{
	{ControlPlane: &v1alpha1.HostGroup{Replicas: new(int32(3))}},
	{Bootstrap: &v1alpha1.HostBootstrap{Mode: v1alpha1.HostBootstrapTemporary}},
}

func TestSeveralAPIServersElectLeaders(t *testing.T) {
	for _, in := range severalAPIServers {
		c, err := New(&in)
		if err != nil {
			t.Fatal(err)
		}
		got := render(t, c, Init{Schedulable: true, Temporary: in.Pivots()})
		if strings.Contains(got, "leader-elect") || strings.Contains(got, "guestcluster.opdev.io/bootstrap") != in.Pivots() {
			t.Error(got)
		}
		for _, schedulable := range []bool{true, false} {
			join, err := c.ControlPlaneJoinConfig(first, schedulable)
			if got := string(join); !strings.Contains(got, "advertiseAddress: 192.0.2.10") || strings.Contains(got, "taints: []") != schedulable {
				t.Error(got, err)
			}
		}
	}
}

func TestSeveralAPIServersRestrictTheTemplate(t *testing.T) {
	for want, change := range map[string]template{
		"leader-elect=false cannot": {KubeadmPatches: "kind: ClusterConfiguration\nscheduler: {extraArgs: [{name: leader-elect, value: 'false'}]}"},
		"etcd.external cannot":      {KubeadmPatches: "kind: ClusterConfiguration\netcd: {external: {}}"},
		"room for 1 of":             {PodCIDR: "10.1.0.0/24"},
	} {
		if err := Validate(&change); err != nil {
			t.Errorf("with one control plane: %v", err)
		}
		for _, in := range severalAPIServers {
			in.KubeadmPatches, in.PodCIDR = change.KubeadmPatches, change.PodCIDR
			if err := Validate(&in); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

func TestDrainOnShutdownYieldsToTheTemplate(t *testing.T) {
	pod, err := DrainOnShutdown([]byte("spec: {containers: [{command: [kube-apiserver, --shutdown-delay-duration=70s]}]}"))
	if _, after, _ := strings.Cut(string(pod), "--shutdown-delay-duration=20s"); !strings.Contains(after, "=70s") {
		t.Errorf("%s: %v", pod, err)
	}
	if _, err := DrainOnShutdown(nil); err == nil {
		t.Error("an empty manifest was accepted")
	}
}
