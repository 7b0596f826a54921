package run

import (
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/cli/kind"
	"opdev.io/guestcluster/internal/cli/kindconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestRefusalSuggestsAPoolOnlyIfOneCanHelp(t *testing.T) {
	taken := kindconfig.Difference{Name: kindconfig.Ports, Detail: "address already in use"}
	socket := kindconfig.Difference{Name: kindconfig.Mounts, Detail: "a socket"}
	file := kindconfig.Difference{Name: kindconfig.Mounts, Detail: "a file is missing"}
	request := kind.Request{Config: &kindconfig.Config{Unsupported: kindconfig.Differences{socket}}, Remedy: "print a pool"}
	for _, c := range []struct {
		refused kindconfig.Differences
		want    bool
	}{
		{kindconfig.Differences{taken, socket}, false},
		{kindconfig.Differences{taken, socket, file}, true},
	} {
		text := refusal(request, "a/b", c.refused).Error()
		if strings.Contains(text, "\nprint a pool\n") != c.want || !strings.HasSuffix(text, "\nTo use this cluster anyway, add to run: --kind-accept mounts,ports") {
			t.Errorf("%v: got\n%s", c.refused, text)
		}
	}
}

func TestAPortThatNeedsRootCanAlsoBeInUse(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := netip.MustParseAddrPort(server.Addr().String())
	if !isInUse(address, os.ErrPermission) {
		t.Error("a port with a server counts as free")
	}
	_ = server.Close()
	if isInUse(address, os.ErrPermission) {
		t.Error("a port without a server counts as in use")
	}
}

func TestAPortThatTheConfigurationRepeatsIsOnlyADifference(t *testing.T) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := netip.MustParseAddrPort(free.Addr().String())
	_ = free.Close()
	ports := []kindconfig.Port{{Node: "worker", Listen: address}, {Node: "worker2", Listen: address}}
	setup := kindSetup{request: kind.Request{Config: &kindconfig.Config{Ports: ports}}}
	defer setup.closeListeners()
	var differences kindconfig.Differences
	if err := setup.listen(&differences); err != nil || len(differences) != 1 {
		t.Errorf("got the differences %v and the error %v, want one difference", differences, err)
	}
}

func TestOnlyAnOpenPodClusterIsReachedAtItsNode(t *testing.T) {
	for name, tt := range map[string]struct {
		topology    v1alpha1.ClusterType
		routersOnly bool
		want        string
	}{
		"type pod":                   {v1alpha1.TypePod, false, "https://192.0.2.7:6443"},
		"a Route with source ranges": {v1alpha1.TypePod, true, ""},
		"type host":                  {v1alpha1.TypeHost, false, ""},
	} {
		setup := kindSetup{tenancy: &tenancy{lease: &v1alpha1.ClusterLease{}}}
		setup.tenancy.lease.Status.Topology = string(tt.topology)
		setup.tenancy.lease.Status.InstanceRef = &v1alpha1.ObjectReference{}
		setup.tenancy.access.RoutersOnly = tt.routersOnly
		setup.cluster.Nodes = map[string]corev1.Node{firstControlPlane: {Status: corev1.NodeStatus{
			Addresses: []corev1.NodeAddress{
				{Type: corev1.NodeHostName, Address: "control-plane"}, {Type: corev1.NodeInternalIP, Address: "192.0.2.7"},
			},
		}}}
		if got := setup.nodeServer(); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
