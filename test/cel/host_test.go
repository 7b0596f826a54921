//go:build integration

package cel_test

import "testing"

func TestHostSpec(t *testing.T) {
	hosts := kind{resource: "hosts", base: "{kind: Host, spec: {inventoryRef: {name: lab}, address: 192.0.2.1}}"}
	const (
		consumer = "consumerRef: {kind: ClusterInstance, name: a, uid: a, role: Worker}"
		claim    = "claim: {clusterUID: c, hostUID: h, consumerUID: a}"
		reset    = "reset: {hostUID: h, generation: 1, mode: Normal}"
		inUse    = "spec: {" + consumer + ", " + claim + "}"
		released = "spec: {" + claim + ", " + reset + "}"
	)
	run(t, hosts, []row{
		{name: "another address", update: "spec: {address: 192.0.2.2}", refused: "immutable"},
		{name: "another port", update: "spec: {port: 2222}", refused: "immutable"},
		{name: "another inventory", update: "spec: {inventoryRef: {name: other}}", refused: "immutable"},
		{name: "a reservation", update: "spec: {" + consumer + "}"},
		{name: "another consumer", with: inUse, update: "spec: {consumerRef: {uid: b}}", refused: "from one consumer to another"},
		{name: "a release", with: inUse, update: "spec: {consumerRef: null, " + reset + "}"},
		{name: "a reset while in use", with: inUse, update: "spec: {" + reset + "}", refused: "no consumerRef"},
		{name: "freed without a reset", with: inUse, update: "spec: {consumerRef: null, claim: null}", refused: "only a reset"},
		{name: "a consumer during the reset", with: released, update: "spec: {reset: null, " + consumer + "}", refused: "before its reset has passed"},
		{name: "a passed reset", with: released, update: "spec: {claim: null, reset: null}"},
	})
}

func TestHostInventorySpec(t *testing.T) {
	inventories := kind{resource: "hostinventories", base: "{kind: HostInventory, spec: {credentialsRef: {name: ssh}}}"}
	rows := []row{
		{name: "each form of address", with: "spec: {hosts: [{address: 192.0.2.1}, {address: '2001:db8::1'}, {address: Lab-1.example.com}]}"},
		{name: "one address with two ports", with: "spec: {hosts: [{address: a}, {address: a, port: 2222}]}"},
		{name: "an entry twice", with: "spec: {hosts: [{address: a}, {address: a, port: 22}]}", refused: "Duplicate value"},
		{name: "a version without v", with: "spec: {kubernetesVersion: 1.36.3}"},
		{name: "a version without patch", with: "spec: {kubernetesVersion: v1.36}", refused: "spec.kubernetesVersion"},
		{name: "a mirror without TLS", with: "spec: {downloadMirror: 'http://mirror'}", refused: "spec.downloadMirror"},
		{name: "a password in the proxy", with: "spec: {proxy: {httpsProxy: 'http://u:p@proxy'}}", refused: "spec.proxy.httpsProxy"},
	}
	for _, address := range []string{"", "root@lab", "lab:22", "[::1]", "192.0.2.256", "a;b"} {
		rows = append(rows, row{name: "address " + address, with: "spec: {hosts: [{address: '" + address + "'}]}", refused: "must be an IP address or a DNS name"})
	}
	for directory, refused := range map[string]string{
		"/srv/volumes": "", "/data/": "", "/var/lib/longhorn": "", "/home/ci/volumes": "", "/etcetera": "",
		"/": "absolute path", "data": "absolute path", "/srv/../etc": "absolute path", "//etc": "absolute path", "/srv/*": "absolute path", "/home/ci/.ssh": "absolute path",
		"/etc/ssh": "system directory", "/usr": "system directory", "/var/lib/": "system directory", "/var/lib/dpkg/info": "system directory", "/home/ci": "system directory",
	} {
		rows = append(rows, row{name: "emptying " + directory, with: "spec: {reset: {emptyDirectories: ['" + directory + "']}}", refused: refused})
	}
	const ipv4 = "must be an IPv4 address"
	for address, refused := range map[string]string{"192.0.2.10": "", "192.0.2.10/24": ipv4, "192.0.2.256": ipv4, "2001:db8::1": ipv4, "node-1.lab.example.com": ipv4} {
		rows = append(rows, row{name: "the Node address " + address, with: "spec: {hosts: [{address: a.example.com, nodeAddress: '" + address + "'}]}", refused: refused})
	}
	rows = append(rows,
		row{name: "a reset policy", with: "spec: {reset: {reboot: OnDifference, ignoreDifferences: ['new package *', '* file /etc/shadow']}}"},
		row{name: "an unknown reboot policy", with: "spec: {reset: {reboot: Sometimes}}", refused: "spec.reset.reboot"},
		row{name: "a path as a difference", with: "spec: {reset: {ignoreDifferences: [/etc/shadow]}}", refused: "must begin with new, changed, missing"})
	run(t, inventories, rows)
}

func TestHostPoolSpec(t *testing.T) {
	hostPools := kind{resource: "clusterpools", base: "{kind: ClusterPool, spec: {type: host, maxSize: 1, template: {host: {inventoryRef: {name: lab}}}}}"}
	run(t, hostPools, []row{
		{name: "the base is accepted"},
		{name: "another type", with: "spec: {type: crc, template: {crcVersion: 4.19.3}}", refused: "for that type only"},
		{name: "a VM size", with: "spec: {template: {memory: 8Gi}}", refused: "choose hosts with hostSelector"},
		{name: "a pull secret", with: "spec: {template: {pullSecretRef: {name: logins}}}"},
		{name: "two control planes", with: "spec: {template: {host: {controlPlane: {replicas: 2}}}}"},
		{name: "four control planes", with: "spec: {template: {host: {controlPlane: {replicas: 4}}}}", refused: "must be 1, 2, 3 or 5"},
		{name: "a pivot", with: "spec: {template: {host: {bootstrap: {mode: Temporary, requiredPods: [kube-system/coredns-], tearDownDelaySeconds: 60}}}}"},
		{name: "a bootstrap host without a pivot", with: "spec: {template: {host: {bootstrap: {hostSelector: {}}}}}", refused: "need mode Temporary"},
		{name: "a required pod without namespace", with: "spec: {template: {host: {bootstrap: {mode: Temporary, requiredPods: [coredns]}}}}", refused: "requiredPods[0]"},
		{name: "a pod network", with: "spec: {template: {host: {podCIDR: 10.245.0.0/16}}}"},
		{name: "an IPv6 pod network", with: "spec: {template: {host: {podCIDR: 'fd00::/48'}}}", refused: "IPv4 CIDR"},
	})
}
