//go:build integration

package cel_test

import (
	"strings"
	"testing"
)

func TestPodSpec(t *testing.T) {
	const spec = "type: pod, template: {pod: {image: 'kindest/node:v1.36.4'}}"
	pod := func(fields string) string { return "spec: {template: {pod: {" + fields + "}}}" }
	rows := []row{
		{name: "the base is accepted"},
		{name: "no template.pod", with: "spec: {template: {pod: null}}", refused: "type pod needs template.pod"},
		{name: "another type", with: "spec: {type: crc, template: {crcVersion: 4.19.3}}", refused: "for that type only"},
		{name: "the common fields", with: "spec: {template: {memory: 4Gi, cores: 4, vmNodeSelector: {a: b}, vmTolerations: [{key: a}], pullSecretRef: {name: a}, exposure: {type: NodePort}}}"},
		{name: "no image", with: pod("image: null"), refused: "pod.image"},
		{name: "a registry and a digest", with: pod("image: 'Mirror.example.org:5000/kindest/node:v1.36.4_a@sha256:" + strings.Repeat("0f", 32) + "'")},
		{name: "all fields", with: pod("workers: 253, podCIDR: 10.1.0.0/16, serviceCIDR: 10.2.0.0/16, cni: None, storage: None, manifestsRef: {name: a}, kubeadmPatches: a, runtimeClassName: kata")},
		{name: "too many workers", with: pod("workers: 254"), refused: "pod.workers"},
		{name: "fewer than no workers", with: pod("workers: -1"), refused: "pod.workers"},
		{name: "an IPv6 network", with: pod("podCIDR: 'fd00::/64'"), refused: "must be an IPv4 CIDR"},
		{name: "a CNI of hosts", with: pod("cni: Bridge"), refused: "pod.cni"},
		{name: "unknown storage", with: pod("storage: NFS"), refused: "pod.storage"},
	}
	for _, image := range []string{"", "docker://kindest/node", "kindest/node v1", "user@example.org/node"} {
		rows = append(rows, row{name: "image " + image, with: pod("image: '" + image + "'"), refused: "must be an image without a scheme"})
	}
	for _, field := range []string{"releaseImage: a", "rootVolumeSize: 8Gi", "storageClassName: a"} {
		rows = append(rows, row{name: field, with: "spec: {template: {" + field + "}}", refused: "type pod takes no"})
	}
	run(t, kind{resource: "clusterpools", base: "{kind: ClusterPool, spec: {maxSize: 1, " + spec + "}}"}, rows)
	run(t, kind{resource: "clusterinstances", base: "{kind: ClusterInstance, spec: {" + spec + "}}"}, rows)
}
