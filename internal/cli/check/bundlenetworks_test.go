package check

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"
)

const openShiftConfigPath = "/apis/config.openshift.io/v1"

// crcOn has a crc pool on OpenShift, whose Network is the given object.
func crcOn(network string) objects {
	return objects{poolsPath: crcPool(""), openShiftConfigPath: "resources: [{name: networks}]", networksPath: network}
}

func TestBundleNetworks(t *testing.T) {
	on := func(pods, services string, mtu int) objects {
		return crcOn(fmt.Sprintf("{spec: {clusterNetwork: [{cidr: 'fd01::/48'}, {cidr: %s}], serviceNetwork: [%s]}, "+
			"status: {clusterNetworkMTU: %d}}", pods, services, mtu))
	}
	const (
		pods, services = "10.128.0.0/14", "172.30.0.0/16"
		passes         = "pass +Bundle networks\n"
		finding        = "(note|warn|fail|unknown) +Bundle networks"
		notANote       = "(pass|warn|fail|unknown) +Bundle networks"
	)
	expectReports(t, map[string]reportCase{
		"OpenShift's defaults": {objects: on(pods, services, 1400), want: passes, absent: finding},
		"OpenShift Local": {objects: on("10.217.0.0/22", "10.217.4.0/23", 1400), absent: passes,
			want: "fail +Bundle networks: .* 10.217.0.0/22 lies inside a guest's pod network 10.217.0.0/22, .*" +
				"type crc needs another management cluster\nnote +Bundle networks: .*Service network 10.217.4.0/23"},
		"pods among the guest's Services": {objects: on("10.217.5.0/24", services, 1400),
			want: "fail +Bundle networks: .* 10.217.5.0/24 lies inside a guest's Service network 10.217.4.0/23"},
		"a wide pod network": {objects: on("10.128.0.0/9", services, 1400), absent: notANote,
			want: "note +Bundle networks: .* 10.128.0.0/9 overlaps .* 10.217.0.0/22.*\n.* 10.217.4.0/23"},
		"pods in the node's network": {objects: on("192.168.126.0/24", services, 1400), absent: notANote,
			want: "note +Bundle networks: .* overlaps a guest's node network 192.168.126.0/24"},
		"Services among the guest's pods": {objects: on(pods, "10.217.1.0/24", 1400), absent: notANote,
			want: "note +Bundle networks: .*Service network 10.217.1.0/24 overlaps a guest's pod network"},
		"IPsec": {objects: on(pods, services, 1354), absent: notANote,
			want: "note +Bundle networks: .*MTU of 1354 .* can stall"},
		"no MTU":             {objects: crcOn("spec: {}"), want: passes, absent: finding},
		"an invalid network": {objects: on("pods", services, 1400), want: passes, absent: finding},
		"no access":          {objects: crcOn(forbidden), want: "note +Bundle networks", absent: notANote},
		"no object":          {objects: crcOn(""), want: "CPU request", absent: "Bundle networks"},
		// An API server refuses a request before it looks for the resource.
		"plain Kubernetes": {objects: objects{poolsPath: crcPool(""), openShiftConfigPath: "", networksPath: forbidden},
			want: "CPU request", absent: "Bundle networks"},
	})
}

func TestOnlyANetworkWithoutAUsablePodAddressFails(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 1000 {
		address := netip.AddrFrom4([4]byte{10, 217, byte(random.IntN(12)), 0})
		network := netip.PrefixFrom(address, 18+random.IntN(7)).Masked()
		// The guest has the first six blocks of 256 addresses in 10.217.0.0/16.
		first := int(network.Addr().As4()[2])
		last := first + 1<<(24-network.Bits()) - 1
		want := Pass
		switch {
		case last < 6:
			want = Fail
		case first < 6:
			want = Note
		}
		got := Pass
		for _, overlap := range bundleOverlaps("pod", network.String()) {
			got = overlap.Status
		}
		if got != want {
			t.Fatalf("%s: got %s, want %s", network, got, want)
		}
	}
}
