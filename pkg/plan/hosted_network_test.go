package plan

import (
	"math/rand/v2"
	"net/netip"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The rules are those of HyperShift's validateNetworks, and of a /23 for each node.
func TestHyperShiftAcceptsTheNetworksThatWeAccept(t *testing.T) {
	random := rand.New(rand.NewPCG(6, 2))
	address := func() netip.Addr {
		return netip.AddrFrom4([4]byte{[]byte{10, 172}[random.IntN(2)], byte(random.IntN(32)), byte(random.IntN(4)), 1})
	}
	accepted := 0
	for range 5000 {
		pods, services := netip.PrefixFrom(address(), 6+random.IntN(22)).Masked(), netip.PrefixFrom(address(), 6+random.IntN(22)).Masked()
		node, onNodes := address(), netip.MustParseAddr("172.20.0.1")
		template := &v1alpha1.ClusterTemplate{NodePoolReplicas: 1 + random.Int32N(9), HCP: &v1alpha1.HCPTemplate{
			PodCIDR: pods.String(), ServiceCIDR: services.String(), APIPublishing: v1alpha1.PublishNodePort, NodePortAddress: node.String(),
		}}
		if TemplateProblem(v1alpha1.TypeHCP, template) != "" {
			continue
		}
		accepted++
		hidden := pods.Contains(onNodes) || services.Contains(onNodes) || services.Contains(node)
		if hidden || pods.Overlaps(services) || 1<<(32-pods.Bits()) < 512*int(template.NodePoolReplicas) {
			t.Fatalf("accepted %+v for %d nodes", template.HCP, template.NodePoolReplicas)
		}
	}
	if accepted < 500 {
		t.Errorf("only %d templates were accepted", accepted)
	}
}
