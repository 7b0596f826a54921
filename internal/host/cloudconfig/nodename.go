package cloudconfig

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// kubeadmFiles are where the kubeadm bootstrap provider writes kubeadm's configuration.
var kubeadmFiles = []string{"/run/kubeadm/kubeadm.yaml", "/run/kubeadm/kubeadm-join-config.yaml"}

func (f File) isKubeadmConfig() bool { return !f.Append && slices.Contains(kubeadmFiles, f.Path) }

// DefaultNodeName sets nodeRegistration.name in kubeadm's configuration, unless it has one.
func (c *Config) DefaultNodeName(name string) error {
	for i, f := range c.Files {
		if !f.isKubeadmConfig() {
			continue
		}
		err := c.Files[i].editKubeadmNode("nodeRegistration.name", func(_ string, document *yaml.Node) {
			if n := ensureKey(ensureKey(document, "nodeRegistration", yaml.MappingNode), "name", yaml.ScalarNode); n.Value == "" {
				n.SetString(name)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// editKubeadmNode lets edit set a field of the file's InitConfiguration or JoinConfiguration.
func (f *File) editKubeadmNode(field string, edit func(kind string, document *yaml.Node)) error {
	documents, err := parseYAML(f.Content)
	if err != nil {
		return fmt.Errorf("%s: %w", f.Path, err)
	}
	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	for _, document := range documents {
		if kind := ensureKey(document, "kind", yaml.ScalarNode).Value; kind == "InitConfiguration" || kind == "JoinConfiguration" {
			edit(kind, document)
		}
		if encoder.Encode(document) != nil {
			return fmt.Errorf("%s: cannot set %s; set it in the KubeadmConfig", f.Path, field)
		}
	}
	f.Content = out.String()
	return nil
}

// ensureKey returns the value of a key. An absent or null value becomes an empty node of the kind.
func ensureKey(mapping *yaml.Node, key string, kind yaml.Kind) *yaml.Node {
	empty := &yaml.Node{Kind: kind}
	for i := 1; i < len(mapping.Content); i += 2 {
		if mapping.Content[i-1].Value == key {
			if isNull(mapping.Content[i]) {
				mapping.Content[i] = empty
			}
			return mapping.Content[i]
		}
	}
	mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, empty)
	return empty
}
