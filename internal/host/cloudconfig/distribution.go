package cloudconfig

import (
	"fmt"
	"regexp"
	"strings"
)

// kubeadmProvider is the kind of the kubeadm bootstrap provider's configuration.
const kubeadmProvider = "KubeadmConfig"

// runsKubeadm matches kubeadm's configuration, and a command that creates a node with it.
var runsKubeadm = regexp.MustCompile(`kubeadm\.k8s\.io/|/run/kubeadm/|\bkubeadm['"]?( +['"]?-\S+)* +['"]?(init|join)\b`)

// distributions bring their own kubelet. The patterns match what their bootstrap providers write.
var distributions = []struct {
	name      string
	signature *regexp.Regexp
}{
	{"k3s", regexp.MustCompile(`get\.k3s\.io|INSTALL_K3S_|/etc/rancher/k3s/`)},
	{"RKE2", regexp.MustCompile(`get\.rke2\.io|INSTALL_RKE2_|/etc/rancher/rke2/`)},
	{"k0s", regexp.MustCompile(`get\.k0s\.sh|\bk0s\W+install\b|\bk0s(worker|controller)\b`)},
	{"MicroK8s", regexp.MustCompile(`\binstall\W+microk8s\b|\bmicrok8s\W+join\b`)},
	{"Canonical Kubernetes", regexp.MustCompile(`\bsnap\W+install\W+k8s\b|\bk8s\W+join-cluster\b`)},
	{"Talos", regexp.MustCompile(`(?ms)^machine:.*^cluster:|^cluster:.*^machine:`)},
	{"EKS", regexp.MustCompile(`/etc/eks/bootstrap\.sh|node\.eks\.aws/`)},
}

// Check is Parse for a Machine that has no host yet: it also refuses the data of other distributions,
// which no reset can remove. Provider is the kind of the Machine's bootstrap configuration, if it has one.
// A user's own data passes unless it is recognized, because it may run kubeadm from a script that it downloads.
func Check(data []byte, provider string) (*Config, error) {
	config, err := Parse(data)
	text := string(data)
	if err == nil {
		text = config.plainText()
	}
	if provider == kubeadmProvider || runsKubeadm.MatchString(text) {
		return config, err
	}
	const remedy = "only kubeadm is supported; use a KubeadmControlPlane, and a KubeadmConfigTemplate for workers"
	for _, d := range distributions {
		if d.signature.MatchString(text) {
			return nil, fmt.Errorf("the bootstrap data installs %s, but %s", d.name, remedy)
		}
	}
	if provider != "" && !strings.Contains(strings.ToLower(provider+" "+text), "kubeadm") {
		return nil, fmt.Errorf("the bootstrap data of a %s does not run kubeadm, and %s", provider, remedy)
	}
	return config, err
}

// plainText returns the commands and the decoded files.
func (c *Config) plainText() string {
	parts := []string{c.BootScript, c.RunScript}
	for _, f := range c.Files {
		parts = append(parts, f.Path, f.Content)
	}
	return strings.Join(parts, "\n")
}
