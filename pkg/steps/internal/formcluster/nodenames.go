package formcluster

import (
	"fmt"
	"strings"
)

// dnsPatchFormat starts CoreDNS with a Corefile from an annotation of its pods. It is a strategic merge patch.
const dnsPatchFormat = `{"spec": {"template": {
  "metadata": {"annotations": {"guestcluster.opdev.io/corefile": %q}},
  "spec": {
    "volumes": [{"name": "node-names", "downwardAPI": {"items": [
      {"path": "Corefile", "fieldRef": {"fieldPath": "metadata.annotations['guestcluster.opdev.io/corefile']"}}]}}],
    "containers": [{"name": "coredns", "args": ["-conf", "/etc/node-names/Corefile"],
      "volumeMounts": [{"name": "node-names", "mountPath": "/etc/node-names", "readOnly": true}]}]}}}}
`

// nodeNamesPatch returns kubeadm's patch with which CoreDNS resolves the names of the Nodes from its start, or "" for none.
// The ConfigMap coredns stays as kubeadm writes it, so users can edit or replace it.
func (p *provisioner) nodeNamesPatch() string {
	var zones, patterns []string
	var records strings.Builder
	for _, n := range p.nodes {
		// The zone of a Node named local would take the queries for cluster.local.
		if n.isBootstrap() || strings.HasSuffix("."+p.cluster.DNSDomain, "."+n.Name) {
			continue
		}
		zone := n.Name + "."
		pattern := "^" + strings.ReplaceAll(zone, ".", "[.]") + "$"
		zones, patterns = append(zones, zone), append(patterns, pattern)
		fmt.Fprintf(&records, "  template IN A %s {\n    match %s\n    answer \"%[1]s 30 IN A %[3]s\"\n    fallthrough\n  }\n", zone, pattern, n.facts.Prefix.Addr())
	}
	if len(zones) == 0 {
		return ""
	}
	// Other types get an empty answer, because musl takes an NXDOMAIN for AAAA to mean that the name has no address.
	fmt.Fprintf(&records, "  template IN ANY {\n    match %s\n    fallthrough\n  }\n", strings.Join(patterns, " "))
	corefile := fmt.Sprintf("import /etc/coredns/Corefile\n%s {\n%s  forward . /etc/resolv.conf\n}\n", strings.Join(zones, " "), &records)
	return fmt.Sprintf(dnsPatchFormat, corefile)
}

// etcHosts returns the lines with which a node resolves the others.
func (p *provisioner) etcHosts(self *node) string {
	var lines strings.Builder
	for _, n := range p.nodes {
		if n != self {
			fmt.Fprintf(&lines, "%s\t%s\n", n.facts.Prefix.Addr(), n.Name)
		}
	}
	return lines.String()
}
