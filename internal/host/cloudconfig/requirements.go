package cloudconfig

import (
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"opdev.io/guestcluster/internal/host/hostfit"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// Commands and files can change a host or kubeadm's settings before kubeadm runs. What they mention is not judged.
var (
	mentionsPreflight = regexp.MustCompile(`(?i)preflight|numcpu`)
	mentionsDisks     = regexp.MustCompile(`(?i)\b(mount|mkfs|growpart|resize2fs|xfs_growfs|lvextend|lvresize|root-dir)\b`)
	mentionsEviction  = regexp.MustCompile(`(?i)eviction`)
	mentionsFirewall  = regexp.MustCompile(`(?i)(^|[^-])\b(ufw|iptables|nft|nftables|netfilter-persistent)\b`)
	mentionsResolver  = regexp.MustCompile(`(?i)resolv|coredns|\baddon\b|disabled`)
)

// kubeadmNode is an InitConfiguration or a JoinConfiguration.
type kubeadmNode struct {
	Kind             string
	NodeRegistration struct {
		KubeletExtraArgs      kubeletFlags `yaml:"kubeletExtraArgs"`
		IgnorePreflightErrors []string     `yaml:"ignorePreflightErrors"`
	} `yaml:"nodeRegistration"`
	SkipPhases       []string    `yaml:"skipPhases"`
	LocalAPIEndpoint apiEndpoint `yaml:"localAPIEndpoint"`
	ControlPlane     *struct {
		LocalAPIEndpoint apiEndpoint `yaml:"localAPIEndpoint"`
	} `yaml:"controlPlane"`
}

type apiEndpoint struct {
	AdvertiseAddress string `yaml:"advertiseAddress"`
	BindPort         int    `yaml:"bindPort"`
}

type kubeletFlags map[string]string

// UnmarshalYAML reads the map of kubeadm's v1beta3 and the list of v1beta4.
func (f *kubeletFlags) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.SequenceNode {
		return n.Decode((*map[string]string)(f))
	}
	var list []struct{ Name, Value string }
	err := n.Decode(&list)
	*f = kubeletFlags{}
	for _, flag := range list {
		(*f)[flag.Name] = flag.Value
	}
	return err
}

// HostRequirements returns what the machine needs from its host, or nil if the data does not tell.
func (c *Config) HostRequirements() *infrav1.HostRequirements {
	_, kubeadm := c.kubeadmConfig()
	var others strings.Builder
	others.WriteString(c.BootScript + c.RunScript)
	for _, f := range c.Files {
		if !slices.Contains(kubeadmFiles, f.Path) {
			others.WriteString("\n" + f.Path + "\n" + f.Content)
		}
	}
	node, found := findKubeadmNode(kubeadm)
	if !found {
		return nil
	}
	all, flags, first := kubeadm+others.String(), node.NodeRegistration.KubeletExtraArgs, node.Kind == "InitConfiguration"
	var needs hostfit.Needs
	if first || node.ControlPlane != nil {
		if !mentionsPreflight.MatchString(others.String()) {
			needs.RequireControlPlaneSize(node.NodeRegistration.IgnorePreflightErrors, node.SkipPhases)
		}
		if !first {
			node.LocalAPIEndpoint = node.ControlPlane.LocalAPIEndpoint
		}
		if port := node.LocalAPIEndpoint.BindPort; port == 0 || port == 6443 {
			needs.Ports = []string{hostfit.APIServer}
		}
	} else if flags["port"] == "" {
		needs.Ports = []string{hostfit.Kubelet}
	}
	if mentionsFirewall.MatchString(others.String()) {
		needs.Ports = nil
	}
	// A machine that joins gets the kubelet's configuration from the cluster, and CoreDNS may run elsewhere.
	needs.Resolver = first && !mentionsResolver.MatchString(all)
	switch thresholds, given := flags["eviction-hard"]; {
	case mentionsDisks.MatchString(all) || mentionsEviction.MatchString(others.String()):
	case given:
		needs.EvictionHard = hostfit.EvictionFlag(thresholds).Disks()
	case first && !mentionsEviction.MatchString(all):
		needs.EvictionHard = hostfit.Eviction{}.WithDefaults(false).Disks()
	}
	return &needs.HostRequirements
}

// kubeadmConfig returns the joined content of kubeadm's files, and the path of the last.
func (c *Config) kubeadmConfig() (path, content string) {
	var joined strings.Builder
	for _, f := range c.Files {
		if slices.Contains(kubeadmFiles, f.Path) {
			path = f.Path
			joined.WriteString(f.Content + "\n")
		}
	}
	return path, joined.String()
}

func findKubeadmNode(text string) (kubeadmNode, bool) {
	decoding.Lock()
	defer decoding.Unlock()
	documents, _ := parseYAML(text) // kubeadm reports what it cannot read
	for _, document := range documents {
		var node kubeadmNode
		if document.Decode(&node) == nil && (node.Kind == "InitConfiguration" || node.Kind == "JoinConfiguration") {
			return node, true
		}
	}
	return kubeadmNode{}, false
}
