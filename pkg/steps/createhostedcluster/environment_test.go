package createhostedcluster

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	configv1 "github.com/openshift/api/config/v1"
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt/hosted/hostedtest"
)

// mount writes those keys of an identity Secret that the shipped Task mounts.
func mount(t *testing.T, data map[string][]byte) string {
	var task struct{ Spec corev1.PodSpec }
	text, err := os.ReadFile("../../../tasks/create-hosted-cluster.yaml")
	if err == nil {
		err = yaml.Unmarshal(text, &task)
	}
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, item := range task.Spec.Volumes[0].Secret.Items {
		if value, ok := data[item.Key]; ok {
			if err := os.WriteFile(filepath.Join(dir, item.Path), value, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	return dir
}

func networks(pods, services string) map[string][]byte {
	return map[string][]byte{hostedcluster.PodNetworksKey: []byte(pods), hostedcluster.ServiceNetworksKey: []byte(services)}
}

func TestProxyAndTrustedCA(t *testing.T) {
	const plain, secure = "http://proxy.test:3128", "http://proxy.test:3129"
	for name, tc := range map[string]struct {
		config egress.Config
		want   *configv1.ProxySpec
	}{
		"neither": {},
		"a CA":    {egress.Config{TrustedCA: []byte("PEM")}, &configv1.ProxySpec{TrustedCA: configv1.ConfigMapNameReference{Name: hostedtest.Name + "-trusted-ca"}}},
		"a proxy": {egress.Config{Proxy: v1alpha1.Proxy{HTTPProxy: plain, HTTPSProxy: secure, NoProxy: ".corp.test"}}, &configv1.ProxySpec{
			HTTPProxy: plain, HTTPSProxy: secure, NoProxy: ".corp.test,.apps.example.com,172.20.0.1,10.132.0.0/14,172.31.0.0/16,10.128.0.0/14",
		}},
		"a proxy for no host": {config: egress.Config{Proxy: v1alpha1.Proxy{HTTPSProxy: secure, NoProxy: "*"}}},
	} {
		t.Run(name, func(t *testing.T) {
			b, data := bench(t, available), networks("10.128.0.0/14", "172.30.0.0/16")
			maps.Copy(data, tc.config.Data())
			c := creator(b)
			c.IdentityDir = mount(t, data)
			b.Expect(c, 0, "")
			var got hyperv1.HostedCluster
			b.API.Get(hostedtest.ClusterPath, &got)
			if diff := cmp.Diff(tc.want, got.Spec.Configuration.Proxy); diff != "" {
				t.Error(diff)
			}
			if bundle := got.Spec.AdditionalTrustBundle; (bundle != nil) != (tc.config.TrustedCA != nil) || bundle != nil && bundle.Name != tc.want.TrustedCA.Name {
				t.Errorf("additionalTrustBundle is %v", bundle)
			}
		})
	}
}

func TestOverlapWithTheManagementCluster(t *testing.T) {
	for text, data := range map[string]map[string][]byte{
		"template.hcp.podCIDR 10.132.0.0/14 overlaps 10.128.0.0/12":     networks("fd01::/48 10.128.0.0/12", "172.30.0.0/16"),
		"template.hcp.serviceCIDR 172.31.0.0/16 overlaps 172.31.4.0/24": networks("10.128.0.0/14", "172.31.4.0/24"),
		"template.hcp.podCIDR 10.132.0.0/14 overlaps 10.133.0.0/16":     networks("10.128.0.0/14", "10.133.0.0/16"),
	} {
		t.Run(text, func(t *testing.T) {
			b := bench(t, available)
			c := creator(b)
			c.IdentityDir = mount(t, data)
			b.Expect(c, step.ExitUser, text)
			if b.Posts() > 0 {
				t.Error("a HostedCluster was created")
			}
		})
	}
}

func TestNodePort(t *testing.T) {
	for address, refusal := range map[string]string{
		"192.0.2.7":         "",
		"nodes.example.com": "",
		"":                  "the identity Secret has no key node-port-address",
		"172.31.0.7":        "template.hcp.serviceCIDR 172.31.0.0/16 overlaps 172.31.0.7/32",
		"10.133.0.7":        "template.hcp.podCIDR 10.132.0.0/14 overlaps 10.133.0.7/32",
	} {
		t.Run(address, func(t *testing.T) {
			b := bench(t, available)
			c := creator(b)
			c.APIPublishing, c.IdentityDir = "NodePort", mount(t, map[string][]byte{hostedcluster.NodePortAddressKey: []byte(address)})
			if refusal != "" {
				b.Expect(c, step.ExitUser, refusal)
				return
			}
			b.Expect(c, 0, "")
			var got hyperv1.HostedCluster
			b.API.Get(hostedtest.ClusterPath, &got)
			want := hyperv1.ServicePublishingStrategy{Type: hyperv1.NodePort, NodePort: &hyperv1.NodePortPublishingStrategy{Address: address}}
			if diff := cmp.Diff(want, got.Spec.Services[0].ServicePublishingStrategy); diff != "" {
				t.Error(diff)
			}
		})
	}
}
