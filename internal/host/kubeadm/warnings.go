package kubeadm

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// HostWarnings returns the parts of the patches that have no effect on hosts. Each starts with the name of the field.
func (c *Cluster) HostWarnings() []string {
	warnings := c.JoinWarnings("keep one value, and label or taint single Nodes in a setup Pipeline")
	flags := slices.Concat(c.kubeletOf(false).NodeRegistration.KubeletExtraArgs, c.kubeletOf(true).NodeRegistration.KubeletExtraArgs)
	for _, name := range []string{"node-ip", "provider-id"} {
		if _, set := lastFlag(flags, name); set {
			warnings = append(warnings, "kubeadmPatches: the kubelet's flag "+name+" has no effect, because each host gets its own; remove it")
		}
	}
	return warnings
}

// JoinWarnings names the values of a JoinConfiguration that a later one replaces. In kind, each may have been for another node.
func (c *Cluster) JoinWarnings(advice string) []string {
	var replaced []string
	var before map[string]string
	for n := range c.patches[joinKind] {
		sofar := Cluster{patches: map[string][][]byte{joinKind: c.patches[joinKind][:n+1]}}
		merged, _ := sofar.merge(document{kind: joinKind}) // each patch is a JSON object
		after := map[string]string{}
		flatten(after, "", merged)
		for field, value := range before {
			if after[field] != value {
				replaced = append(replaced, field)
			}
		}
		before = after
	}
	if len(replaced) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("kubeadmPatches: a later JoinConfiguration replaces %s of an earlier one, for all nodes that join; %s",
		strings.Join(slices.Compact(slices.Sorted(slices.Values(replaced))), ", "), advice)}
}

// flatten stores each value of a document, and each flag, under its path.
func flatten(values map[string]string, path string, value json.RawMessage) {
	var fields map[string]json.RawMessage
	var flags []argument
	switch {
	case json.Unmarshal(value, &fields) == nil:
		for name, field := range fields {
			flatten(values, strings.TrimPrefix(path+"."+name, "."), field)
		}
	case strings.HasSuffix(path, "ExtraArgs") && json.Unmarshal(value, &flags) == nil:
		for _, a := range flags {
			values[path+"."+a.Name] += a.Value + "\n"
		}
	default:
		values[path] = string(value)
	}
}
