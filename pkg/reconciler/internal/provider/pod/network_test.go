package pod

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	ingressRules = networkingv1.PolicyTypeIngress
	egressRules  = networkingv1.PolicyTypeEgress
)

var (
	// landmarks lie in and beside each range that a policy names. Two are the DNS Services of EKS.
	landmarks = []string{
		"9.255.255.255", "10.0.0.1", "10.20.0.5", "10.100.0.10", "11.0.0.0", "100.64.0.1", "100.128.0.0", "169.253.0.1",
		"169.254.20.10", "172.15.0.1", "172.20.0.10", "172.32.0.0", "192.168.1.1", "192.169.0.0", "203.0.113.1",
	}
	triedPorts = []int{22, 53, 80, 443, 3128, 5000, 5353, 6443, 8443, 9090}
)

// policyScene is an instance with a random template, and the pods and other addresses around it.
type policyScene struct {
	instance *v1alpha1.ClusterInstance
	// proxyPorts are those of the template's proxy and mirrors.
	proxyPorts []int
	// pods begins with two nodes of the instance.
	pods, outside []party
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func newPolicyScene(random *rand.Rand) policyScene {
	s := policyScene{instance: instance()}
	t := &s.instance.Spec.Template
	t.Pod.PublicEgress = pick(random, []v1alpha1.PublicEgress{"", v1alpha1.PublicEgressAllow, v1alpha1.PublicEgressDeny})
	if random.IntN(2) == 0 {
		t.AllowedSourceRanges = []string{"192.0.2.0/24"}
	}
	for n := range random.IntN(4) {
		port := pick(random, triedPorts)
		s.proxyPorts = append(s.proxyPorts, port)
		host := fmt.Sprintf("cache.example.org:%d", port)
		if n == 0 {
			t.Proxy = &v1alpha1.Proxy{HTTPSProxy: "http://" + host}
			continue
		}
		mirrors := []v1alpha1.ImageLocation{v1alpha1.ImageLocation(host)}
		t.ImageMirrors = append(t.ImageMirrors, v1alpha1.ImageMirror{Source: "docker.io", Mirrors: mirrors})
	}
	var ranges []string
	for range random.IntN(4) {
		bits := pick(random, []int{0, 1, 7, 8, 10, 12, 16, 24, 32})
		ranges = append(ranges, netip.PrefixFrom(netip.MustParseAddr(pick(random, landmarks)), bits).Masked().String())
	}
	t.Pod.AllowedEgressRanges = &ranges
	s.pods = podsIn(pick(random, []string{"10.20.0", "100.64.7", "172.20.0", "192.168.1", "198.19.200"}))
	for _, address := range landmarks {
		s.outside = append(s.outside, party{address: netip.MustParseAddr(address)})
	}
	return s
}

// podsIn returns a pod for each selector of the policies, with addresses that begin with three given bytes.
func podsIn(network string) []party {
	own := labels.Set{corev1.LabelMetadataName: instance().Namespace, guestcluster.GroupName + "/enabled": "true"}
	uid := string(instance().UID)
	step := labels.Set{guestcluster.InstanceUIDLabel: uid, pipeline.PipelineRunLabelKey: "a", pipeline.TaskRunLabelKey: "a"}
	pods := []party{
		{namespace: own, tags: labels.Set{guestcluster.InstanceUIDLabel: uid, guestcluster.NodeLabel: "0"}},
		{namespace: own, tags: labels.Set{guestcluster.InstanceUIDLabel: uid, guestcluster.NodeLabel: "1"}},
		{namespace: own, tags: labels.Set{guestcluster.InstanceUIDLabel: "another", guestcluster.NodeLabel: "0"}},
		{namespace: own, tags: step},
		{namespace: own, tags: labels.Set{"kubevirt.io": "virt-launcher", guestcluster.EndpointLabel: "another"}},
		{namespace: own, tags: labels.Set{"app": "containerized-data-importer"}},
		{namespace: labels.Set{corev1.LabelMetadataName: "registry"}},
		{namespace: labels.Set{corev1.LabelMetadataName: "other-pools"}, tags: labels.Set{guestcluster.NodeLabel: "0"}},
		{namespace: labels.Set{corev1.LabelMetadataName: "routers", "policy-group.network.openshift.io/ingress": ""}},
	}
	for n := range pods {
		pods[n].address = netip.MustParseAddr(fmt.Sprintf("%s.%d", network, 100+n))
	}
	return pods
}

// connections calls try with each other end and each service.
func (s policyScene) connections(try func(other party, to service)) {
	for _, other := range slices.Concat(s.pods, s.outside) {
		for _, port := range triedPorts {
			try(other, service{corev1.ProtocolTCP, port})
			try(other, service{corev1.ProtocolUDP, port})
		}
	}
}

// promises says whether docs/reference/pod-nodes.md lets a node open a connection.
func (s policyScene) promises(other party, to service) bool {
	template := s.instance.Spec.Template.Pod
	private := inRanges(other.address, "10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16")
	local := inRanges(other.address, "169.254.0.0/16")
	isPod := other.namespace != nil
	isPeer := other.tags.Has(guestcluster.NodeLabel) && other.tags[guestcluster.InstanceUIDLabel] == string(s.instance.UID)
	isDNS := to.port == 53 || to.port == 5353
	isProxy := to.protocol == corev1.ProtocolTCP && slices.Contains(s.proxyPorts, to.port)
	isOtherAPI := other.tags.Has(guestcluster.NodeLabel) && to == service{corev1.ProtocolTCP, 6443} &&
		other.namespace[corev1.LabelMetadataName] == s.instance.Namespace
	switch {
	case isPeer || isOtherAPI || inRanges(other.address, *template.AllowedEgressRanges...):
		return true
	case local:
		return isDNS
	case private || !other.address.IsValid():
		return isDNS || isProxy
	case template.PublicEgress == v1alpha1.PublicEgressDeny:
		return isPod && (isDNS || isProxy)
	}
	return true
}

func TestNodesReachExactlyWhatTheManualLists(t *testing.T) {
	for seed := range uint64(200) {
		s := newPolicyScene(rand.New(rand.NewPCG(seed, 0)))
		rules := rulesOf([]*networkingv1.NetworkPolicy{isolation(s.instance)}, s.pods[0], egressRules)
		// Under Cilium no ipBlock matches a pod, as if the pod had no address.
		for _, pod := range slices.Clone(s.pods) {
			s.pods = append(s.pods, party{namespace: pod.namespace, tags: pod.tags})
		}
		s.connections(func(other party, to service) {
			got := specificationAdmits(rules, other, to)
			if got != s.promises(other, to) {
				t.Fatalf("seed %d: %v of %v is admitted: %t", seed, to, other, got)
			}
		})
	}
}

// No closed range is narrower than /16, so one address of each such network stands for all.
func TestEveryPublicAddressIsOpenAndNoOther(t *testing.T) {
	var open []netip.Prefix
	for _, cidr := range publicRanges {
		open = append(open, netip.MustParsePrefix(cidr))
	}
	for n := range 1 << 16 {
		address := netip.AddrFrom4([4]byte{byte(n >> 8), byte(n), 255, 255})
		got := slices.ContainsFunc(open, func(p netip.Prefix) bool { return p.Contains(address) })
		closed := inRanges(address, "10.0.0.0/8", "100.64.0.0/10", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16")
		if got == closed {
			t.Fatalf("%s is open: %t", address, got)
		}
	}
}

// examplePolicies returns all NetworkPolicies of the examples.
func examplePolicies(t *testing.T) []*networkingv1.NetworkPolicy {
	t.Helper()
	files, err := filepath.Glob("../../../../../examples/*/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var policies []*networkingv1.NetworkPolicy
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			if !strings.Contains(document, "\nkind: NetworkPolicy\n") {
				continue
			}
			policy := &networkingv1.NetworkPolicy{}
			err := yaml.UnmarshalStrict([]byte(document), policy)
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			policies = append(policies, policy)
		}
	}
	if len(policies) == 0 {
		t.Fatal("the examples have no NetworkPolicy")
	}
	return policies
}

// The policy of a crc VM has only ingress rules, which are those of a node.
func TestAmazonsAgentAdmitsWhatTheSpecificationDoes(t *testing.T) {
	examples := examplePolicies(t)
	for _, version := range []agentVersion{oldAgent, newAgent} {
		t.Run(string(version), func(t *testing.T) {
			for seed := range uint64(120) {
				s := newPolicyScene(rand.New(rand.NewPCG(seed, 1)))
				policies := []*networkingv1.NetworkPolicy{isolation(s.instance)}
				example := examples[int(seed)%len(examples)]
				// A policy that selects all pods is for one of Guestcluster's own namespaces, where no node runs.
				if example.Spec.PodSelector.Size() == 0 {
					s.compareEngines(t, version, seed, example)
				} else {
					policies = append(policies, example)
				}
				s.compareEngines(t, version, seed, policies...)
			}
		})
	}
}

func (s policyScene) compareEngines(t *testing.T, version agentVersion, seed uint64, policies ...*networkingv1.NetworkPolicy) {
	for _, pod := range s.pods[1:] {
		for _, direction := range []networkingv1.PolicyType{ingressRules, egressRules} {
			rules := rulesOf(policies, pod, direction)
			table := newAgentTable(version, rules, s.pods)
			s.connections(func(other party, to service) {
				got, want := table.admits(other.address, to), specificationAdmits(rules, other, to)
				if got != want {
					t.Fatalf("seed %d, policy %s, %s of the pod %v: the agent admits %v of %s: %t, the specification: %t",
						seed, policies[len(policies)-1].Name, direction, pod.tags, to, other.address, got, want)
				}
			})
		}
	}
}
