package cloudconfig

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// harmless has the modules that Guestcluster lacks, with the values at which they leave a host as it is.
var harmless = map[string]func(*yaml.Node) bool{
	"apt_reboot_if_required":     is(false),
	"apt_update":                 is(false),
	"apt_upgrade":                is(false),
	"create_hostname_file":       is(false),
	"disable_root":               is(false),
	"locale":                     is(false),
	"manage_etc_hosts":           is(false),
	"manage_resolv_conf":         is(false),
	"package_reboot_if_required": is(false),
	"package_update":             is(false),
	"package_upgrade":            is(false),
	"preserve_hostname":          is(true),
	"resize_rootfs":              is(false),
	"ssh_deletekeys":             is(false),
	"ssh_pwauth":                 func(n *yaml.Node) bool { return n.Value == "unchanged" },
	"growpart":                   switchedOff("mode"),
	"ntp":                        switchedOff("enabled"),
	// These only direct cloud-init's own logging, and its merging of several documents.
	"final_message": always,
	"merge_how":     always,
	"merge_type":    always,
	"output":        always,
}

// withoutHarmless returns a cloud-config without the modules that ask for no change.
func withoutHarmless(root *yaml.Node, supported fields) *yaml.Node {
	if root.Kind != yaml.MappingNode {
		return root
	}
	rest := *root
	rest.Content = nil
	for pair := range slices.Chunk(root.Content, 2) {
		key, value := pair[0].Value, pair[1]
		namesGroups := key == "groups" && len(value.Content) > 0 // a group needs no value
		ignored := isEmpty(value) && !namesGroups || harmless[key] != nil && harmless[key](value)
		if !ignored || supported[key] != nil || !printableKey.MatchString(key) {
			rest.Content = append(rest.Content, pair...)
		}
	}
	return &rest
}

// isEmpty says whether a node has no value at any depth.
func isEmpty(n *yaml.Node) bool {
	for i, child := range n.Content {
		if isKey := n.Kind == yaml.MappingNode && i%2 == 0; !isKey && !isEmpty(child) {
			return false
		}
	}
	return isNull(n) || n.Value == ""
}

func always(*yaml.Node) bool { return true }

func is(want bool) func(*yaml.Node) bool {
	return func(n *yaml.Node) bool {
		got := !want
		return boolean(&got)(n) == nil && got == want
	}
}

// switchedOff matches a mapping in which a key is false or off.
func switchedOff(key string) func(*yaml.Node) bool {
	return func(n *yaml.Node) (off bool) {
		for i := 1; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
			if n.Content[i-1].Value == key {
				off = is(false)(n.Content[i])
			}
		}
		return off
	}
}
