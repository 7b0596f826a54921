package kubeadm

import (
	"flag"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var update = flag.Bool("update", false, "rewrite the golden files")

type template = v1alpha1.HostTemplate

const patches = `kind: ClusterConfiguration
apiServer: {certSANs: [extra.example.com]}
controllerManager: {extraArgs: [{name: leader-elect, value: "true"}]}
networking: {dnsDomain: ci.test}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
maxPods: 10
resolvConf: null
---
{"kind": "KubeletConfiguration", "maxPods": 200}
---
kind: JoinConfiguration
nodeRegistration: {kubeletExtraArgs: [{name: node-labels, value: tier=ci}]}
`

var first = Node{"lab-1", netip.MustParsePrefix("192.0.2.10/24")}

func render(t *testing.T, c *Cluster, in Init) string {
	t.Helper()
	in.Node, in.APIHost = first, "api.example.com"
	initConfig, err := c.InitConfig(in)
	if err != nil {
		t.Fatal(err)
	}
	joinConfig, err := c.JoinConfig("lab-2")
	if err != nil {
		t.Fatal(err)
	}
	return string(initConfig) + "---\n" + string(joinConfig)
}

func TestRenderedConfiguration(t *testing.T) {
	for file, tt := range map[string]struct {
		template template
		init     Init
	}{
		"testdata/default.yaml": {template{KubernetesVersion: "1.36.3"}, Init{Schedulable: true}},
		"testdata/patched.yaml": {template{
			KubernetesVersion: "v1.33.0", CNI: v1alpha1.HostCNINone, PodCIDR: "172.20.3.1/16", ControlPlaneEndpoint: "lb.example.com",
			KubeadmPatches: "\ufeff" + strings.ReplaceAll(patches, "\n", "\r\n"),
		}, Init{ImageRepository: "registry.example.com/k8s"}},
	} {
		c, err := New(&tt.template)
		if err != nil {
			t.Fatal(err)
		}
		got := render(t, c, tt.init)
		if *update {
			if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(file)
		if diff := cmp.Diff(string(want), got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", file, err, diff)
		}
	}
}

func TestFirstCallWaitsAsLongAsTheHealthCheck(t *testing.T) {
	for patch, want := range map[string]string{
		"kind: ClusterConfiguration\napiServer: {timeoutForControlPlane: 10m}":                               "10m0s",
		"kind: InitConfiguration\ntimeouts: {controlPlaneComponentHealthCheck: 1m}":                          "4m0s",
		"kind: InitConfiguration\ntimeouts: {controlPlaneComponentHealthCheck: 10m, kubernetesAPICall: 30s}": "30s",
	} {
		c, err := New(&template{KubeadmPatches: patch})
		if err != nil {
			t.Fatal(err)
		}
		if got := render(t, c, Init{}); !strings.Contains(got, "kubernetesAPICall: "+want+"\n") {
			t.Errorf("%s: want kubernetesAPICall %s in\n%s", patch, want, got)
		}
	}
}

func TestValidateNamesTheCause(t *testing.T) {
	for want, in := range map[string]template{
		"v1.32.9 is not supported":      {KubernetesVersion: "1.32.9"},
		"v4.40.0 is not supported":      {KubernetesVersion: "4.40.0"},
		"overlaps serviceCIDR":          {PodCIDR: "10.100.0.0/16"},
		"not an IPv4":                   {PodCIDR: "fd00::/48"},
		"use /12 to /28":                {ServiceCIDR: "172.0.0.0/8"},
		"room for 1 of 2":               {PodCIDR: "10.1.0.0/24", Workers: &v1alpha1.HostGroup{}},
		"room for 4 of 5":               {PodCIDR: "10.1.0.0/22", Workers: &v1alpha1.HostGroup{Replicas: new(int32(4))}},
		"invalid port":                  {ControlPlaneEndpoint: "lb:70000"},
		`document 5: kind ""`:           {KubeadmPatches: patches + "---\nmaxPods: 3"},
		"write the patch for":           {KubeadmPatches: "kind: InitConfiguration\napiVersion: kubeadm.k8s.io/v1"},
		`no field "apiserver"`:          {KubeadmPatches: "kind: ClusterConfiguration\napiserver: {}"},
		"apiServer.extraArgs":           {KubeadmPatches: "kind: ClusterConfiguration\napiServer: {extraArgs: v=2}"},
		"etcd.local.dataDir of Cluster": {KubeadmPatches: "kind: ClusterConfiguration\netcd: {local: {dataDir: /home}}"},
		"not a DNS name":                {KubeadmPatches: "kind: ClusterConfiguration\nnetworking: {dnsDomain: a b}"},
	} {
		if err := Validate(&in); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCheckLayout(t *testing.T) {
	for _, tt := range []struct {
		cni          v1alpha1.HostCNI
		second, want string
	}{
		{"", "192.0.2.11/24", "<nil>"},
		{"", "198.51.100.1/24", "<nil>"},
		{"None", "198.51.100.1/24", "<nil>"},
		{"None", "192.0.2.10/24", "same address"},
		{"None", "10.244.7.1/24", "lab-2 (10.244.7.1/24) overlaps podCIDR"},
		{"None", "10.100.0.1/24", "overlaps serviceCIDR"},
	} {
		c, err := New(&template{CNI: tt.cni})
		if err == nil {
			err = c.CheckLayout([]Node{first, {"lab-2", netip.MustParsePrefix(tt.second)}})
		}
		if !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}

func TestNodeCIDRsPartitionThePodNetwork(t *testing.T) {
	c, seen := Cluster{PodCIDR: netip.MustParsePrefix("10.200.0.0/14")}, map[netip.Prefix]bool{}
	for i := 0; c.checkSize(i+1) == nil; i++ {
		subnet := c.NodeCIDR(i)
		if seen[subnet] || subnet != subnet.Masked() || !c.PodCIDR.Contains(subnet.Addr()) {
			t.Fatalf("node %d gets %s", i, subnet)
		}
		seen[subnet] = true
	}
	if len(seen) != 1024 {
		t.Errorf("%d subnets, want 1024", len(seen))
	}
}

func FuzzPatchesKeepRequiredValues(f *testing.F) {
	f.Add(patches)
	f.Add("kind: ClusterConfiguration\nnetworking: null\napiServer: null\n---\nkind: InitConfiguration\nnodeRegistration: null")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := New(&template{KubeadmPatches: text})
		if err != nil {
			return
		}
		got := render(t, c, Init{})
		for _, want := range []string{"- api.example.com", "name: lab-1", "name: lab-2", "podSubnet: 10.244.0.0/16"} {
			if !strings.Contains(got, want) {
				t.Errorf("%q is missing from\n%s", want, got)
			}
		}
	})
}
