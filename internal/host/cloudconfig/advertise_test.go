package cloudconfig

import (
	"cmp"
	"testing"
)

func TestDefaultAdvertiseAddress(t *testing.T) {
	const (
		first, join = "kind: InitConfiguration\n", "kind: JoinConfiguration\n"
		endpoint    = "localAPIEndpoint:\n  advertiseAddress: 192.0.2.7\n"
		nodeIP      = "nodeRegistration: {kubeletExtraArgs: [{name: node-ip, value: "
	)
	// Without want, the file must stay as it is.
	for name, tt := range map[string]struct {
		given, want, command string
		other                File
	}{
		"the first control plane": {given: "---\nkind: ClusterConfiguration\n---\n" + first, want: "kind: ClusterConfiguration\n---\n" + first + endpoint},
		"a null endpoint":         {given: first + "localAPIEndpoint:", want: first + endpoint},
		"a port of the user's": {
			given: join + "controlPlane: {localAPIEndpoint: {bindPort: 443}}",
			want:  join + "controlPlane: {localAPIEndpoint: {bindPort: 443, advertiseAddress: 192.0.2.7}}\n",
		},
		"the same node-ip":         {given: first + nodeIP + "192.0.2.7}]}", want: first + nodeIP + "192.0.2.7}]}\n" + endpoint},
		"another node-ip":          {given: first + nodeIP + "NODE_IP}]}"},
		"an address of the user's": {given: first + "localAPIEndpoint:   {advertiseAddress: 0.0.0.0}"},
		"the same on a join":       {given: join + "controlPlane: {localAPIEndpoint: {advertiseAddress: 192.0.2.9}}"},
		"a worker":                 {given: "---\n" + join},
		"a null control plane":     {given: join + "controlPlane:"},
		"a command sets it":        {given: first, command: "echo 'localAPIEndpoint: {bindPort: 443}' >>/run/kubeadm/kubeadm.yaml"},
		"a script sets it":         {given: first, other: File{Path: "/opt/prepare.sh", Content: "set_field advertiseAddress"}},
		"an appended part sets it": {given: first, other: File{Path: kubeadmFiles[0], Append: true, Content: endpoint}},
		"a command completes it":   {given: first + "nodeRegistration: @REGISTRATION@"},
	} {
		t.Run(name, func(t *testing.T) {
			config := Config{RunScript: tt.command, Files: []File{{Path: kubeadmFiles[0], Content: tt.given}, tt.other}}
			if err := config.DefaultAdvertiseAddress("192.0.2.7"); err != nil {
				t.Fatal(err)
			}
			equal(t, config.Files, []File{{Path: kubeadmFiles[0], Content: cmp.Or(tt.want, tt.given)}, tt.other})
		})
	}
}
