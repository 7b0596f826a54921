//go:build integration

package cel_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const infrastructureGroup = "infrastructure.cluster.x-k8s.io"

func TestSSHClusterSpec(t *testing.T) {
	const endpoint = "spec: {controlPlaneEndpoint: {host: api.example.com}}"
	rows := []row{
		{name: "no spec"},
		{name: "a later endpoint", update: endpoint},
		{name: "an IPv6 endpoint", with: "spec: {controlPlaneEndpoint: {host: '2001:db8::1'}}"},
		{name: "the default port", with: endpoint, update: "spec: {controlPlaneEndpoint: {port: 6443}}"},
		{name: "another port", with: endpoint, update: "spec: {controlPlaneEndpoint: {port: 443}}", refused: "immutable once set"},
		{name: "the endpoint removed", with: endpoint, update: "spec: null", refused: "immutable once set"},
		{name: "a zone twice", with: "spec: {failureDomains: [{name: a}, {name: a}]}", refused: "Duplicate value"},
		{name: "a zone that is no label value", with: "spec: {failureDomains: [{name: rack 1}]}", refused: "failureDomains[0].name"},
	}
	for _, host := range []string{"", "https://api", "api:6443", "[::1]"} {
		rows = append(rows, row{name: "host " + host, with: "spec: {controlPlaneEndpoint: {host: '" + host + "'}}", refused: "without scheme"})
	}
	run(t, kind{group: infrastructureGroup, resource: "sshclusters", base: "kind: SSHCluster"}, rows)
}

func TestSSHClusterExposure(t *testing.T) {
	const (
		nodePort, balancer   = "spec: {exposure: {type: NodePort}}", "spec: {exposure: {type: LoadBalancer}}"
		published, immutable = "exposure: NodePort", "immutable once the endpoint is published"
		address              = "spec: {exposure: {type: NodePort, address: nodes.example.com}}"
	)
	run(t, kind{group: infrastructureGroup, resource: "sshclusters", base: "kind: SSHCluster"}, []row{
		{name: "a ClusterIP", with: "spec: {exposure: {type: ClusterIP}}", refused: "hosts cannot reach"},
		{name: "a load balancer with an address", with: "spec: {exposure: {type: LoadBalancer, address: a}}", refused: "NodePort only"},
		{name: "another type while pending", with: balancer, update: nodePort},
		{name: "another type", with: nodePort, setStatus: published, update: balancer, refused: immutable},
		{name: "a later address", with: nodePort, setStatus: published, update: address, refused: immutable},
		{name: "the exposure removed", with: address, setStatus: published, update: "spec: null", refused: immutable},
		{name: "the default spelled out", setStatus: published, update: nodePort},
		{name: "the default replaced", setStatus: published, update: balancer, refused: immutable},
		{name: "the default with an address", setStatus: published, update: address, refused: immutable},
		{name: "later source ranges", with: balancer, setStatus: "exposure: LoadBalancer", update: "spec: {allowedSourceRanges: [192.0.2.0/24]}"},
	})
}

func TestSSHMachineSpec(t *testing.T) {
	const linked = "spec: {providerID: 'guestcluster://a'}"
	run(t, kind{group: infrastructureGroup, resource: "sshmachines", base: "kind: SSHMachine"}, []row{
		{name: "a later providerID", update: linked},
		{name: "another providerID", with: linked, update: "spec: {providerID: b}", refused: "immutable once set"},
		{name: "the providerID removed", with: linked, update: "spec: {providerID: null}", refused: "immutable once set"},
		{name: "ignoreResetError afterwards", with: linked, update: "spec: {ignoreResetError: true}"},
		{name: "In without values", with: "spec: {hostSelector: {matchExpressions: [{key: a, operator: In}]}}", refused: "need values"},
	})
}

// ClusterClass compares templates by a dry-run update, which must not be refused.
func TestSSHTemplates(t *testing.T) {
	spec := func(fields string) string { return "spec: {template: {spec: {" + fields + "}}}" }
	run(t, kind{group: infrastructureGroup, resource: "sshmachinetemplates", base: "kind: SSHMachineTemplate"}, []row{
		{name: "a providerID", with: spec("providerID: a"), refused: "cannot have a providerID"},
		{name: "another inventory", with: spec("inventoryRef: {name: a}"), update: spec("inventoryRef: {name: b}")},
	})
	run(t, kind{group: infrastructureGroup, resource: "sshclustertemplates", base: "kind: SSHClusterTemplate"}, []row{
		{name: "a ClusterIP", with: spec("exposure: {type: ClusterIP}"), refused: "hosts cannot reach"},
		{name: "another exposure", with: spec("exposure: {type: NodePort}"), update: spec("exposure: {type: LoadBalancer}")},
		{name: "another endpoint", with: spec("controlPlaneEndpoint: {host: a}"), update: spec("controlPlaneEndpoint: {host: b}")},
	})
}

// The cluster template's default for hostSelector is null. Unlike a creation, a server-side apply does not drop a null.
// GitOps tools apply the templates in that way, and Cluster API the machines that it copies from them.
func TestHostSelectorCanBeAppliedAsNull(t *testing.T) {
	namespace := shared.Namespace(t, nil)
	for resource, object := range map[string]func(spec string) string{
		"sshmachines":         func(spec string) string { return "kind: SSHMachine, spec: " + spec },
		"sshmachinetemplates": func(spec string) string { return "kind: SSHMachineTemplate, spec: {template: {spec: " + spec + "}}" },
	} {
		k := kind{group: infrastructureGroup, resource: resource}
		for _, selector := range []string{"null", "{matchLabels: {role: worker}}", "null"} {
			manifest := "{apiVersion: " + k.groupVersion().String() + ", metadata: {name: workers}, " +
				object("{hostSelector: "+selector+"}") + "}"
			_, err := k.client(namespace).Patch(t.Context(), "workers", types.ApplyPatchType, []byte(manifest),
				metav1.PatchOptions{FieldManager: "gitops"})
			judge(t, manifest, err, "")
		}
	}
}
