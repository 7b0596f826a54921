//go:build integration

package cel_test

import (
	"strings"
	"testing"
)

// runOnPoolsAndInstances tries the rules that both kinds repeat.
func runOnPoolsAndInstances(t *testing.T, spec string, rows []row) {
	run(t, kind{resource: "clusterpools", base: "{kind: ClusterPool, spec: {maxSize: 1, " + spec + "}}"}, rows)
	run(t, kind{resource: "clusterinstances", base: "{kind: ClusterInstance, spec: {" + spec + "}}"}, rows)
}

func TestHCPTemplate(t *testing.T) {
	hcp := func(fields string) string { return "spec: {template: {hcp: {" + fields + "}}}" }
	rows := []row{
		{name: "no fields", with: hcp("")},
		{name: "all fields", with: hcp("podCIDR: 10.200.0.0/14, serviceCIDR: 172.29.0.0/16, apiPublishing: NodePort, nodePortAddress: nodes.example.com")},
		{name: "a node port without an address", with: hcp("apiPublishing: NodePort")},
		{name: "a load balancer", with: hcp("apiPublishing: LoadBalancer")},
		{name: "a Route", with: hcp("apiPublishing: Route"), refused: "hcp.apiPublishing"},
		{name: "an address alone", with: hcp("nodePortAddress: 192.0.2.7"), refused: "nodePortAddress needs apiPublishing NodePort"},
		{name: "an address of a load balancer", with: hcp("apiPublishing: LoadBalancer, nodePortAddress: 192.0.2.7"), refused: "nodePortAddress needs apiPublishing NodePort"},
		{name: "too long an address", with: hcp("apiPublishing: NodePort, nodePortAddress: " + strings.Repeat("a", 254)), refused: "hcp.nodePortAddress"},
		{name: "another type", with: "spec: {type: crc, template: {crcVersion: 4.19.3, hcp: {}}}", refused: "template.hcp is for type hcp only"},
		{name: "a scheduling timeout", with: "spec: {provisioning: {schedulingTimeout: 10m}}", refused: "schedulingTimeout is for type crc only"},
	}
	for _, field := range []string{"podCIDR", "serviceCIDR"} {
		for _, cidr := range []string{"10.200.0.0", "fd00::/64", "10.200.0.0/14,10.8.0.0/14"} {
			rows = append(rows, row{name: field + " " + cidr, with: hcp(field + ": '" + cidr + "'"), refused: "must be an IPv4 CIDR"})
		}
	}
	runOnPoolsAndInstances(t, "type: hcp, template: {releaseImage: 'quay.io/openshift-release-dev/ocp-release:4.20.5-multi'}", rows)
}

func TestSchedulingTimeout(t *testing.T) {
	runOnPoolsAndInstances(t, "type: crc, template: {crcVersion: 4.19.3}", []row{
		{name: "a duration", with: "spec: {provisioning: {schedulingTimeout: 1h30m}}"},
		{name: "no unit", with: "spec: {provisioning: {schedulingTimeout: '10'}}", refused: "provisioning.schedulingTimeout"},
		{name: "a negative one", with: "spec: {provisioning: {schedulingTimeout: -5m}}", refused: "provisioning.schedulingTimeout"},
	})
}

func TestCatalogsOfTypeCRC(t *testing.T) {
	runOnPoolsAndInstances(t, "type: crc, template: {crcVersion: 4.19.3}", []row{
		{name: "none", with: "spec: {template: {crc: {catalogs: None}}}"},
		{name: "in a control plane", with: "spec: {template: {crc: {catalogs: Management}}}", refused: "must be Guest or None"},
		{name: "another type", with: "spec: {type: pod, template: {crcVersion: null, pod: {image: a}, crc: {}}}",
			refused: "template.crc is for type crc only"},
	})
}

func TestKeepFailedIsForPoolsOfBuiltInTypes(t *testing.T) {
	run(t, pools, []row{
		{name: "crc", with: "spec: {type: crc, template: {crcVersion: 4.19.3}, provisioning: {keepFailed: 4h}}"},
		{name: "custom", with: "spec: {provisioning: {keepFailed: 4h}}", refused: "keepFailed is not for type custom"},
	})
	run(t, instances, []row{
		{name: "standalone", with: "spec: {poolRef: null, slot: null, provisioning: {keepFailed: 4h}}", refused: "for pools only"},
	})
}

func TestPublicEgress(t *testing.T) {
	egress := func(value string) string { return "spec: {template: {pod: {publicEgress: " + value + "}}}" }
	runOnPoolsAndInstances(t, "type: pod, template: {pod: {image: 'kindest/node:v1.36.4'}}", []row{
		{name: "allowed", with: egress("Allow")},
		{name: "denied", with: egress("Deny")},
		{name: "another value", with: egress("None"), refused: "pod.publicEgress"},
	})
}
